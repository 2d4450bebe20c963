"""A running cluster gets another program, and its earlier one again, while clients go on.

With $OLD_KEELSON, the binary of the release $OLD_RELEASE, the cluster starts on that release:
the last one for `InPlace`, and an older one for `TooOld`.
"""

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
import uuid
from pathlib import Path

import lab
from test_renewal import Load

OLD = os.environ.get("OLD_KEELSON")
FIRST_RELEASE = os.environ.get("OLD_RELEASE") == "b4999a5"


class Case(unittest.TestCase):
    def start(self, program):
        self.cluster = lab.Cluster()
        self.program = f"{tempfile.mkdtemp(dir=lab.SCRATCH)}/keelson"
        self.install(program, padding=1)
        self.addCleanup(self.cluster.down, *lab.PURGE)
        self.keelson("up", *([] if FIRST_RELEASE else ["--runtime=process"]))
        self.cluster.port = json.loads(self.read("cluster.json"))["apiServers"][0]["port"]
        self.cluster.tls = self.cluster.tls_of("kubernetes-admin")
        self.command = [lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={self.cluster.folder}/kubeconfig"]

    def install(self, source, padding=2):
        """Replaces the program's file, as a package does."""
        with open(shutil.copy(source, self.program + ".new"), "ab") as file:
            # Bytes behind its end make another version of the same program.
            file.write(uuid.uuid4().bytes * padding)
        os.rename(file.name, self.program)

    def keelson(self, *words, **options):
        return lab.run(self.program, *words, env=self.cluster.environment, **options)

    def kubectl(self, *words):
        return lab.run(*self.command, *words).stdout

    def read(self, name):
        with open(f"{self.cluster.folder}/{name}") as file:
            return file.read()

    def programs(self):
        """Returns the paths of the programs that the processes run, those of the members apart."""
        found = {}
        for row in json.loads(self.read("run/processes.json"))["processes"]:
            kind = "members" if row["name"][1:].isdigit() and row["name"][0] == "s" else "others"
            found.setdefault(kind, set()).add(os.readlink(f"/proc/{self.cluster.pid(row['name'])}/exe"))
        return found


class TooOld(Case):
    def test_nothing_changes_until_the_cluster_is_stopped_and_started(self):
        def state():
            files = [self.read(name) for name in ("cluster.json", "run/processes.json")]
            return files, [self.cluster.pid(name) for name in ("s1", "n1")], os.path.exists(f"{self.cluster.folder}/previous")

        def assert_refused(subject, *commands):
            before = state()
            for command in commands:
                result = self.keelson(*command.split(), check=False)
                self.assertNotEqual(result.returncode, 0, command)
                self.assertRegex(result.stderr, f"{subject}.* has version .*'keelson down'", command)
                self.assertEqual(state(), before, command)

        relabeled = Path(tempfile.mkdtemp(dir=lab.SCRATCH), "keelson")
        if not OLD:
            relabeled.write_bytes(lab.with_version(b"0.0"))
            relabeled.chmod(0o755)
        self.start(OLD or relabeled)
        self.kubectl("create", "deployment", "web", "--image=none", "--", "sh", "-c", "echo $$$$; exec sleep 3600")
        first = int(lab.until(lambda: lab.run(*self.command, "logs", "deployment/web", check=False).stdout, "the pod's log"))
        self.install(lab.KEELSON)
        assert_refused("process s1", "upgrade plan", "upgrade apply", "upgrade apply --force", "up", "up --restart")

        # Pod supervisors outlive all other processes.
        rows = json.loads(self.read("run/processes.json"))["processes"]
        for pid in int(self.read("run/supervise.lock").split()[0]), *[self.cluster.pid(row["name"]) for row in rows]:
            os.kill(pid, signal.SIGKILL)
            lab.until(lambda pid=pid: not os.path.exists(f"/proc/{pid}/exe"), "the end of a process")
        assert_refused("pod supervisor", "up")

        self.keelson("down")
        self.assertFalse(os.path.exists(f"/proc/{first}/exe"))
        self.keelson("up")
        self.assertEqual(self.programs(), {"members": {self.program}, "others": {self.program}})
        lab.until(lambda: lab.run(*self.command, "logs", "deployment/web", check=False).stdout not in ("", f"{first}\n"), "a new process")


class InPlace(Case):
    def setUp(self):
        self.start(OLD or lab.KEELSON)

    def post(self, connection):
        """A POST is never repeated, so each one that a server drops is seen."""
        connection.request("POST", "/api/v1/namespaces/default/configmaps", json.dumps(
            {"metadata": {"name": f"c-{uuid.uuid4()}", "labels": {"of": "load"}}}), {"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read()
        self.assertEqual(answer.status, 201, text)
        # This is the pace of the load.
        time.sleep(0.01)

    def connection(self):
        return http.client.HTTPSConnection("127.0.0.1", self.cluster.port, context=self.cluster.tls, timeout=30)

    def test_version_shows_what_runs_and_keeps_its_one_line_of_output(self):
        running = self.keelson("version").stdout.split()[1]
        self.install(lab.KEELSON)
        said = self.keelson("version")
        self.assertRegex(said.stdout, r"\Akeelson \d+\.\d+\.\d+\n\Z")
        versions = dict(line.split()[:2] for line in said.stderr.splitlines() if line.startswith("  "))
        self.assertEqual({versions[name] for name in ("supervise", "s1", "apiserver-1", "n1")}, {running})
        self.assertNotIn("apiserver-1", self.keelson("version", "--client").stderr)
        self.assertEqual(self.keelson("version", "--short").stderr, "")
        foreign = tempfile.mkdtemp(dir=lab.SCRATCH)
        os.chown(foreign, 1000, 1000)
        self.assertIn("belongs to another user", self.keelson("version", "--dir", foreign).stderr)
        self.assertIn("does not exist", self.keelson("version", "--dir", f"{foreign}-typo").stderr)

    def test_no_request_fails_no_event_is_missed_and_no_pod_notices(self):
        self.kubectl("create", "deployment", "web", "--image=none", "--", "sh", "-c", "echo $$; exec sleep 3600")
        self.kubectl("rollout", "status", "deployment/web")
        pid = lab.until(lambda: self.kubectl("logs", "deployment/web"), "the pod's log")
        self.install(lab.KEELSON)
        self.assertRegex(self.keelson("upgrade", "plan").stdout, r"(?s)supervise.*s1.*apiserver-1.*n1 .*another program")
        watched = self.enterContext(tempfile.TemporaryFile("w+"))
        # Unlike `get --watch`, this resumes its watch by the last resourceVersion.
        watcher = subprocess.Popen([*self.command, "wait", "--for=jsonpath={.metadata.labels.last}=yes", "--timeout=120s",
                                    "deployment/web"], stdout=watched, stderr=watched)
        self.addCleanup(watcher.kill)
        kept = self.connection()
        bare = [lambda _: self.post(kept), lambda _: self.post(self.connection())]
        start = self.cluster.call("GET", "/api/v1/namespaces/default/configmaps")["metadata"]["resourceVersion"]
        with Load(lambda number: self.kubectl("create", "configmap", f"k{number}"), *bare) as load:
            load.pass_a_round()
            said = self.keelson("upgrade", "apply").stdout
            load.pass_a_round()
        self.assertEqual(load.failures, [])
        self.assertRegex(said, "backup +saved")
        self.assertRegex(said, "apiserver-1 +replaced without closing its sockets")
        self.assertEqual(self.programs(), {"members": {self.program}, "others": {self.program}})
        self.assertIn("All processes", self.keelson("upgrade", "apply").stdout)
        for name in "s1", "apiserver-1", "controller-manager-1", "scheduler-1":
            self.assertNotEqual(os.stat(f"/proc/{self.cluster.pid(name)}").st_uid, 0, name)
        events = self.kubectl("get", "--raw", "/api/v1/namespaces/default/configmaps?watch=1&timeoutSeconds=1"
                              f"&resourceVersion={start}&fieldSelector=metadata.name!=kube-root-ca.crt")
        self.assertEqual(events.count('"ADDED"'), sum(load.rounds))
        self.kubectl("label", "deployment/web", "last=yes")
        self.assertEqual(watcher.wait(), 0)
        print(f"{sum(load.rounds)} writes, ", end="", flush=True)

        self.keelson("upgrade", "rollback")
        previous = f"{self.cluster.folder}/previous/keelson"
        self.assertEqual(self.programs(), {"members": {previous}, "others": {previous}})
        for replicas in 2, 3:
            self.kubectl("scale", "deployment/web", f"--replicas={replicas}")
            self.kubectl("rollout", "status", "deployment/web")
            self.keelson("upgrade", "apply")
        self.assertIn(pid, self.kubectl("logs", "--selector=app=web"))
        self.assertEqual(self.kubectl("get", "pods", "-ojsonpath={..restartCount}"), "0 0 0")
        self.keelson("status")

    @lab.slow(15)
    def test_no_workload_is_rolled_because_of_how_its_quantities_were_stored(self):
        variable = {"name": "CPU", "valueFrom": {"resourceFieldRef": {"resource": "requests.cpu", "divisor": "1000m"}}}
        container = {"name": "c", "image": "none", "command": ["sleep", "3600"], "env": [variable],
                     "resources": {"requests": {"cpu": 0.01, "memory": "0.5Mi"}}}
        claim = {"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "0.5Gi"}}}}
        spec = {"containers": [container], "volumes": [{"name": "a", "emptyDir": {"sizeLimit": "1024Mi"}},
                                                       {"name": "b", "ephemeral": {"volumeClaimTemplate": claim}}]}
        kinds = ["Deployment", "StatefulSet", "DaemonSet"]
        manifests = json.dumps({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": kind.lower()}, "spec": {
                "selector": {"matchLabels": {"a": kind}}, "template": {"metadata": {"labels": {"a": kind}}, "spec": spec},
                **({"volumeClaimTemplates": [{"metadata": {"name": "c"}, **claim}]} if kind == "StatefulSet" else {})}}
            for kind in kinds]})

        def children():
            items = json.loads(self.kubectl("get", "replicasets,controllerrevisions,pods", "-ojson"))["items"]
            return sorted((each["kind"], each["metadata"]["name"], each["metadata"]["uid"]) for each in items)

        def has_settled():
            items = json.loads(self.kubectl("get", ",".join(kinds), "-ojson"))["items"]
            return all(each["status"].get("observedGeneration") == each["metadata"]["generation"] for each in items)

        lab.run(*self.command, "apply", "-f-", input=manifests)
        lab.until(lambda: len(children()) == 2 * len(kinds), children)
        before = children()
        self.install(lab.KEELSON)
        self.keelson("upgrade", "apply")
        for number, command in enumerate((["apply"], ["apply", "--server-side", "--force-conflicts"], ["replace"])):
            lab.run(*self.command, *command, "-f-", input=manifests)
            # A new generation shows when the reconcilers have seen the objects.
            for kind in kinds:
                self.kubectl("patch", kind, kind.lower(), "-p", json.dumps({"spec": {"minReadySeconds": number + 1}}))
            lab.until(has_settled, "the reconcilers")
            self.assertEqual(children(), before, command)

    @lab.slow(20)
    def test_no_write_times_out_while_members_are_replaced(self):
        def write(_):
            with contextlib.closing(self.connection()) as connection:
                for _ in range(20):
                    self.post(connection)

        self.install(lab.KEELSON)
        with Load(*[write] * 8) as load:
            load.pass_a_round()
            self.keelson("upgrade", "apply")
        self.assertEqual(load.failures, [])

    @lab.slow(15)
    def test_an_agent_of_the_earlier_version_is_served_by_the_new_control_plane(self):
        agent, = [row["arguments"] for row in json.loads(self.read("run/processes.json"))["processes"] if row["name"] == "n1"]
        self.install(lab.KEELSON)
        self.keelson("upgrade", "apply")
        with open(f"{self.cluster.folder}/run/supervise.lock") as lock:
            os.kill(int(lock.read().split()[0]), signal.SIGKILL)
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)
        lab.until(lambda: not os.path.exists(f"/proc/{self.cluster.pid('n1')}"), "the new agent's end")
        earlier = self.enterContext(subprocess.Popen([f"{self.cluster.folder}/previous/keelson", *agent[1:]], stderr=subprocess.DEVNULL))
        self.addCleanup(earlier.terminate)
        self.kubectl("create", "job", "once", "--image=none", "--", "echo", "hello")
        self.kubectl("wait", "--for=condition=Complete", "job/once")
        self.assertEqual(self.kubectl("logs", "job/once"), "hello\n")

    @lab.slow(25)
    def test_an_upgrade_waits_while_a_member_is_lost(self):
        # Binaries of equal size are compared byte by byte, which is too slow for every test.
        self.install(lab.KEELSON, padding=1)
        self.assertIn("nothing to roll back", self.keelson("upgrade", "rollback", check=False).stderr)
        member = self.cluster.pid("s3")
        os.kill(member, signal.SIGSTOP)
        self.addCleanup(os.kill, member, signal.SIGCONT)
        before = self.programs()
        self.assertIn("is not serving", self.keelson("upgrade", "apply", check=False).stderr)
        self.assertEqual(self.programs(), before)
