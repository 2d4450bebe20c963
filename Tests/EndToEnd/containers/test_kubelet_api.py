"""The node agent's port as other tools use it: with service account tokens and RBAC.

Debian's Prometheus has no Kubernetes service discovery, so it gets the address from the Node as a static
target. With $UPSTREAM_PROMETHEUS, that program runs instead and discovers the nodes itself.
"""

import contextlib
import http.client
import json
import os
import signal
import socket
import ssl
import subprocess
import tempfile
import urllib.request
from pathlib import Path
from urllib.parse import urlencode

import lab

CREDENTIALS = "/var/run/secrets/kubernetes.io/serviceaccount"
UPSTREAM = os.environ.get("UPSTREAM_PROMETHEUS") and os.path.abspath(os.environ["UPSTREAM_PROMETHEUS"])
WEBSOCKET = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
             "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==", "Sec-WebSocket-Protocol": "v4.channel.k8s.io"}


class AgentCase(lab.Case):
    @classmethod
    def grant(cls, account, verbs, resources, *names):
        """Creates a service account with these permissions, and returns a token for it."""
        name = f"{cls.namespace}-{account}"
        cls.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": account}})
        rule = {"apiGroups": [""], "verbs": verbs.split(), "resources": resources.split(), "resourceNames": list(names)}
        rbac = "/apis/rbac.authorization.k8s.io/v1"
        cls.cluster.call("POST", f"{rbac}/clusterroles", {"metadata": {"name": name}, "rules": [rule]})
        cls.cluster.call("POST", f"{rbac}/clusterrolebindings", {
            "metadata": {"name": name}, "roleRef": {"kind": "ClusterRole", "name": name},
            "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": cls.namespace}]})
        return cls.token(account)

    @classmethod
    def token(cls, account, **spec):
        return cls.cluster.call("POST", cls.path("serviceaccounts", f"{account}/token"), {"spec": spec})["status"]["token"]

    @classmethod
    def endpoint(cls, node="n1"):
        lab.until(lambda: "addresses" in (cls.get(node, "nodes") or {}).get("status", {}), f"the status of {node}")
        status = cls.get(node, "nodes")["status"]
        address = next(each["address"] for each in status["addresses"] if each["type"] == "InternalIP")
        return address, status["daemonEndpoints"]["kubeletEndpoint"]["Port"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        published = lab.until(lambda: cls.get("kube-root-ca.crt", "configmaps"), "the namespace's CA bundle")
        cls.tls = ssl.create_default_context(cadata=published["data"]["ca.crt"])
        cls.agent = cls.endpoint()

    def request(self, path, token=None, method="GET", headers=None, agent=None):
        """Returns the status and the body. The server's certificate must be valid for its address."""
        connection = http.client.HTTPSConnection(*(agent or self.agent), context=self.tls, timeout=lab.DEADLINE_SECONDS)
        with contextlib.closing(connection):
            authorization = {"Authorization": f"Bearer {token}"} if token else {}
            connection.request(method, path, headers=authorization | (headers or {}))
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")


class KubeletAPI(AgentCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The permissions of the prometheus-community chart.
        cls.grant("prometheus", "get list watch", "nodes nodes/metrics")
        cls.admin = cls.grant("admin", "*", "nodes/proxy nodes/log nodes/stats nodes/metrics")
        main = {"resources": {"limits": {"cpu": "500m", "memory": "64Mi"}},
                "readinessProbe": {"exec": {"command": ["true"]}, "periodSeconds": 1}}
        cls.create(lab.pod("web", "echo hello; exec sleep 3600", main=main, nodeName="n1",
                           metadata={"labels": {"app": "web"}}, serviceAccountName="prometheus"))
        cls.pod = cls.wait("web")

    def json(self, path):
        """Returns a document from the agent, after checking that the API server proxies it too."""
        self.assertEqual(self.cluster.ask("GET", f"/api/v1/nodes/n1/proxy{path}")[0], 200)
        status, text = self.request(path, self.admin)
        self.assertEqual(status, 200, text)
        return json.loads(text)

    def test_prometheus_scrapes_nodes_and_containers_with_a_service_account_token(self):
        directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        for name in "token", "ca.crt":
            (directory / name).write_text(self.kubectl("exec", "web", "--", "cat", f"{CREDENTIALS}/{name}").stdout)
        access = {"tls_config": {"ca_file": "ca.crt"}, "bearer_token_file": "token"}
        discovery = {"static_configs": [{"targets": [":".join(map(str, self.agent))]}]}
        if UPSTREAM:
            discovery = {"kubernetes_sd_configs": [{"role": "node", "api_server": f"https://127.0.0.1:{self.cluster.port}", **access}]}
        paths = "/metrics", "/metrics/cadvisor", "/metrics/resource", "/metrics/probes"
        jobs = [{"job_name": path, "metrics_path": path, "scheme": "https", **discovery, **access} for path in paths]
        (directory / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}))
        address = "127.0.0.1:19390"
        server = self.enterContext(subprocess.Popen(
            [UPSTREAM or lab.need("prometheus", "prometheus"), "--config.file=prometheus.yml", "--storage.tsdb.path=data",
             f"--web.listen-address={address}", "--log.level=error"], cwd=directory))
        self.addCleanup(server.kill)

        def api(path):
            try:
                with urllib.request.urlopen(f"http://{address}/api/v1/{path}") as response:
                    return json.load(response)["data"]
            except OSError:
                return {}

        web = f'namespace="{self.namespace}",pod="web"'
        for query in (
            f'count(up == 1) == {len(paths)}',
            f'rate(container_cpu_usage_seconds_total{{job="/metrics/cadvisor",image!="",{web}}}[1m]) > 0',
            f'container_memory_working_set_bytes{{job="/metrics/cadvisor",container="main",{web}}} > 0',
            f"container_spec_cpu_quota{{{web}}} / container_spec_cpu_period{{{web}}} == 0.5",
            f"container_network_receive_bytes_total{{{web}}}",
            f"time() - container_last_seen{{{web}}} < 60",
            f"pod_memory_working_set_bytes{{{web}}} > 0",
            f'prober_probe_total{{probe_type="Readiness",result="successful",{web}}} > 0',
            'kubelet_node_name{node="n1"}', "kubelet_running_pods > 0", 'rest_client_requests_total{code="201"} > 0',
            "kubelet_certificate_manager_server_ttl_seconds > 7 * 86400",
        ):
            lab.until(lambda query=query: api(f"query?{urlencode({'query': query})}").get("result"),
                      lambda query=query: f"{query}, with the targets {api('targets')}")
        self.assertEqual({target["scrapeUrl"] for target in api("targets")["activeTargets"]},
                         {f"https://{self.agent[0]}:10250{path}" for path in paths})

    def test_the_port_is_also_on_loopback_and_requires_a_token_there(self):
        tls = ssl.create_default_context(cadata=self.get("kube-root-ca.crt", "configmaps")["data"]["ca.crt"])
        tls.check_hostname = False
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.agent[1], context=tls)) as connection:
            connection.request("GET", "/pods")
            self.assertEqual(connection.getresponse().status, 401)

    def test_the_node_proxy_accepts_a_scheme_and_the_kubelet_port(self):
        for name in "n1:10250", "https:n1:10250":
            self.assertEqual(self.cluster.call("GET", f"/api/v1/nodes/{name}/proxy/pods")["kind"], "PodList")
        with self.assertRaisesRegex(Exception, "only the kubelet API"):
            self.cluster.call("GET", "/api/v1/nodes/n1:9100/proxy/metrics")

    def test_missing_and_invalid_tokens_are_rejected(self):
        secret = self.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "owner"}})
        revoked = self.token("admin", boundObjectRef={
            "apiVersion": "v1", "kind": "Secret", "name": "owner", "uid": secret["metadata"]["uid"]})
        self.delete("owner", "secrets")
        other_signature = self.admin.rpartition(".")[0] + "." + revoked.rpartition(".")[2]
        for token in None, "nonsense", other_signature, self.token("admin", audiences=["vault"]), revoked:
            for path in "/metrics", "/healthz", "/pods", "/unknown":
                self.assertEqual(self.request(path, token)[0], 401, (path, token))
        self.assertEqual(self.request("/metrics", headers={"Authorization": f"Basic {self.admin}"})[0], 401)
        status, text = self.request("/metrics", self.token("default"))
        self.assertEqual(status, 403)
        self.assertIn(f"user=system:serviceaccount:{self.namespace}:default, verb=get, resource=nodes", text)

    @lab.slow(20)
    def test_each_subresource_allows_only_its_endpoints(self):
        log = f"/containerLogs/{self.namespace}/web/main"
        allowed = {"metrics": ["/metrics", "/metrics/cadvisor"], "stats": ["/stats/summary"], "log": ["/logs/"],
                   "pods": ["/pods", "/runningpods/"], "healthz": ["/healthz"], "configz": ["/configz"]}
        paths = [path for some in allowed.values() for path in some] + [log]
        allowed["proxy"] = ["/pods", "/runningpods/", "/healthz", "/configz", log]
        for subresource, expected in allowed.items():
            token = self.grant(subresource, "get", f"nodes/{subresource}")
            self.assertEqual({path: self.request(path, token)[0] for path in paths},
                             {path: 200 if path in expected else 403 for path in paths}, subresource)
        self.assertEqual(self.request("/metrics", self.grant("elsewhere", "get", "nodes/metrics", "n2"))[0], 403)

    def test_streams_require_create_even_over_a_websocket(self):
        reader, creator = (self.grant(verb, verb, "nodes/proxy") for verb in ("get", "create"))
        pod = f"{self.namespace}/web"
        for path in f"/exec/{pod}/main?command=true&output=1", f"/attach/{pod}/main?output=1", f"/portForward/{pod}?port=80":
            self.assertEqual(self.request(path, creator, headers=WEBSOCKET)[0], 101, path)
            for method in "GET", "POST":
                self.assertEqual(self.request(path, reader, method, WEBSOCKET)[0], 403, path)
        self.assertEqual(self.request("/network/n1", reader)[0], 403)

    def test_pods_settings_and_summary_describe_the_node(self):
        def own(items, field="metadata"):
            return next(item for item in items if item[field]["uid"] == self.pod["metadata"]["uid"])

        pod = own(self.json("/pods")["items"])
        self.assertEqual((pod["metadata"]["labels"], pod["spec"]), ({"app": "web"}, self.pod["spec"]))
        self.assertEqual(lab.status(pod)["containerID"], lab.status(self.pod)["containerID"])
        self.assertEqual(pod["status"]["podIPs"], self.pod["status"]["podIPs"])
        self.assertEqual(own(self.json("/runningpods/")["items"])["spec"]["containers"], [{"name": "main", "image": "busybox"}])
        settings = self.json("/configz")["kubeletconfig"]
        self.assertEqual((settings["port"], settings["authorization"]["mode"], settings["evictionHard"]["memory.available"]),
                         (10250, "Webhook", "100Mi"))
        summary = own(self.json("/stats/summary")["pods"], "podRef")
        container, = summary["containers"]
        self.assertEqual(container["memory"]["availableBytes"] + container["memory"]["workingSetBytes"], 64 << 20)
        self.assertGreater(container["cpu"]["usageCoreNanoSeconds"], 0)
        self.assertEqual(summary["network"]["name"], "eth0")
        lab.run(lab.need("promtool", "prometheus"), "check", "metrics", input=self.request("/metrics/probes", self.admin)[1])
        for component in "proxy", "dns":
            self.assertIn("# TYPE", self.request(f"/metrics/{component}", self.admin)[1])

    def test_logs_serves_only_files_below_var_log(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/log")))
        text = "".join(f"line {number}\n" for number in range(300_000))
        (directory / "a <b>.log").write_text(text)
        (directory / "inside").symlink_to(directory / "a <b>.log")
        (directory / "outside").symlink_to(f"{self.cluster.folder}/cluster.json")
        os.mkfifo(directory / "pipe")
        base = f"/logs/{directory.name}"
        self.assertIn(f'<a href="{directory.name}/">', self.kubectl("get", "--raw", "/api/v1/nodes/n1/proxy/logs/").stdout)
        self.assertIn('<a href="a%20%3Cb%3E.log">a &#60;b&#62;.log</a>', self.request(f"{base}/", self.admin)[1])
        self.assertTrue(self.cluster.ask("GET", f"/api/v1/nodes/n1/proxy{base}/a%20%3Cb%3E.log") == (200, text))
        self.assertTrue(self.request(f"{base}/inside", self.admin) == (200, text))
        for path, status in {f"{base}/outside": 404, f"{base}/pipe": 404, f"{base}/missing": 404, "/logs/../log": 400,
                             "/logs/%2e%2e%2flog": 400, "/logs/a%00": 400, "/logs/?query=kubelet": 400}.items():
            self.assertEqual(self.request(path, self.admin)[0], status, path)

    def test_the_node_has_the_fields_of_a_kubelet(self):
        node = self.get("n1", "nodes")
        info = node["status"]["nodeInfo"]
        self.assertEqual(info["kubeletVersion"], self.cluster.call("GET", "/version")["gitVersion"])
        self.assertEqual(info["bootID"], Path("/proc/sys/kernel/random/boot_id").read_text().strip())
        self.assertEqual(node["status"]["features"], {"supplementalGroupsPolicy": True})
        self.assertEqual(node["metadata"]["labels"]["node-role.kubernetes.io/control-plane"], "")


@lab.slow(15)
class SharedAddress(AgentCase):
    """A cluster without containers has no bridge, so all its nodes have the address 127.0.0.1."""

    flags = "--nodes=2", "--runtime=process", "--agent-flag=authentication-token-webhook-cache-ttl=1s"

    @classmethod
    def setUpClass(cls):
        # The shared cluster's agent also listens on 127.0.0.1:10250.
        lab.cluster.down()
        cls.addClassCleanup(lab.cluster.up)
        super().setUpClass()

    def restart_agent(self):
        pid = self.cluster.pid("n1")
        os.kill(pid, signal.SIGTERM)
        lab.until(lambda: not os.path.exists(f"/proc/{pid}"), "the agent's exit")

    def test_an_agent_whose_port_is_taken_publishes_another(self):
        token = self.grant("ports", "get", "nodes/healthz")
        self.assertEqual(self.agent, ("127.0.0.1", 10250))
        self.assertEqual(self.request("/healthz", token, agent=self.endpoint("n2")), (200, "ok"))
        self.assertNotIn("node-role.kubernetes.io/control-plane", self.get("n2", "nodes")["metadata"]["labels"])
        self.cluster.down()
        with socket.create_server(self.agent):
            self.cluster.up()
            lab.until(lambda: self.endpoint() != self.agent, "another port")
        self.assertEqual(self.request("/healthz", token, agent=self.endpoint()), (200, "ok"))
        self.restart_agent()
        lab.until(lambda: self.endpoint() == self.agent, "the default port")

    def test_a_deleted_account_loses_access(self):
        token = self.grant("leaver", "get", "nodes/healthz")
        self.assertEqual(self.request("/healthz", token)[0], 200)
        self.delete("leaver", "serviceaccounts")
        lab.until(lambda: self.request("/healthz", token)[0] == 401, "the cached result to expire")

    def test_without_an_api_server_tokens_are_refused_and_its_certificate_works(self):
        token, pki = self.grant("outage", "get", "nodes/healthz"), f"{self.cluster.folder}/pki"
        os.kill(self.cluster.pid("apiserver-1"), signal.SIGSTOP)
        self.addCleanup(os.kill, self.cluster.pid("apiserver-1"), signal.SIGCONT)
        self.assertEqual(self.request("/healthz", token)[0], 503)
        self.tls = ssl.create_default_context(cafile=f"{pki}/agent-ca.crt")
        self.tls.load_cert_chain(f"{pki}/agents/kube-apiserver.crt", f"{pki}/agents/kube-apiserver.key")
        self.assertEqual(self.request("/healthz"), (200, "ok"))

    def test_the_node_reports_the_machine_id(self):
        identity = "0123456789abcdef0123456789abcdef"
        changes = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (changes / "machine-id").write_text(identity + "\n")
        # The mount is private to this test run.
        lab.run("mount", "-t", "overlay", "-o", f"lowerdir={changes}:/etc", "etc", "/etc")
        self.addCleanup(lab.run, "umount", "--lazy", "/etc")
        self.restart_agent()
        info = lab.until(lambda: (info := self.get("n1", "nodes")["status"]["nodeInfo"])["machineID"] == identity and info,
                         "the machine ID")
        firmware = Path("/sys/class/dmi/id/product_uuid")
        self.assertEqual(info["systemUUID"], firmware.read_text().strip() if firmware.exists() else identity)
