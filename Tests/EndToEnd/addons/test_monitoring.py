"""The add-on `monitoring`, as promtool, kubectl and a pod see it."""

import functools
import http.server
import json
import os
import shutil
import ssl
import tempfile
import threading
import unittest
from pathlib import Path

import lab
from test_monitor import QuietFiles, query

PROXY = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy"
SERVER = "http://127.0.0.1:9090"
# The laboratory's host has this address on the bridge of its nodes.
HOST = "10.243.0.1"
EXPORTER = """
mkdir -p /tmp/www/private
printf 'orders_total{pod="own"} 7\\nnoise 1\\n' | tee /tmp/www/metrics > /tmp/www/private/metrics
echo /private:ann:sesame > /tmp/httpd.conf
exec httpd -f -p 8080 -h /tmp/www -c /tmp/httpd.conf
"""


def exporter(name, **annotations):
    metadata = {"labels": {"app": name},
                "annotations": {f"prometheus.io/{key}": text for key, text in annotations.items()}}
    ports = [{"name": "web", "containerPort": 8080}]
    return lab.pod(name, EXPORTER, main={"ports": ports}, metadata=metadata, nodeName="n2")


def claim_with_pod():
    """Returns the claim `data`, and the pod `keeper`, which prints the size of its volume."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "32Mi"}}}
    pod = lab.pod("keeper", "echo $(($(stat -fc '%b * %S' /data))) bytes; exec sleep 3600",
                  main={"volumeMounts": [{"name": "files", "mountPath": "/data"}]},
                  volumes=[{"name": "files", "persistentVolumeClaim": {"claimName": "data"}}])
    return {"kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec}, pod


class Monitoring(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.create(exporter("annotated", scrape="true", interval="1s"), exporter("shop"))
        cls.create(*claim_with_pod())
        cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", "monitoring", "--purge")
        cls.cluster.keelson("addon", "enable", "monitoring", "--set=interval=2s")
        cls.token = cls.kubectl("-nkeelson-monitoring", "create", "token", "metrics-reader").stdout.strip()

    def targets(self):
        return self.cluster.call("GET", f"{PROXY}/api/v1/targets")["data"]["activeTargets"]

    def troubles(self):
        return "metrics:\n" + self.cluster.log("addon-monitoring")

    def await_labels(self, expression):
        (series,) = lab.until(lambda: query(SERVER.replace("//", f"//grafana:{self.token}@"), expression), self.troubles)
        return series["metric"]

    def apply_monitor(self, kind, **spec):
        monitor = {"apiVersion": "monitoring.coreos.com/v1", "kind": kind,
                   "metadata": {"name": "shop"},
                   "spec": {"selector": {"matchLabels": {"app": "shop"}}, **spec}}
        self.kubectl("apply", "-f-", input=json.dumps(monitor))
        self.addCleanup(self.kubectl, "delete", kind, "shop")

    def test_every_component_is_scraped(self):
        counts = {"kube-etcd": 3, "apiserver": 1, "kube-controller-manager": 2, "kube-scheduler": 2,
                  "kubelet": 6, "kube-proxy": 2, "coredns": 2, "kube-state-metrics": 1,
                  "node-exporter": 1, "prometheus": 1}
        for job, count in counts.items():
            self.await_labels(f'sum(up{{job="{job}"}}) == {count}')
        self.await_labels("sum(etcd_server_is_leader) == 1")
        usage = 'container_memory_working_set_bytes{pod="shop",container="main"} > 0'
        joined = f"({usage}) * on (namespace, pod, node) kube_pod_info"
        self.assertEqual(self.await_labels(joined)["node"], "n2")
        metadata = self.cluster.call("GET", f"{PROXY}/api/v1/metadata?metric=process_open_fds")
        self.assertEqual(metadata["data"]["process_open_fds"][0]["type"], "gauge")

    def test_the_series_of_the_usual_dashboards_exist(self):
        limits = {"resources": {"limits": {"cpu": "50m", "memory": "64Mi"}}}
        backend = {"service": {"name": "counted", "port": {"number": 80}}}
        service = self.create(lab.pod("counted", "nslookup kubernetes.default; while :; do :; done", main=limits),
                              {"kind": "ConfigMap", "metadata": {"name": "counted"}},
                              {"kind": "Service", "metadata": {"name": "counted"}, "spec": {"ports": [{"port": 80}]}})
        self.addCleanup(self.delete, "counted", gracePeriodSeconds=0)
        secret = self.create({"kind": "Secret", "metadata": {"name": "counted"}})
        self.cluster.call("POST", f"/apis/networking.k8s.io/v1/namespaces/{self.namespace}/ingresses",
                          {"metadata": {"name": "counted"}, "spec": {"ingressClassName": "other", "defaultBackend": backend}})
        own = f'namespace="{self.namespace}"'
        for expression in (
                f'kube_pod_status_qos_class{{{own},pod="counted",qos_class="Guaranteed"}} == 1',
                f"kube_namespace_labels{{{own}}}",
                f'kube_service_info{{{own},uid="{service["metadata"]["uid"]}",service!="",cluster_ip!=""}}',
                f'kube_ingress_info{{{own},ingress="counted"}}',
                f'count(kube_configmap_info{{{own},configmap!=""}}) >= 2',
                f'kube_secret_info{{{own},uid="{secret["metadata"]["uid"]}",secret=""}}',
                f'container_cpu_cfs_throttled_seconds_total{{{own},pod="counted",image!=""}} > 0',
                "prometheus_tsdb_head_series_created_total - prometheus_tsdb_head_series_removed_total"
                " == prometheus_tsdb_head_series > 0",
                'count(coredns_build_info{job="coredns"}) == 2',
                'sum(coredns_dns_request_size_bytes_sum{proto="udp"}) > 0',
                'sum(coredns_dns_response_size_bytes_sum{proto="udp"}) > 0'):
            self.await_labels(expression)

    def test_an_annotated_pod_is_scraped_until_it_is_gone(self):
        labels = self.await_labels('orders_total{app="annotated"} == 7')
        self.assertEqual((labels["job"], labels["node"]), ("kubernetes-pods", "n2"))
        self.delete("annotated", gracePeriodSeconds=0)
        self.await_labels('absent({app="annotated"})')
        self.await_labels('max_over_time(orders_total{app="annotated"}[1m]) == 7')

    def test_a_pod_monitor_is_told_what_it_lacks_and_then_sends_the_password(self):
        login = {key: {"name": "login", "key": key} for key in ("username", "password")}
        endpoint = {"port": "web", "path": "/private/metrics", "basicAuth": login, "oauth2": {}}
        self.apply_monitor("PodMonitor", podMetricsEndpoints=[endpoint])
        for words in "Secret login not found", "podMetricsEndpoints[0].oauth2 is not supported":
            lab.until(lambda: words in self.kubectl("describe", "pmon/shop").stdout, self.troubles)
        self.create({"kind": "Secret", "metadata": {"name": "login"},
                     "stringData": {"username": "ann", "password": "wrong"}})
        lab.until(lambda: any("401" in each["lastError"] for each in self.targets()), self.troubles)
        self.patch("login", {"stringData": {"password": "sesame"}}, "secrets")
        self.await_labels(f'orders_total{{job="{self.namespace}/shop"}} == 7')

    def test_a_service_monitor_gives_the_labels_of_the_operator(self):
        address = self.wait("shop")["status"]["podIP"]
        self.create({"kind": "Service", "metadata": {"name": "shop", "labels": {"app": "shop"}},
                     "spec": {"selector": {"app": "shop"},
                              "ports": [{"name": "http", "port": 80, "targetPort": "web"}]}})
        drop = {"action": "drop", "sourceLabels": ["__name__"], "regex": "noise"}
        self.apply_monitor("ServiceMonitor",
                           endpoints=[{"port": "http", "metricRelabelings": [drop]}])
        self.assertEqual(self.await_labels('{__name__=~"orders_total|noise",job="shop"}'), {
            "__name__": "orders_total", "job": "shop", "instance": f"{address}:8080",
            "namespace": self.namespace, "service": "shop", "pod": "shop", "exported_pod": "own",
            "container": "main", "endpoint": "http"})

    def start_vault(self):
        """Serves a page to clients with a certificate, behind the Service `vault`. Returns the
        folder of both sides' certificates and keys."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)))
        (folder / "metrics").write_text("gold 3\n")
        for name in "vault", "client":
            lab.run("openssl", "req", "-x509", "-newkey=ed25519", "-nodes", f"-subj=/CN={name}",
                    f"-addext=subjectAltName=DNS:{name}", f"-out={name}.crt", f"-keyout={name}.key",
                    cwd=folder)
        lab.run("openssl", "pkey", "-in=client.key", "-aes128", "-passout=pass:sesame",
                "-out=locked.key", cwd=folder)
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=folder / "client.crt")
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_cert_chain(folder / "vault.crt", folder / "vault.key")
        files = functools.partial(QuietFiles, directory=folder)
        server = self.enterContext(http.server.ThreadingHTTPServer((HOST, 0), files))
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        self.addCleanup(server.shutdown)
        ports = [{"name": "https", "port": server.server_port}]
        self.create({"kind": "Service", "metadata": {"name": "vault", "labels": {"app": "vault"}},
                     "spec": {"ports": ports}})
        self.kubectl("create", "-f-", input=json.dumps({
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
            "metadata": {"name": "vault", "labels": {"kubernetes.io/service-name": "vault"}},
            "ports": ports, "endpoints": [{"addresses": [HOST]}]}))
        return folder

    def test_both_sides_of_a_scrape_are_checked_by_certificates_from_a_secret(self):
        def entry(key):
            return {"name": "vault", "key": key}

        folder = self.start_vault()
        self.kubectl("create", "secret", "generic", "vault", f"--from-file={folder}")
        anonymous = {"ca": {"secret": entry("vault.crt")}, "serverName": "vault"}
        right = anonymous | {"cert": {"secret": entry("client.crt")},
                             "keySecret": entry("client.key")}
        jobs = {"right": right, "anonymous": anonymous,
                "other-name": right | {"serverName": "bank"},
                "other-authority": right | {"ca": {"secret": entry("client.crt")}},
                "no-authority": right | {"ca": {"secret": entry("metrics")}},
                "other-key": right | {"keySecret": entry("vault.key")},
                "locked-key": right | {"keySecret": entry("locked.key")}}
        endpoints = [{"port": "https", "scheme": "https", "tlsConfig": tls,
                      "relabelings": [{"targetLabel": "job", "replacement": job}]}
                     for job, tls in jobs.items()]
        self.apply_monitor("ServiceMonitor", selector={"matchLabels": {"app": "vault"}},
                           endpoints=endpoints)
        self.await_labels('count(up{service="vault"} == 0) == 6')
        self.assertEqual(self.await_labels("gold == 3")["job"], "right")
        errors = {each["labels"]["job"]: each["lastError"] for each in self.targets()}
        self.assertIn("hostname mismatch", errors["other-name"])
        for job in "other-key", "locked-key":
            self.assertIn("cert must be a PEM certificate", errors[job])

    def test_the_api_server_tells_its_latency_by_scope(self):
        self.get("shop")
        self.get("")
        for scope, verb, seconds in ("resource", "GET", 1), ("namespace", "LIST", 5):
            self.await_labels("sum(apiserver_request_sli_duration_seconds_bucket"
                              f'{{resource="pods",scope="{scope}",verb="{verb}",le="{seconds}"}})')

    def test_a_claim_has_the_room_that_its_pod_sees(self):
        size = self.wait_log("keeper", "bytes").split()[0]
        room = f'kubelet_volume_stats_capacity_bytes{{namespace="{self.namespace}"}} == {size}'
        claim = 'kube_persistentvolumeclaim_status_phase{phase="Bound"} == 1'
        labels = self.await_labels(f"{room} and on (namespace, persistentvolumeclaim) {claim}")
        self.assertEqual(labels["persistentvolumeclaim"], "data")

    def test_pods_ask_by_the_name_of_the_service(self):
        ask = "wget -qO- --post-data 'query=6*7' http://prometheus.keelson-monitoring:9090/api/v1/query"
        script = f"until {ask} 2>&1 | grep 401; do sleep 0.2; done; {ask} --header 'Authorization: Bearer {self.token}'"
        for node in "n1", "n2":
            self.create(lab.pod(f"asker-{node}", script, nodeName=node, restartPolicy="Never"))
        for node in "n1", "n2":
            self.wait_log(f"asker-{node}", '"42"')

    def test_others_need_a_role(self):
        lab.run("ip", "address", "add", "192.0.2.7/32", "dev", "lo")
        self.addCleanup(lab.run, "ip", "address", "delete", "192.0.2.7/32", "dev", "lo")
        outside = lab.run("curl", "--interface", "192.0.2.7", f"{HOST}:9090/api/v1/labels")
        self.assertIn("192.0.2.7 is outside the cluster", outside.stdout)
        self.assertIn("--allow in 'keelson monitor --help'", outside.stdout)

        ask = ("get", "--raw", f"{PROXY}/api/v1/labels", "--as=ann")
        self.assertIn("Forbidden", self.kubectl(*ask, check=False).stderr)
        binding = ("rolebinding", "ann", "--namespace=keelson-monitoring")
        self.kubectl("create", *binding, "--role=metrics-reader", "--user=ann")
        self.addCleanup(self.kubectl, "delete", *binding)
        lab.until(lambda: "__name__" in self.kubectl(*ask, check=False).stdout, "ann's right")


@lab.slow(10)
class WithoutRoot(unittest.TestCase):
    def test_a_cluster_of_processes_is_monitored_and_keeps_its_samples(self):
        self.enterContext(lab.another_host())
        home = self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH))
        shutil.chown(home, "nobody")
        program = shutil.copy(lab.KEELSON, home)

        def keelson(*arguments):
            return lab.run(program, *arguments, user="nobody", cwd=home,
                           env=os.environ | {"HOME": home})

        self.addCleanup(keelson, "down", "--purge")
        keelson("up", "--members=1")
        keelson("addon", "enable", "monitoring", "--set=authentication=none")
        targets = {"apiserver": 1, "keelson-status": 1, "kube-controller-manager": 2, "kube-etcd": 1, "kube-scheduler": 2,
                   "kube-state-metrics": 1, "kubelet": 3, "node-exporter": 1, "prometheus": 1}
        lab.until(lambda: {each["metric"]["job"]: int(each["value"][1]) for each in query(SERVER, "sum by (job) (up)")} == targets,
                  lambda: query(SERVER, "up"))
        keelson("down")
        keelson("up")
        lab.until(lambda: lab.is_listening("127.0.0.1:9090"), "the monitor")
        restarts = 'changes(process_start_time_seconds{job="apiserver"}[10m]) == 1'
        lab.until(lambda: query(SERVER, restarts), "samples from before and after")
