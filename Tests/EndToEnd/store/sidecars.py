"""Tests the manual's page `sidecars`: `store up`, reconcilers beside it, `store get` and `store diff`.

    Tests/EndToEnd/run store/sidecars

The commands run as users without privileges and use default ports, so the tests need root and their own
network namespace.
"""

import base64
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
import urllib.request

from members import KEELSON, ROOT, until

DEPLOYMENT = {
    "apiVersion": "apps/v1", "kind": "Deployment",
    "metadata": {"name": "web", "namespace": "default", "uid": "web-1"},
    "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}},
             "template": {"metadata": {"labels": {"app": "web"}},
                          "spec": {"containers": [{"name": "main", "image": "nginx"}]}}}}
WEB = "/registry/deployments/default/web"


def setUpModule():
    global SCRATCH
    SCRATCH = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    SCRATCH.chmod(0o755)
    # Other users may not be allowed to enter the build directory.
    shutil.copy(KEELSON, SCRATCH / "keelson")


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


class User:
    """A user with an empty home directory."""

    def __init__(self, case, uid=65534):
        self.case = case
        self.home = pathlib.Path(tempfile.mkdtemp(dir=SCRATCH))
        self.home.chmod(0o755)
        os.chown(self.home, uid, uid)
        self.state = self.home / ".keelson"
        self.options = {"user": uid, "group": uid, "extra_groups": [], "cwd": self.home,
                        "env": {"HOME": str(self.home), "PATH": f"{SCRATCH}:{os.environ['PATH']}"}}
        case.addCleanup(self.keelson, "down", check=False)

    def run(self, *command, check=True, text=True, **options):
        done = subprocess.run(command, capture_output=True, text=text, timeout=120, check=False,
                              **self.options, **options)
        assert not check or done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
        return done

    def keelson(self, *words, **options):
        return self.run("keelson", *words, **options)

    def store(self, *words, **options):
        return self.keelson("store", *words, **options)

    def put(self, key, value):
        self.store("put", "--raw", key, value if isinstance(value, str) else json.dumps(value))

    def get(self, key):
        return self.store("get", key, "--print-value-only").stdout.removesuffix("\n")

    def entries(self, prefix):
        kvs = json.loads(self.store("get", prefix, "--prefix", "-w", "json").stdout).get("kvs", [])
        return {base64.b64decode(kv["key"]).decode(): base64.b64decode(kv.get("value", "")) for kv in kvs}

    def start(self, *words):
        """Starts a process in the background. Its `log()` returns its output so far."""
        with tempfile.NamedTemporaryFile(dir=SCRATCH, delete=False) as file:
            process = self.case.enterContext(
                subprocess.Popen(["keelson", *words], stdout=file, stderr=file, **self.options))
        self.case.addCleanup(process.kill)
        process.log = pathlib.Path(file.name).read_text
        return process

    def on_terminal(self, *words):
        primary, secondary = pty.openpty()
        with subprocess.Popen(["keelson", *words], stdout=secondary, **self.options), open(primary, "rb", 0) as file:
            os.close(secondary)
            output = b""
            try:
                while chunk := file.read(4096):
                    output += chunk
            except OSError:  # A terminal reports EIO instead of the end of the file.
                pass
        return output.replace(b"\r\n", b"\n")

    def processes(self):
        pids = {file.stem: int(file.read_text().split()[0]) for file in self.state.glob("run/*.pid")}
        return {name: pid for name, pid in pids.items() if is_running(pid)}

    def supervisor(self):
        return int((self.state / "run/supervise.lock").read_text().split()[0])


def rows(text):
    return [re.split(r"  +", line) for line in text.splitlines()]


class StoreUp(unittest.TestCase):
    def test_three_members_keep_their_data_across_restarts(self):
        user = User(self)
        output = user.store("up").stdout
        members = user.processes()
        self.assertEqual(sorted(members), ["s1", "s2", "s3"])
        self.assertEqual(user.entries(""), {})
        self.assertEqual(user.store("put", "greeting", "hello").stderr, "")
        self.assertEqual(user.run("sh", "-c", output[output.index("ETCDCTL_API"):]).stdout, "greeting\nhello\n")
        user.store("up")
        self.assertEqual(user.processes(), members)

        os.kill(members["s2"], signal.SIGKILL)
        until(lambda: user.processes().get("s2", members["s2"]) != members["s2"], "s2 to be restarted")
        until(lambda: user.keelson("status", check=False).returncode == 0, "a healthy status")

        # A reboot kills everything and leaves the pid files.
        pids = [user.supervisor(), *user.processes().values()]
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        until(lambda: not any(map(is_running, pids)), "the processes to exit")
        self.assertEqual(user.keelson("status", check=False).returncode, 1)
        user.store("up")
        self.assertEqual(user.get("greeting"), "hello")

        pids = [user.supervisor(), *user.processes().values()]
        user.store("down")
        self.assertFalse(any(map(is_running, pids)))
        with socket.create_server(("127.0.0.1", 22379)):
            self.assertIn("port 22379", user.store("up", check=False).stderr)
        user.store("up")
        self.assertEqual(user.get("greeting"), "hello")
        user.store("down", "--purge")
        self.assertFalse(user.state.exists())

    def test_users_of_one_host_have_separate_stores(self):
        first, second = User(self), User(self, uid=65533)
        first.store("up", "--members=1")
        first.put("secret", "first")
        read = "get", "secret", "--command-timeout=300ms"
        self.assertEqual(second.store(*read, check=False).returncode, 1)
        self.assertIn("Permission denied", second.run("ls", first.state, check=False).stderr)

        second.store("up", "--members=1")
        self.assertEqual(second.get("secret"), "")
        other = "--endpoints=https://127.0.0.1:12379", "--insecure-skip-tls-verify"
        self.assertEqual(second.store(*read, *other, check=False).returncode, 1)
        self.assertEqual(first.store(*read, *other).stdout, "secret\nfirst\n")

    def test_a_store_becomes_a_cluster_and_runs_alone_again(self):
        user = User(self)
        user.store("up", "--members=1")
        user.put("kept", "1")
        user.keelson("up")
        cluster = user.processes()
        self.assertLessEqual({"s1", "n1", "scheduler-1", "controller-manager-2"}, set(cluster))
        self.assertEqual(user.get("kept"), "1")
        self.assertIn("already running", user.store("up").stdout)
        self.assertIn("keelson down", user.store("down", check=False).stderr)
        self.assertEqual(user.processes(), cluster)

        user.keelson("down")
        user.store("up")
        self.assertEqual(list(user.processes()), ["s1"])
        self.assertIn("keelson down --purge", user.store("down", "--purge", check=False).stderr)
        # The sidecar takes the metrics port that the cluster's first scheduler had.
        sidecar = user.start("scheduler")
        until(lambda: "metrics=127.0.0.1:10259" in sidecar.log(), "the sidecar to listen")
        user.keelson("up")
        self.assertEqual(set(user.processes()), set(cluster))
        self.assertEqual(user.get("kept"), "1")

    def test_a_plain_server_is_found_but_never_replaces_a_stopped_store(self):
        user = User(self)
        user.start("store", "serve")
        until(lambda: user.store("get", "a", check=False).returncode == 0, "the server")
        self.assertIn("using the server at 127.0.0.1:2379", user.store("put", "a", "plain").stderr)

        user.store("up", "--members=1")
        self.assertEqual(user.get("a"), "")
        user.store("down")
        failed = user.store("put", "a", "lost", "--command-timeout=300ms", check=False)
        self.assertEqual(failed.returncode, 1)
        self.assertIn("--endpoints=127.0.0.1:2379", failed.stderr)
        self.assertEqual(user.run("etcdctl", "get", "a").stdout, "a\nplain\n")


class Sidecars(unittest.TestCase):
    def setUp(self):
        self.user = User(self)
        self.user.store("up", "--members=1")

    def test_the_manual_turns_a_deployment_into_running_pods(self):
        user = self.user
        page = pathlib.Path(ROOT, "Sources/Programs/Manual/Pages/store/sidecars.md").read_text()
        commands = re.findall(r"^keelson ((?:controller-manager|scheduler|agent).*?) &", page, re.MULTILINE)
        sidecars = [user.start(*command.split()) for command in commands]
        user.run("sh", "-ec", re.search(r"```sh\n(keelson store put /registry/.*?)```", page, re.DOTALL)[1])

        def running():
            return [row for row in rows(user.store("diff").stdout) if row[1:2] == ["pod"] and row[-1] == "none"]
        until(lambda: len(running()) == 2, "two running pods")
        self.assertEqual(len(user.entries("/registry/replicasets/")), 1)
        self.assertEqual([sidecar.poll() for sidecar in sidecars], [None] * len(commands))

    def test_a_default_pod_starts_and_status_reports_a_stopped_agent(self):
        user = self.user
        agent, *_ = (user.start(name) for name in ("agent", "scheduler", "controller-manager"))
        manifest = json.dumps(DEPLOYMENT).replace('"image": "nginx"', '"image": "none", "command": ["sleep", "600"]')
        user.keelson("apply", "-f", "-", input=manifest)
        until(lambda: user.store("diff").stdout.count(" Running ") == 2, "two running pods")
        self.assertRegex(user.keelson("status").stdout, rf"agent n1 +{agent.pid} .* running")
        agent.kill()
        agent.wait()
        status = user.keelson("status", check=False)
        self.assertEqual(status.returncode, 1)
        self.assertIn("the sidecar n1 is not running", status.stdout)

    def test_status_reports_a_scheduler_once_its_last_replica_has_exited(self):
        user = self.user
        replicas = []
        for count in 1, 2:
            replicas.append(user.start("scheduler"))
            until(lambda count=count: len(user.entries("/election/")) == count, "the candidate")
        for replica, expected in zip(reversed(replicas), (0, 1), strict=True):
            replica.terminate()
            replica.wait()
            status = user.keelson("status", check=False)
            self.assertEqual(status.returncode, expected, status.stdout)
        self.assertIn("the sidecar scheduler is not running", status.stdout)
        user.store("down")
        user.store("up")
        user.keelson("status")

    def test_without_root_a_pod_that_names_an_image_waits(self):
        user = self.user
        for name in "agent", "scheduler", "controller-manager":
            user.start(name)
        user.keelson("apply", "-f", "-", input=json.dumps(DEPLOYMENT).replace('"nginx"', '"nginx", "command": ["true"]'))
        until(lambda: "only root can run containers" in user.keelson("get", "pods", "-o", "json").stdout, "the reason")

    def test_status_reports_sidecars_that_hang(self):
        user = self.user
        sidecars = [user.start(name) for name in ("apiserver", "agent", "scheduler")]
        until(lambda: user.entries("/nodes/n1/heartbeat") and user.entries("/election/"), "the sidecars")
        user.keelson("status")
        for sidecar in sidecars:
            sidecar.send_signal(signal.SIGSTOP)
            self.addCleanup(sidecar.send_signal, signal.SIGCONT)
        for name in "apiserver-1", "n1", "scheduler":
            finding = f"the sidecar {name} is not responding"
            until(lambda finding=finding: finding in user.keelson("status", check=False).stdout, finding)

    def test_the_state_of_a_scheduler_is_unknown_without_the_store(self):
        user = self.user
        user.start("scheduler")
        until(lambda: user.entries("/election/"), "the scheduler")
        for name, pid in user.processes().items():
            if re.fullmatch(r"s\d", name):
                os.kill(pid, signal.SIGSTOP)
                self.addCleanup(os.kill, pid, signal.SIGCONT)
        self.assertRegex(user.keelson("status", check=False).stdout, r"(?m)^ *scheduler .*unknown")

    def test_a_damaged_record_of_the_sidecars_is_reported(self):
        user = self.user
        agent = user.start("agent")
        until(lambda: user.entries("/nodes/n1/heartbeat"), "the agent")
        record = user.state / "run/sidecars.json"
        record.write_bytes(record.read_bytes()[:20])
        for command in ["status"], ["scheduler"]:
            done = user.keelson(*command, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"cannot read {record}", done.stderr)
        user.store("down")
        self.assertEqual((agent.wait(60), record.exists()), (0, False))

    def test_a_sidecar_without_a_store_says_so(self):
        self.user.store("down", "--purge")
        for command in ["scheduler"], ["reconcile", "--desired=/d/", "--actual=/a/", "--", "cat"]:
            sidecar = self.user.start(*command)
            until(lambda sidecar=sidecar: "run 'keelson store up' first" in sidecar.log().lower(), "the advice")

    def test_copies_of_one_reconciler_elect_a_leader_and_others_act_too(self):
        user = self.user
        copies = [user.start("controller-manager", "--only", "deployment") for _ in range(2)]
        others = [user.start("controller-manager", "--only", "serviceaccount"), user.start("scheduler")]
        until(lambda: len(user.entries("/election/")) == 4, "four candidates")
        leader, = until(lambda: [copy for copy in copies if " starting reconciler " in copy.log()], "a leader")
        until(lambda: all(" starting reconciler " in other.log() for other in others), "the other reconcilers to act")
        addresses = {re.search(r"started .*metrics=(\S+)", each.log())[1] for each in copies + others}
        self.assertEqual(len(addresses), 4)
        for address in addresses:
            with urllib.request.urlopen(f"http://{address}/healthz") as response:
                self.assertEqual(response.read(), b"ok")
        self.assertEqual(sum("default metrics port is in use" in each.log() for each in copies + others), 2)
        taken = user.keelson("scheduler", "--metrics-address=127.0.0.1:10259", check=False)
        self.assertIn("--metrics-address: cannot listen on 127.0.0.1:10259", taken.stderr)

        standby, = [copy for copy in copies if copy is not leader]
        self.assertNotIn(" starting reconciler ", standby.log())
        leader.terminate()
        user.put("/registry/namespaces/default", {"metadata": {"name": "default"}})
        user.put("/registry/deployments/default/web", DEPLOYMENT)
        until(lambda: " starting reconciler " in standby.log() and user.entries("/registry/replicasets/"), "a ReplicaSet")

    def test_the_controller_manager_may_delete_but_not_write_what_nodes_report(self):
        pki = self.user.state / "pki/clients"

        def attempt(*words, **options):
            return self.user.store(*words, f"--cacert={pki}/../client-ca.crt", f"--cert={pki}/controller-manager-1.crt",
                                   f"--key={pki}/controller-manager-1.key", check=False, **options)
        for key in "/nodes/n1/actual/pods/x", "/nodes/n1/heartbeat":
            self.assertIn("permission denied", attempt("put", key, "{}").stderr)
            self.assertIn("permission denied", attempt("txn", input=f"\nput {key} x\n\n\n").stderr)
        self.user.put("/nodes/n1/actual/pods/x", "{}")
        self.assertEqual(attempt("del", "/nodes/n1/actual/pods/x").stdout, "1\n")
        for key in "/nodes/n1/desired/pods/x", "/nodes/n1/grants/registry/secrets/actual/heartbeat":
            self.assertEqual(attempt("put", key, "{}").stdout, "OK\n")

    def test_get_names_an_unreadable_object_until_it_is_deleted(self):
        self.user.put("/registry/deployments/default/web", DEPLOYMENT)
        self.user.put("/registry/deployments/default/j", "x")
        failed = self.user.keelson("get", "deploy", "-o", "name", check=False)
        self.assertEqual((failed.returncode, failed.stdout), (1, ""))
        self.assertIn("/registry/deployments/default/j (line 1, column 1", failed.stderr)
        self.user.keelson("delete", "deploy", "j")
        self.assertEqual(self.user.keelson("get", "deploy", "-o", "name").stdout, "deployment.apps/web\n")

    def findings(self):
        status = self.user.keelson("status", "-o", "json", check=False)
        findings = json.loads(status.stdout)["findings"]
        self.assertEqual(status.returncode, int(bool(findings)), findings)
        return [f"{finding['id']}: {finding['message']}; {finding['fix']}" for finding in findings]

    def await_finding(self, pattern):
        until(lambda: any(re.search(pattern, finding) for finding in self.findings()), f"the finding {pattern}")

    def start_deployment(self):
        """Returns a function that lists the UIDs of the pods."""
        for command in ["controller-manager"], ["scheduler"], ["agent", "--hollow", "1"]:
            self.user.start(*command)
        self.user.store("put", "--wait", WEB, json.dumps(DEPLOYMENT))
        return lambda: {json.loads(pod)["metadata"]["uid"] for pod in self.user.entries("/registry/pods/").values()}

    def test_a_put_under_registry_is_defaulted_and_validated(self):
        user, pods = self.user, self.start_deployment()
        first = pods()
        spec = DEPLOYMENT["spec"]
        user.store("put", "--wait", WEB, json.dumps({"spec": spec | {"replicas": 3}}))
        self.assertEqual((len(first), len(pods()), first < pods()), (2, 3, True))
        service = {"spec": {"ports": [{"port": 80}]}}
        user.store("put", "/registry/services/default/web", json.dumps(service))
        address = json.loads(user.get("/registry/services/default/web"))["spec"]["clusterIP"]
        before = user.entries("/registry/deployments/") | user.entries("/registry/services/")
        for key, value, message in [
            ("deployments/default/new", {"spec": spec | {"selector": {"matchLabels": {"a": "b"}}}}, "does not match"),
            ("deployments/default/web", {"spec": spec | {"replica": 1}}, "replica"),
            ("deployments/missing/web", {"spec": spec}, 'namespaces "missing" not found'),
            ("deployments/default/other", DEPLOYMENT, 'metadata.name must be "other"'),
            ("deployments/default/web", "kind: Deployment", "keelson apply"),
            ("services/default/web", DEPLOYMENT, "does not match the key"),
            ("services/default/new", {"spec": service["spec"] | {"clusterIP": address}}, "already allocated"),
            ("unknown", {}, "does not name a Kubernetes object"),
        ]:
            text = value if isinstance(value, str) else json.dumps(value)
            refused = user.store("put", f"/registry/{key}", text, check=False)
            self.assertEqual((bool(refused.returncode), refused.stdout), (True, ""), key)
            self.assertIn(message, refused.stderr)
        self.assertEqual(user.entries("/registry/deployments/") | user.entries("/registry/services/"), before)
        job = {"spec": {"template": {"spec": spec["template"]["spec"] | {"restartPolicy": "Never"}}}}
        for _ in range(2):
            user.store("put", "/registry/jobs/default/once", json.dumps(job))
        until(lambda: user.entries("/registry/pods/default/once-"), "the Job's pod")

    def test_a_damaged_object_keeps_its_pods_and_is_reported_until_it_is_repaired(self):
        user, pods = self.user, self.start_deployment()
        running, stored = pods(), user.get(WEB)
        manifest = json.dumps(DEPLOYMENT | {"metadata": {"name": "web"}})
        for damaged, cause, repair in [
            (DEPLOYMENT | {"metadata": {"name": "web", "namespace": "default"}}, "metadata.uid", ("apply", "-f", "-")),
            ("kind: Deployment", "invalid JSON", ("store", "put", WEB, stored)),
        ]:
            user.put(WEB, damaged)
            self.await_finding(f"{WEB} is ignored: {cause}")
            why = user.keelson("why", "deploy/web", check=False)
            self.assertRegex(why.stdout + why.stderr, f"is ignored because .*metadata.uid|cannot read .*{WEB}")
            user.keelson("why", "pod/" + min(user.entries("/registry/pods/")).rsplit("/", 1)[1])
            user.keelson(*repair, input=manifest)
            until(lambda: not self.findings(), "a healthy status")
            self.assertEqual(pods(), running)
        ((key, value),) = user.entries("/registry/replicasets/").items()
        user.put(key, json.loads(value) | {"spec": {}})
        until(lambda: f"{key} is ignored" in user.keelson("why", "deploy/web").stdout, "the damaged ReplicaSet")

    def test_the_key_supplies_the_kind_of_a_custom_resource(self):
        user, key = self.user, "/registry/example.com/widgets/default/w"
        user.start("controller-manager")
        schema = {"type": "object", "properties": {"size": {"type": "integer"}}}
        user.store("put", "--wait", "/registry/customresourcedefinitions/widgets.example.com", json.dumps({"spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}}))
        for size in 1, 2:
            user.store("put", key, json.dumps({"size": size}))
        self.assertIn("integer", user.store("put", key, '{"size": "large"}', check=False).stderr)
        self.assertEqual([json.loads(user.get(key))[name] for name in ("kind", "size")], ["Widget", 2])

    def test_a_service_with_the_address_of_another_is_reported_until_its_value_is_restored(self):
        user, service = self.user, json.dumps({"spec": {"ports": [{"port": 80}]}})
        user.start("controller-manager", "--only", "network")
        keys = [f"/registry/services/default/{name}" for name in "ab"]
        for key in keys:
            user.store("put", key, service)
        records = until(lambda: len(found := user.entries("/network/services/")) == 2 and found, "the records")
        older, holder = (json.loads(user.get(key)) for key in keys)
        user.put(keys[0], older | {"spec": holder["spec"]})
        self.await_finding(f"{keys[0]} is ignored: the cluster IP .* belongs to the Service default/b")
        self.assertIn("cannot be updated", user.store("put", "--wait", keys[0], service, check=False).stderr)
        user.store("put", keys[0], json.dumps(older))
        until(lambda: user.entries("/network/services/") == records and not self.findings(), "the repair")

    def test_status_reports_a_custom_reconciler_that_fails_or_is_dead(self):
        user = self.user
        user.start("controller-manager", "--only", "deployment")
        reconciler = user.start("reconcile", "--desired=/d/", "--actual=/a/", "--lease-duration=3s", "--",
                                "sh", "-c", "grep good || { echo no good >&2; exit 1; }")
        user.store("put", "--wait", "/d/k", "good")
        self.assertEqual(self.findings(), [])
        user.put("/d/k", "bad")
        self.await_finding('ReconcilerFailing: the reconciler of /a/ fails on 1 key .*"k": exit status 1: no good')
        until(lambda: re.search(r"^deployment +controller-manager-\d+ +/registry/", user.store("reconcilers").stdout,
                                re.MULTILINE), "the built-in reconciler")
        reconciler.kill()
        self.await_finding("ReconcilerDown: the reconciler of /a/ is not running")
        user.run("sh", "-c", re.search(r"run: (keelson store del .*)$", self.findings()[0])[1])
        self.assertEqual(self.findings(), [])

    def test_binary_records_are_decoded_only_for_people(self):
        user = self.user
        user.start("controller-manager", "--only", "network")
        watch = user.start("store", "watch", "/network/", "--prefix", "--rev=1", "--pretty")
        user.put("/registry/services/default/web", {
            "metadata": {"name": "web", "namespace": "default", "uid": "s"},
            "spec": {"type": "NodePort", "clusterIP": "10.96.0.7",
                     "ports": [{"name": "http", "port": 80, "nodePort": 30080}]}})
        key = "/network/services/default/web"
        stored = until(lambda: user.entries(key), "the record")[key]
        self.assertEqual(user.store("get", key, text=False).stdout, key.encode() + b"\n" + stored + b"\n")
        record = json.loads(user.on_terminal("store", "get", key, "--print-value-only"))
        self.assertEqual(record["clusterIPs"], ["10.96.0.7"])
        self.assertEqual(record["ports"], [{"name": "http", "protocol": "TCP", "port": 80, "nodePort": 30080}])
        until(lambda: '"10.96.0.7"' in watch.log(), "the watch to print the record")
        user.put("other", "\x1b[2J")
        self.assertEqual(user.on_terminal("store", "get", "other"), b'other\n"\\x1b[2J"\n')

    def test_diff_flags_the_reports_of_a_node_without_a_heartbeat(self):
        user = self.user
        lease = user.store("lease", "grant", "600").stdout.split()[1]
        user.store("put", "/nodes/n1/heartbeat", "", f"--lease={lease}")
        user.put("/nodes/n1/desired/pods/u", {"metadata": {"name": "web"}})
        user.put("/nodes/n1/actual/pods/u", {"status": {"phase": "Running"}})
        self.assertEqual(rows(user.store("diff", "n1").stdout)[1:], [["web", "u", "run", "Running", "none"]])
        watch = user.start("store", "diff", "--watch")
        until(lambda: len(rows(watch.log())) == 3, "the first rows")
        user.store("lease", "revoke", lease)
        until(lambda: len(rows(watch.log())) == 5, "the changed rows")
        self.assertEqual(rows(watch.log())[3:], [["n1", "node", "n1", "heartbeat", "-", "no heartbeat"],
                                                 ["n1", "pod", "web", "run", "Running", "stale report"]])
        self.assertIn("no heartbeat", user.store("diff", "n1").stdout)
        unknown = user.store("diff", "typo", check=False)
        self.assertEqual((unknown.returncode, unknown.stdout), (1, ""))
        self.assertIn('node "typo" not found', unknown.stderr)

    def test_diff_of_two_prefixes_reads_pages_and_follows_changes(self):
        user = self.user
        for start in range(0, 1200, 60):
            puts = "".join(f"put /{side}/{number:04} v\n" for number in range(start, start + 60) for side in "da")
            user.store("txn", input=f"\n{puts}\n\n")
        self.assertEqual(rows(user.store("diff", "/d/", "/a/").stdout)[1:],
                         [[f"{number:04}", "v", "v", "none"] for number in range(1200)])
        watch = user.start("store", "diff", "/d/", "/a/", "--watch")

        def expect(*row):
            until(lambda: rows(watch.log())[-1:] == [list(row)], f"the row {row}")
        expect("1199", "v", "v", "none")
        user.store("txn", input="\nput /d/0001 w\nput /a/0001 w\n\n\n")
        expect("0001", "w", "w", "none")
        self.assertEqual(len(rows(watch.log())), 1202)

        # The changes are compacted before the watch can resume.
        watch.send_signal(signal.SIGSTOP)
        user.store("down")
        user.store("up")
        user.store("del", "/a/0002")
        revision = json.loads(user.store("put", "other", "", "-w", "json").stdout)["header"]["revision"]
        user.store("compact", str(revision))
        watch.send_signal(signal.SIGCONT)
        expect("0002", "v", "-", "no actual value")
        user.store("del", "/d/0002")
        expect("0002", "-", "-", "removed")


if __name__ == "__main__":
    unittest.main()
