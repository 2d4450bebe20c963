"""The object commands through the API: for the editor of one namespace."""

import itertools
import json
import subprocess
import tempfile
from pathlib import Path

import lab
from history_lab import Case, claim, listed, manifest, service, workload

WIDGETS = manifest("CustomResourceDefinition", "widgets.example.com", "apiextensions.k8s.io/v1", spec={
    "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget", "shortNames": ["wd"]},
    "versions": [{"name": "v1", "served": True, "storage": True,
                  "additionalPrinterColumns": [{"name": "Size", "type": "integer", "jsonPath": ".spec.size"}],
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]})


def widget(**spec):
    return manifest("Widget", "one", "example.com/v1", spec=spec)


class UserCase(Case):
    numbers = itertools.count()

    def setUp(self):
        """Gives each test its own namespace."""
        type(self).namespace = f"editor-{next(self.numbers)}"
        self.create(manifest("Namespace", self.namespace))
        self.addCleanup(self.delete, self.namespace, "namespaces")
        self.editor = self.kubeconfig("editor", "edit")

    def kubeconfig(self, name, role):
        path = self.user(name, role)[1].removeprefix("--kubeconfig=")
        self.kubectl("config", "set-context", "--current", f"--namespace={self.namespace}", f"--kubeconfig={path}")
        return path

    def remote(self, *arguments, objects=(), code=0, kubeconfig=None):
        """Runs a command as on a laptop, which has only a kubeconfig. Returns all of its output."""
        environment = {"KUBECONFIG": kubeconfig or self.editor, "KEELSON_DIR": f"{lab.SCRATCH}/no-cluster"}
        files = ("-f", "-") if objects else ()
        done = lab.run(lab.KEELSON, *arguments, *files, input=listed(*objects), env=environment, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def other_namespace(self, *objects):
        name = self.namespace + "-other"
        self.cluster.keelson("apply", "-f", "-", input=listed(manifest("Namespace", name)))
        self.addCleanup(self.cluster.keelson, "delete", "namespace", name, "--wait=false")
        self.cluster.keelson("apply", "-n", name, "-f", "-", "--wait", input=listed(*objects))
        return name


class Editor(UserCase):
    def test_apply_get_and_delete(self):
        objects = workload("web"), service("web"), claim("unused")
        self.assertIn("deployment.apps/web created", self.remote("apply", "--wait", objects=objects))
        self.assertEqual(self.remote("apply", objects=objects).count("unchanged"), 3)
        self.assertEqual(self.kubectl("apply", "-f-", input=listed(*objects)).stdout.count("unchanged"), 3)
        self.assertIn("configured", self.remote("apply", objects=[workload("web", 0)]))
        self.assertEqual(self.remote("get", "svc/web", "-o", "json"), self.kubectl("get", "svc/web", "-o", "json").stdout)
        self.assertEqual(self.remote("get", "svc", "-o", "name"), "service/web\n")
        self.assertIn("system:serviceaccount", self.keelson("history", "deployment/web"))
        self.assertEqual(self.remote("delete", objects=objects).count("deleted"), 3)
        self.assertEqual(self.kubectl("get", "deploy,svc,pvc", "-o", "name").stdout, "")
        self.assertIn("NotFound", self.remote("delete", "svc/web", code=1))

    def test_apply_removes_only_the_fields_that_it_set(self):
        self.remote("apply", objects=[manifest("ConfigMap", "settings", data={"a": "1", "b": "2"})])
        self.set("settings", c="3")
        self.remote("apply", objects=[manifest("ConfigMap", "settings", data={"a": "1"})])
        self.assertEqual(self.data("settings"), {"a": "1", "c": "3"})
        conflicting = [manifest("ConfigMap", "settings", data={"c": "4"})]
        self.assertIn("conflict", self.remote("apply", "--server-side", objects=conflicting, code=1))
        self.remote("apply", "--server-side", "--force-conflicts", objects=conflicting)
        self.assertEqual(self.data("settings")["c"], "4")

    def test_nothing_is_written_if_one_manifest_is_rejected(self):
        first = [manifest("ServiceAccount", "new"), manifest("ConfigMap", "first", data={"a": "1"})]
        for reason, rejected in {"spec.replicas": workload("web", -1), "forbidden": manifest("ResourceQuota", "mine")}.items():
            self.assertRegex(self.remote("apply", objects=[*first, rejected], code=1), rf"standard input:1:\d+: .*{reason}")
            self.assertIsNone(self.data("first"))

    def test_nothing_is_written_if_the_objects_together_exceed_a_quota(self):
        self.create(manifest("ResourceQuota", "few", spec={"hard": {"secrets": "2"}}))
        lab.until(lambda: self.get("few", "resourcequotas").get("status", {}).get("used"), "the quota's usage")
        secrets = [manifest("Secret", name) for name in "abc"]
        for others in [], [manifest("ServiceAccount", "new")]:
            self.assertIn('"c" is forbidden: exceeded quota', self.remote("apply", objects=others + secrets, code=1))
            self.assertEqual(self.get("", "secrets")["items"], [])
        self.assertEqual(self.remote("apply", objects=secrets[:2]).count("created"), 2)

    def test_an_empty_name_deletes_nothing(self):
        self.create(manifest("ConfigMap", "kept", data={"a": "1"}))
        for name in "", ".", "..", "?", "kept?x":
            self.remote("delete", "configmap", name, code=1)
        self.assertEqual(self.data("kept"), {"a": "1"})

    def test_custom_kinds_without_access_to_their_definitions(self):
        administrator = f"{self.cluster.folder}/kubeconfig"
        role = manifest("Role", "widgets", "rbac.authorization.k8s.io/v1",
                        rules=[{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": ["*"]}])
        self.addCleanup(self.cluster.keelson, "delete", "crd", "widgets.example.com", "--ignore-not-found")
        self.remote("apply", "-n", self.namespace, objects=[widget(size=1, color="red"), WIDGETS, role], kubeconfig=administrator)
        self.kubectl("create", "rolebinding", "widgets", "--role=widgets", f"--serviceaccount={self.namespace}:editor")
        self.assertIn("Forbidden", self.remote("get", "crd", code=1))
        self.assertIn("spec.size: 1 -> 7", self.remote("plan", objects=[widget(size=7)]))
        self.assertIn("configured", self.remote("apply", objects=[widget(size=7)]))
        self.assertEqual(json.loads(self.kubectl("get", "widget/one", "-o", "json").stdout)["spec"], {"size": 7})
        self.assertEqual(self.remote("get", "wd").split(), ["NAME", "SIZE", "one", "7"])
        self.assertIn("widget/one exists", self.remote("why", "widget/one"))
        self.assertIn("deleted", self.remote("delete", "wd/one"))
        for _ in range(2):
            self.remote("delete", "--ignore-not-found", objects=[widget(), WIDGETS], kubeconfig=administrator)

    def test_why_and_get_cover_what_the_user_may_read(self):
        ingress = manifest("Ingress", "shop", "networking.k8s.io/v1", spec={"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}})
        self.remote("apply", objects=[ingress, manifest("ConfigMap", "stuck", metadata={"finalizers": ["example.com/hold"]})])
        self.addCleanup(self.patch, "stuck", {"metadata": {"finalizers": None}}, "configmaps")
        self.assertIn("timed out", self.remote("delete", "cm/stuck", "--timeout=100ms", code=1))
        self.assertIn("the finalizer example.com/hold is still set", self.remote("why", "cm/stuck"))
        self.assertRegex(self.remote("why", "ingress/shop"), "ingress/shop (is not served|returns 503)")
        self.assertIn("is active", self.remote("why", f"ns/{self.namespace}"))
        self.assertRegex(self.remote("get", "cm,nodes", code=1), "(?s)stuck.*Forbidden")

    def test_get_watches_changes(self):
        self.create(manifest("ConfigMap", "first"))
        watch = self.enterContext(subprocess.Popen(
            [lab.KEELSON, "get", "cm", "-w", "-o", "name", "-l", "!x", "--kubeconfig", self.editor], stdout=subprocess.PIPE, text=True))
        self.addCleanup(watch.kill)
        self.assertEqual(watch.stdout.readline(), "configmap/first\n")
        self.create(manifest("ConfigMap", "second"))
        lines = list(iter(watch.stdout.readline, "configmap/second\n"))
        self.assertNotIn("configmap/first\n", lines)

    def test_why_and_plan_show_nothing_of_another_namespace(self):
        other = self.other_namespace(workload("hidden-app"), manifest("ConfigMap", "hidden-map", data={"a": "hidden-value"}))
        large = workload("large", resources={"requests": {"cpu": "900"}})
        output = self.remote("plan", objects=[large], code=1)
        self.assertIn("Insufficient cpu", output)
        output += self.remote("apply", "--wait", "--timeout=2s", objects=[large], code=1)
        explanation = self.remote("why", "large", "--all")
        self.assertIn("Insufficient cpu", explanation)
        self.assertNotRegex(output + explanation, r"hidden|\bn[12]\b")
        self.assertIn("Forbidden", self.remote("why", "deploy/hidden-app", "-n", other, code=1))
        self.assertIn("Forbidden", self.remote("why", "node/n1", code=1))
        plans = [self.remote("plan", "-n", other, objects=[manifest("ConfigMap", name, data={"a": "1"})], code=1).replace(name, "NAME")
                 for name in ("hidden-map", "absent")]
        self.assertEqual(*plans)
        self.assertIn("you may not get configmaps", plans[0])
        self.assertNotIn("hidden", self.remote("plan", "--delete", f"namespace/{other}", code=1))
        pruned = self.remote("plan", "--prune", "-l", "!x", objects=[manifest("ConfigMap", "a", metadata={"namespace": other})], code=1)
        self.assertNotIn("hidden", pruned)

    def test_plan_reports_what_a_viewer_may_not_do(self):
        self.create(manifest("Secret", "login", stringData={"hidden-key": "x"}))
        viewer = self.kubeconfig("viewer", "view")
        output = self.remote("plan", objects=[manifest("Secret", "login"), workload("web")], code=1, kubeconfig=viewer)
        self.assertRegex(output, "(?s)may not get secrets.*may not create deployments.apps")
        self.assertNotIn("hidden", output)

    def test_an_administrator_gets_the_same_plan_as_from_the_store(self):
        self.cluster.keelson("apply", "-n", self.namespace, "--wait", "-f", "-", input=listed(workload("web", 2), service("web")))
        changed = listed(workload("web", 1), service("web", 81), claim("new"))
        self.assertEqual(*(self.json("plan", "-f", "-", *flags, input=changed) for flags in ((), ("--kubeconfig", f"{self.cluster.folder}/kubeconfig"))))


class Selection(UserCase):
    def test_flags_and_several_files(self):
        self.create(manifest("ConfigMap", "mine"))
        self.assertIn("Forbidden", self.fails("get", "nodes", "--kubeconfig", self.editor))
        self.assertIn("cannot be combined", self.fails("get", "cm", "--kubeconfig", self.editor, "--endpoints=127.0.0.1:1"))
        self.assertIn("must not be empty", self.fails("delete", "cm/mine", "--kubeconfig="))
        self.assertIn('context "typo" not found', self.fails("delete", "cm/mine", "--context=typo"))
        config = json.loads(self.kubectl("config", "view", "--raw", "-o", "json", f"--kubeconfig={self.editor}").stdout)
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "first").write_text(json.dumps({"current-context": config.pop("current-context")}))
        (directory / "second").write_text(json.dumps(config | {"current-context": "other"}))
        files = ":".join(str(directory / name) for name in ("missing", "first", "second"))
        self.assertIn("mine", self.remote("get", "cm", kubeconfig=files))

    def test_no_command_runs_in_a_pod_if_the_local_cluster_and_kubeconfig_differ(self):
        self.create(lab.pod("web"))
        self.wait("web")
        directory = self.enterContext(tempfile.TemporaryDirectory())
        Path(directory, "client.json").write_text(json.dumps({"endpoints": ["127.0.0.1:1"]}))
        environment = {"KUBECONFIG": self.editor, "KEELSON_DIR": directory}
        refused = lab.run(lab.KEELSON, "exec", "web", "--", "echo", "ran", env=environment, check=False)
        self.assertEqual((refused.returncode, refused.stdout), (1, ""))
        self.assertIn(f"because the cluster of $KUBECONFIG is not the cluster in {directory}", refused.stderr)
        self.assertEqual(self.remote("exec", "web", "--", "echo", "ran"), "ran\n")
