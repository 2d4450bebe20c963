"""Objects with two lists whose product is far larger than the object."""

import contextlib
import http.server
import json
import subprocess
import threading

from input_lab import JSON, MERGE, TABLE, Case, Request, pod, until

LABELS = {"app": "x"}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
BACKEND = {"service": {"name": "s", "port": {"number": 1}}}


def workload(labels=LABELS, annotations=None, replicas=0, container=None, **spec):
    template = {"metadata": {"labels": labels}, "spec": pod("x", **container or {})["spec"]}
    return {"metadata": {"name": "x", "annotations": annotations},
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template, **spec}}


class Products(Case):
    """A reconciler that stalls is aborted, so these tests fail on its CPU time as on its memory."""

    count = 0

    def setUp(self):
        super().setUp()
        for pid in self.pids:
            self.limit_memory(pid)
        Products.count += 1
        self.namespace = f"products-{self.count}"
        self.core = f"/api/v1/namespaces/{self.namespace}"
        self.expect(201, "POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace}})
        self.addCleanup(self.send, "DELETE", self.core)
        until(lambda: self.send("GET", f"{self.core}/serviceaccounts/default")[0] == 200, "no service account")

    def create(self, group, plural, body):
        root = f"/apis/{group}/v1/namespaces/{self.namespace}" if group else self.core
        self.expect(201, "POST", f"{root}/{plural}", body)
        return f"{root}/{plural}/{body['metadata']['name']}"

    def wait(self, path, text):
        def has_text():
            self.tearDown()
            return text in self.send("GET", path)[1].decode()
        until(has_text, f"{path} lacks {text!r}")

    def forbid(self, name):
        path = self.create("", "resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": {name: 0}}})
        self.wait(path, '"used"')

    def create_ingress(self, **spec):
        self.send("POST", "/apis/networking.k8s.io/v1/ingressclasses",
                  {"metadata": {"name": "k"}, "spec": {"controller": "keelson.dev/ingress"}})
        self.create("networking.k8s.io", "ingresses", {"metadata": {"name": "x"}, "spec": {"ingressClassName": "k", **spec}})
        self.wait(f"{self.core}/events", "exceed 512 KiB")

    def test_an_ingress_that_repeats_a_secret(self):
        self.create("", "secrets", {"metadata": {"name": "s"}, "data": {"tls.crt": "A" * 60_000, "tls.key": "AAAA"}})
        self.create_ingress(defaultBackend=BACKEND, tls=[{"secretName": "s"}] * 20_000)

    def test_an_ingress_that_repeats_a_service(self):
        annotations = {f"a/k{i}": "" for i in range(8000)}
        self.create("", "services", {"metadata": {"name": "s", "annotations": annotations},
                                     "spec": {"ports": [{"port": 1}]}})
        self.create_ingress(rules=[{"http": {"paths": [
            {"path": "/" + "p" * 60, "pathType": "Exact", "backend": BACKEND}] * 8000}}])

    def test_a_job_with_many_containers_and_pods(self):
        self.forbid("pods")
        template = {"spec": {"restartPolicy": "Never", "containers": [{"name": f"c{i}", "image": "a"} for i in range(4500)]}}
        self.create("batch", "jobs", {"metadata": {"name": "x"}, "spec": {
            "completionMode": "Indexed", "completions": 500, "parallelism": 500, "template": template}})
        self.wait(f"{self.core}/events", "FailedCreate")

    def test_a_stateful_set_with_many_claims_and_labels(self):
        self.forbid("persistentvolumeclaims")
        self.create("apps", "statefulsets", workload(
            {f"k{i}": "" for i in range(4000)}, replicas=1,
            volumeClaimTemplates=[{"metadata": {"name": f"t{i}"}, "spec": CLAIM} for i in range(4000)]))
        self.wait(f"{self.core}/events", "FailedCreate")

    def test_a_stateful_set_whose_pod_exceeds_a_transaction_gets_an_event(self):
        self.create("apps", "statefulsets", workload(
            replicas=1, volumeClaimTemplates=[{"metadata": {"name": f"t{i}"}, "spec": CLAIM} for i in range(130)]))
        self.wait(f"{self.core}/events?fieldSelector=involvedObject.kind%3DStatefulSet", "TransactionTooLarge")

    def test_a_long_revision_history(self):
        self.create("apps", "deployments", workload())
        sets = f"/apis/apps/v1/namespaces/{self.namespace}/replicasets"
        self.wait(sets, '"observedGeneration"')
        path = f"{sets}/{self.cluster.get(sets)['items'][0]['metadata']['name']}"
        revision = "deployment.kubernetes.io/revision"
        self.expect(200, "PATCH", path, {"metadata": {"annotations": {
            revision: "0", f"{revision}-history": "1," * 120_000}}}, MERGE)
        self.wait(path, '1,0"')
        self.assertEqual(len(self.cluster.get(path)["metadata"]["annotations"][f"{revision}-history"]), 1999)

    def test_a_deployment_that_follows_many_sources(self):
        sources = {"envFrom": [{"configMapRef": {"name": f"c{i}"}} for i in range(10_000)]}
        path = self.create("apps", "deployments", workload(
            annotations={"keelson.dev/restart-on-change": "true"}, container=sources))
        self.wait(path, "ConfigMap/c9999=none")
        self.create("", "configmaps", {"metadata": {"name": "c9999"}})
        self.wait(f"{self.core}/events", "SourceChanged")

    def test_a_pod_with_many_spread_constraints(self):
        body = pod("x")
        body["spec"]["topologySpreadConstraints"] = [
            {"maxSkew": 1, "topologyKey": f"k{i}", "whenUnsatisfiable": "DoNotSchedule"} for i in range(7000)]
        self.wait(self.create("", "pods", body), "Unschedulable")

    def test_a_table_of_endpoints_with_many_addresses_and_ports(self):
        path = self.create("", "endpoints", {"metadata": {"name": "x"}, "subsets": [{
            "addresses": [{"ip": f"10.1.{i >> 8}.{i & 255}"} for i in range(6000)],
            "ports": [{"name": f"p{i}", "port": i + 1} for i in range(6000)]}]})
        cell = json.loads(self.expect(200, "GET", path, accept=JSON + TABLE))["rows"][0]["cells"][1]
        self.assertRegex(cell, r"^([0-9.]+:\d+,?){3} \+ 35999997 more\.\.\.$")

    def test_a_proxied_page_with_many_links_under_a_long_prefix(self):
        page = b"<a" + b" src=/" * 100_000 + b">"

        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: %d\r\n\r\n%s"
                                 % (len(page), page))

        subprocess.run(["ip", "address", "replace", "10.9.9.9/32", "dev", "lo"], check=True)
        server = self.enterContext(http.server.HTTPServer(("10.9.9.9", 80), Page))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        path = self.create("", "pods", pod("x"))
        self.expect(200, "PATCH", f"{path}/status", {"status": {"podIP": "10.9.9.9"}}, MERGE)
        long = path.replace("/v1", "/" * 16_000 + "v1", 1)
        self.assertTrue(self.expect(200, "GET", f"{long}/proxy/") == page)

    def test_many_errors_about_one_long_name(self):
        def make(n):
            body = pod("x")
            body["spec"]["volumes"] = [{"name": "v", "projected": {"sources": [
                {"secret": {"name": "a" * 100 * n, "items": [{"key": "k", "path": "p"}] * n}}]}}]
            return Request("POST", f"{self.core}/pods?dryRun=All", body)
        self.check_linear(make, 80, 422)

    def test_a_role_compared_with_many_held_rules(self):
        rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"], "resourceNames": [f"p{i}"]}
                 for i in range(8000)]
        group = "rbac.authorization.k8s.io"
        may_create = {"apiGroups": [group], "resources": ["roles"], "verbs": ["create"]}
        self.create(group, "roles", {"metadata": {"name": "held"}, "rules": [may_create, *rules]})
        self.create(group, "rolebindings", {
            "metadata": {"name": "held"}, "roleRef": {"apiGroup": group, "kind": "Role", "name": "held"},
            "subjects": [{"kind": "User", "name": "u"}]})
        for count, code in (1000, 201), (8000, 403):
            with contextlib.closing(self.connect()) as connection:
                connection.request("POST", f"/apis/{group}/v1/namespaces/{self.namespace}/roles?dryRun=All",
                                   json.dumps({"metadata": {"name": "x"}, "rules": rules[:count]}),
                                   {"Content-Type": JSON, "Impersonate-User": "u"})
                self.assertEqual(connection.getresponse().status, code)

    def test_constant_rules_on_many_items(self):
        path, item = self.define("constants", {"type": "array", "maxItems": 3000, "items": {
            "type": "integer", "x-kubernetes-validations": [{"rule": "true"}] * 400}})
        self.expect(201, "POST", f"{path}?dryRun=All", item | {"spec": [1] * 100})
        self.assertIn(b"cost budget", self.expect(422, "POST", f"{path}?dryRun=All", item | {"spec": [1] * 3000}))

    def test_a_network_policy_with_many_selectors_and_port_names(self):
        for count, code in (512, 201), (513, 422):
            rules = [{"from": [{"podSelector": {}}], "ports": [{"port": f"p{i}"}]} for i in range(count)]
            self.expect(code, "POST", f"/apis/networking.k8s.io/v1/namespaces/{self.namespace}/networkpolicies?dryRun=All",
                        {"metadata": {"name": "x"}, "spec": {"podSelector": {}, "ingress": rules}})
