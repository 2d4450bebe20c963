"""`keelson addon`: what it makes, what it refuses, and that nothing of it stays."""

import json
import os
import re
import signal
import subprocess
from pathlib import Path

import lab
from registry_client import Repository

RECORD = "/api/v1/namespaces/kube-system/configmaps/keelson-addon-registry"
NAMESPACE = "/api/v1/namespaces/keelson-registry"
MERGE = "application/merge-patch+json"
# A node makes these for its first pod and volume, and keeps every pod's last lines for a day.
# It also keeps deleted volumes for `keelson undo`.
OF_NODES = re.compile(
    r"/nodes/n\d/(gone.*|resolvers|volumes(/\.deleted.*)?|network(/keelson-node-\w+|/last-address)?)$")


class AddOnCase(lab.Case):
    """Each test has to end with the store's keys and the folder's files that it began with."""

    name = "registry"

    def setUp(self):
        # The folder of images gets its own files with the first image.
        self.cluster.keelson("image", "pull", "busybox")
        lab.until(lambda: "Terminating" not in json.dumps(self.get("", "namespaces")),
                  "the end of earlier tests' namespaces")
        lab.until(lambda: self.get("kube-root-ca.crt", "configmaps"), "the root CA ConfigMap")
        lab.until(lambda: all(lab.ready(self.get(node, "nodes") or {}) for node in ("n1", "n2")),
                  "both nodes to be ready")
        # The response waits for the history, which creates its first file in the background.
        self.cluster.call("GET", "/apis/history.keelson.dev/v1/changes?limit=1")
        self.before = self.traces()

    def tearDown(self):
        self.assertIn("completely removed", self.addon("disable", "--purge", "--yes").stdout)
        lab.until(lambda: not self.difference(), lambda: f"no difference: {self.difference()}", 20)

    def difference(self):
        # The holds of earlier tests' pods on their images may go at any time.
        holds = {path for path in self.before if "/images/holds/" in path}
        temporary = {path for path in self.before if path.endswith(".new")}
        renamed = {path.removesuffix(".new") for path in temporary}
        # The first `keelson upgrade` creates this file, which belongs to the cluster.
        lock = {f"{self.cluster.folder}/run/replacement.lock"}
        return sorted((self.traces() ^ (self.before | renamed)) - holds - temporary - lock)

    def traces(self):
        keys = self.cluster.keelson("store", "get", "/", "--prefix", "--keys-only").stdout
        files = lab.run("find", self.cluster.folder, "-path", f"{self.cluster.folder}/store",
                        "-prune", "-o", "-print", check=False).stdout
        return set(keys.split() + [file for file in files.splitlines() if not OF_NODES.search(file)])

    def addon(self, verb, *flags, **options):
        return self.cluster.keelson("addon", verb, self.name, *flags, **options)

    def refusal(self, *arguments):
        done = self.addon(*arguments, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return done.stdout + done.stderr

    def exists(self, path):
        return self.cluster.ask("GET", path)[0] == 200

    def record(self):
        code, text = self.cluster.ask("GET", RECORD)
        return json.loads(json.loads(text)["data"]["record"]) if code == 200 else {}

    def interrupt(self, arguments, when):
        command = subprocess.Popen([lab.KEELSON, "addon", *arguments, self.name],
                                   env=self.cluster.environment, stdout=subprocess.DEVNULL)
        with command:
            lab.until(when, "the moment to interrupt")
            command.kill()


class Bundles(AddOnCase):
    @lab.slow(25)
    def test_an_update_prunes_and_an_interrupted_removal_is_finished(self):
        self.addon("enable", "--set", "size=64Mi")
        (pod,) = self.cluster.call("GET", f"{NAMESPACE}/pods")["items"]
        self.pretend_older_version({"old": {"keelson.dev/addon": "registry"}, "users": {}})
        self.assertIn("to update to version 1", self.addon("list").stdout)
        advice = "run 'keelson addon enable registry'"
        for command in ("upgrade", "plan"), ("upgrade", "apply"), ("status",):
            self.assertIn(advice, self.cluster.keelson(*command, check=False).stdout, command)
        self.addon("enable")
        self.assertNotIn(advice, self.cluster.keelson("status", check=False).stdout)
        self.assertRegex(self.addon("list").stdout, r"(?s)registry +1 +enabled +healthy.*64Mi")
        self.assertFalse(self.exists(f"{NAMESPACE}/configmaps/old"))
        self.assertTrue(self.exists(f"{NAMESPACE}/pods/{pod['metadata']['name']}"))

        self.interrupt(["disable"], when=lambda: self.record()["state"] != "enabled")
        self.assertIn("use --purge to delete it", self.addon("disable").stdout)
        self.assertTrue(self.exists(f"{NAMESPACE}/persistentvolumeclaims/registry"))
        self.assertIn("PVC keelson-registry/registry", self.refusal("disable", "--purge"))
        volume = self.cluster.call("GET", f"{NAMESPACE}/persistentvolumeclaims/registry")["spec"]["volumeName"]
        self.assertIn("still contains the ConfigMap users", self.addon("disable", "--purge", "--yes").stdout)
        self.assertEqual(lab.run("find", *map(str, Path(self.cluster.folder).glob("nodes/*/volumes")), "-name", volume).stdout, "")
        self.cluster.call("DELETE", f"{NAMESPACE}/configmaps/users")

    def pretend_older_version(self, labels_by_name):
        record = self.record() | {"version": 0}
        for name, labels in labels_by_name.items():
            metadata = {"name": name, "namespace": "keelson-registry", "labels": labels}
            made = self.cluster.call("POST", f"{NAMESPACE}/configmaps", {"metadata": metadata})
            record["objects"].append(made)
        self.cluster.call("PATCH", RECORD, {"data": {"record": json.dumps(record)}}, MERGE)

    def test_a_refusal_changes_nothing(self):
        self.assertIn("such as 20Gi", self.refusal("enable", "--set=size=big"))
        self.assertIn("available settings: size", self.refusal("enable", "--set=colour=red"))
        self.assertIn("expected one add-on name", self.refusal("enable", "another"))
        self.cluster.call("POST", "/api/v1/namespaces", {"metadata": {"name": "keelson-registry"}})
        self.cluster.call("POST", f"{NAMESPACE}/secrets", {"metadata": {"name": "registry"}})
        self.assertIn("Secret keelson-registry/registry", self.refusal("enable"))
        self.assertEqual(self.record(), {})
        self.assertFalse(Path(self.cluster.folder, "addons/registry").exists())
        self.addon("disable", "--purge")
        self.assertTrue(self.exists(f"{NAMESPACE}/secrets/registry"))
        self.cluster.call("DELETE", NAMESPACE)


@lab.slow(20)
class Setbacks(AddOnCase):
    def test_data_outlives_disabling(self):
        self.addon("enable")
        image = Repository(self.cluster, "app").push(b"layer")
        self.addon("disable")
        self.addon("enable")
        Repository(self.cluster, "app").verify(image)

    def test_enabling_says_what_holds_it_up(self):
        self.kubectl("cordon", "n1")
        self.addCleanup(self.kubectl, "uncordon", "n1")
        self.assertIn("unschedulable", self.refusal("enable", "--timeout=2s"))
        self.assertIn("unhealthy", self.refusal("list"))

    def test_an_interrupted_enabling_is_removed(self):
        self.interrupt(["enable"], when=self.record)
        self.assertIn("did not finish", self.refusal("list"))

    def test_an_image_that_was_half_packed_is_removed(self):
        self.interrupt(["enable"], when=lambda: os.listdir(f"{self.cluster.folder}/images/work"))


class Processes(AddOnCase):
    name = "monitoring"

    def test_a_process_is_kept_running_and_a_users_definition_is_left_alone(self):
        definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        name = "podmonitors.monitoring.coreos.com"
        version = {"name": "v1", "served": True, "storage": True,
                   "schema": {"openAPIV3Schema": {"type": "object"}}}
        spec = {"group": "monitoring.coreos.com", "scope": "Namespaced", "versions": [version],
                "names": {"kind": "PodMonitor", "plural": "podmonitors"}}
        made = self.cluster.call("POST", definitions, {"metadata": {"name": name}, "spec": spec})
        self.assertIn(f"{name} already exists and is not managed", self.addon("enable").stdout)

        first = self.cluster.pid("addon-monitoring")
        os.kill(first, signal.SIGKILL)
        lab.until(lambda: self.cluster.pid("addon-monitoring") != first, "a new process")
        self.addon("enable", "--set=retention=25h")
        process = Path(f"/proc/{self.cluster.pid('addon-monitoring')}")
        self.assertIn("25h", (process / "cmdline").read_text())
        self.assertRegex(self.cluster.keelson("status").stdout, r"addon-monitoring .* MiB +running")

        self.addon("disable", "--purge")
        lab.until(lambda: not process.exists(), "the end of the process")
        self.assertEqual(self.cluster.call("GET", f"{definitions}/{name}")["spec"], made["spec"])
        self.cluster.call("DELETE", f"{definitions}/{name}")


@lab.slow(15)
class Upgrades(lab.Case):
    flags = ()

    def test_a_process_comes_up_with_the_cluster_and_follows_an_upgrade(self):
        self.cluster.keelson("addon", "enable", "monitoring")
        self.cluster.down()
        self.cluster.up()
        newer = Path(lab.SCRATCH, "newer-keelson")
        newer.write_bytes(Path(lab.KEELSON).read_bytes() + b"newer")
        newer.chmod(0o755)
        lab.run(str(newer), "upgrade", "apply", env=self.cluster.environment)
        self.assertEqual(Path(f"/proc/{self.cluster.pid('addon-monitoring')}/exe").resolve(), newer)
        lab.until(lambda: self.cluster.keelson("addon", check=False).returncode == 0, "its health")
