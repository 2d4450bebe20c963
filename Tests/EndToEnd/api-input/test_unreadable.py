"""Keys in the store that cannot be decoded."""

import json
import os
import subprocess

from input_lab import MAPS, MERGE, OPEN, PODS, Case, nest, pod


class Unreadable(Case):
    def damage(self, key, value="{"):
        self.cluster.run_etcdctl("put", f"/registry/{key}", value)
        self.addCleanup(self.cluster.run_etcdctl, "del", f"/registry/{key}")
        # A consistent list waits until the API server has seen the write.
        self.expect(200, "GET", "/api/v1/nodes")

    def test_an_unreadable_key_is_reported_and_kubectl_deletes_it(self):
        for index, value in enumerate([json.dumps(nest(257)), "[]", "{"]):
            name = f"a{index}"
            self.damage(f"pods/v/{name}", value)
            if index == 2:
                self.cluster.kill(0)
                self.setUp()
            for request in [("GET", f"{PODS}/{name}"), ("GET", f"{PODS}/{name}?resourceVersion=0"),
                            ("GET", PODS), ("GET", "/api/v1/pods"), ("GET", f"{PODS}?watch=1"),
                            ("DELETE", PODS), ("POST", PODS, pod(name)),
                            ("PATCH", f"{PODS}/{name}", {}, MERGE)]:
                self.assertIn(f"/registry/pods/v/{name}".encode(), self.expect(500, *request))
            self.expect(200, "GET", "/api/v1/namespaces/default/pods")
            self.expect(200, "DELETE", f"{PODS}/{name}?dryRun=All")
            self.expect(409, "DELETE", f"{PODS}/{name}", {"preconditions": {"resourceVersion": "1"}})
            self.assertIn(f"/registry/pods/v/{name}", self.log())
            self.assertIn(b"apiserver_unreadable_keys 1", self.expect(200, "GET", "/metrics"))
            subprocess.run([os.environ.get("KUBECTL", "kubectl"), "--kubeconfig",
                            f"{self.directory}/kubeconfig", "--cache-dir", f"{self.directory}/cache",
                            "delete", "pod", "-n", "v", name], check=True, timeout=60)
            self.expect(201, "POST", PODS, pod(name))

    def test_the_object_commands_report_and_delete_it(self):
        path, _ = self.define("things", OPEN)
        self.damage("a.example/things/v/x")
        self.assertIn("/things/v/x", self.keelson("get", "things", "-n", "v").stderr)
        self.assertEqual(self.keelson("delete", "things", "x", "-n", "v").returncode, 0)
        self.expect(404, "GET", f"{path}/x")
        self.damage("a.example/things/v/x")
        self.expect(500, "GET", path)
        self.check_deletable(path, "x")

    def test_a_watch_reports_the_deletion_only_when_it_happens(self):
        created = json.loads(self.expect(201, "POST", MAPS, {"metadata": {"name": "w"}}))
        with self.watch(f"{MAPS}?resourceVersion={created['metadata']['resourceVersion']}"
                        "&fieldSelector=metadata.name!%3Dkube-root-ca.crt") as events:
            self.damage("configmaps/v/w")
            self.expect(201, "POST", MAPS, {"metadata": {"name": "later"}})
            self.assertEqual(json.loads(events.readline())["type"], "ADDED")
            self.expect(200, "DELETE", f"{MAPS}/w")
            self.assertEqual(json.loads(events.readline())["type"], "DELETED")

    def test_an_unreadable_restriction_is_not_ignored(self):
        for key in "resourcequotas/v/x", "limitranges/v/x", "validatingwebhookconfigurations/x":
            self.damage(key)
            self.assertIn(key.encode(), self.expect(500, "POST", PODS, pod("b")))
            self.cluster.run_etcdctl("del", f"/registry/{key}")
        self.expect(201, "POST", PODS, pod("b"))

    def test_a_key_with_a_slash_in_its_name_can_be_deleted(self):
        self.damage("roles/v/a/b", "{}")
        self.assertIn("/registry/roles/v/a/b", self.log())
        self.expect(200, "DELETE", "/apis/rbac.authorization.k8s.io/v1/namespaces/v/roles/a%2Fb")
        self.assertEqual(self.cluster.run_etcdctl("get", "/registry/roles/v/a/b"), b"")
