"""Nodes that run short, shut down, lose their power or fall silent."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import lab
import supervisors
from fickle_registry import Registry
from supervisors import read
from test_images import marked

MIB = 1 << 20
OBEDIENT = "trap exit TERM; echo set; sleep 3600 & wait"


def condition(found, kind):
    return next((each for each in found["status"].get("conditions", []) if each["type"] == kind), {})


class NodeCase(lab.Case):
    def wait_taints(self, *names, node="n1"):
        def taints():
            return {taint["key"].removeprefix("node.kubernetes.io/")
                    for taint in self.get(node, "nodes")["spec"].get("taints", [])}
        lab.until(lambda: taints() == set(names), lambda: f"the taints {names}, not {taints()}")

    def start(self, *pods):
        self.create(*pods)
        for pod in pods:
            self.wait_log(pod["metadata"]["name"], "set")

    def failure(self, name, reason):
        """Returns the message with which the pod has failed."""
        status = self.wait(name, lab.phase("Failed"))["status"]
        self.assertEqual(status["reason"], reason)
        return status["message"]

    def disruption(self, name):
        return condition(self.get(name), "DisruptionTarget").get("reason")


class OneNode(NodeCase):
    """The node and its images share a small disk. The thresholds are above the defaults, so that
    the lab's other cluster feels nothing."""

    flags = ("--agent-flag=eviction-hard=nodefs.available<20Mi,memory.available<120Mi,"
             "pid.available<2k", "--agent-flag=eviction-pressure-transition-period=0s")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.down()
        cls.node, cls.images = (Path(cls.cluster.folder, name) for name in ("nodes/n1", "images"))
        lease = (cls.node / "lease").read_text()
        lab.run("mount", "-t", "tmpfs", "-o", "size=96m", "tmpfs", str(cls.node))
        (cls.node / "lease").write_text(lease)
        for folder in cls.node / "images", cls.images:
            folder.mkdir(exist_ok=True)
        lab.run("mount", "--bind", str(cls.node / "images"), str(cls.images))
        cls.addClassCleanup(lab.run, "umount", "--lazy", str(cls.images), str(cls.node))
        cls.addClassCleanup(cls.cluster.down, "--grace-period=0s")
        cls.cluster.up()

    def setUp(self):
        self.wait_taints()
        self.diary = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)), "diary")

    def tearDown(self):
        self.delete("")
        lab.until(lambda: not list(self.node.glob("pods/*")), "the end of all pods")

    def diarist(self, name, script, **spec):
        """Returns a pod that sees `self.diary` as /host/diary."""
        return lab.pod(
            name, script, main={"volumeMounts": [{"name": "host", "mountPath": "/host"}]},
            volumes=[{"name": "host", "hostPath": {"path": str(self.diary.parent)}}], **spec)

    @lab.slow(25)
    def test_a_full_disk_costs_unused_images_and_then_the_pod_that_writes_most(self):
        self.start(lab.pod("modest", OBEDIENT),
                   lab.pod("glutton", f"head -c {16 * MIB} /dev/zero >/all; {OBEDIENT}"))
        with Registry() as registry:
            self.pull_long_ago(registry)
        self.leave_free(19 * MIB)
        lab.until(lambda: "to free disk space" in self.cluster.log("n1"), "the image's removal")
        self.wait_taints()
        self.assertIsNone(self.disruption("glutton"))

        self.leave_free(19 * MIB)
        message = self.failure("glutton", "Evicted")
        self.assertRegex(
            message, r"^The node was low on resource: ephemeral-storage\. Threshold quantity: 20Mi, "
            r"available: \d+.i\. Container main was using 16\d+Ki, request is 0, has larger ")
        self.assertEqual(self.disruption("glutton"), "TerminationByKubelet")
        lab.until(lambda: message in [event["message"] for event in self.events("glutton")],
                  "the event")
        self.wait_taints()
        self.assertIsNone(self.disruption("modest"))

    def pull_long_ago(self, registry):
        """Puts an image of 4 MiB on the node that nobody has used for years."""
        path = Path(self.cluster.folder, "registries.yaml")
        settings = json.loads(path.read_text())
        settings["mirrors"]["*"] = {"endpoint": [registry.url]}
        path.write_text(json.dumps(settings))
        registry.image("unused", marked(size=4 * MIB))
        self.cluster.keelson("image", "pull", "fickle.test/unused")
        for blob in self.images.glob("blobs/*"):
            os.utime(blob, (0, 0))

    def leave_free(self, size):
        ballast = self.enterContext(tempfile.TemporaryFile(dir=self.node))
        os.posix_fallocate(ballast.fileno(), 0, shutil.disk_usage(self.node).free - size)

    @contextlib.contextmanager
    def posing(self, path, pattern, replacement):
        """Shows the lab's processes another figure in a file of /proc. The host lacks nothing."""
        copy = self.diary.with_name("figures")
        copy.write_text(re.sub(pattern, replacement, read(path)))
        lab.run("mount", "--bind", str(copy), path)
        try:
            yield
        finally:
            lab.run("umount", "--lazy", path)

    def expect_evictions(self, *names, resource):
        for name in names:
            self.assertIn(f"low on resource: {resource}.", self.failure(name, "Evicted"))
        lines = [line for line in self.cluster.log("n1").splitlines() if "evicting" in line]
        for name, line in zip(names, lines[-len(names):], strict=True):
            self.assertIn(self.get(name)["metadata"]["uid"], line)

    def test_want_of_memory_evicts_those_above_their_requests_first(self):
        def user(name, megabytes, request):
            return lab.pod(name, f"head -c {megabytes * MIB} /dev/zero >/dev/shm/a; {OBEDIENT}",
                           main={"resources": {"requests": {"memory": request}}})
        self.start(user("within", 16, "100Mi"), user("above", 8, "4Mi"))
        with self.posing("/proc/meminfo", r"MemAvailable:.*", f"MemAvailable: {110 << 10} kB"):
            self.wait_taints("memory-pressure")
            self.create(lab.pod("late", nodeName="n1"))
            self.assertEqual(self.failure("late", "Evicted"),
                             "Pod was rejected: The node had condition: [MemoryPressure]. ")
            self.expect_evictions("above", "within", resource="memory")
        self.assertRegex(self.failure("above", "Evicted"),
                         r"available: 110Mi\. Container main was using \d+.i, request is 4Mi")

    @lab.slow(10)
    def test_want_of_process_ids_evicts_the_pod_with_most_first(self):
        self.start(*(lab.pod(f"with-{count}", "sleep 3600 & " * count + OBEDIENT)
                     for count in (0, 20, 10)))
        ids = min(int(read(f"/proc/sys/kernel/{name}")) for name in ("pid_max", "threads-max"))
        with self.posing("/proc/loadavg", r"/\d+", f"/{ids - 1500}"):
            self.wait_taints("pid-pressure")
            self.expect_evictions("with-20", "with-10", "with-0", resource="pids")

    def test_a_shutdown_ends_critical_pods_last_and_outlives_the_agent(self):
        def leaver(name, **spec):
            farewell = f"echo {name} >>/host/diary; until [ -e /host/go ]; do sleep 0.05; done; exit 3"
            return self.diarist(name, f"trap '{farewell}' TERM; echo set; sleep 3600 & wait",
                                terminationGracePeriodSeconds=600, **spec)
        self.start(leaver("critical", priorityClassName="system-node-critical"), leaver("plain"))
        command = [lab.KEELSON, "node", "shutdown", f"--dir={self.node}", "--grace-period=5m"]
        shutdown = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        self.addCleanup(self.cluster.keelson, "node", "resume", f"--dir={self.node}")
        lab.until(lambda: read(self.diary), "the first SIGTERM")
        self.wait_taints("not-ready")
        supervisors.end(self.cluster.pid("n1"))
        self.create(lab.pod("late", nodeName="n1"))
        self.failure("late", "NodeShutdown")
        self.assertEqual((read(self.diary), shutdown.poll()), ("plain\n", None))

        self.diary.with_name("go").touch()
        self.assertEqual(shutdown.wait(lab.DEADLINE_SECONDS), 0)
        self.assertEqual(read(self.diary), "plain\ncritical\n")
        for name in "plain", "critical":
            self.assertEqual(self.failure(name, "Terminated"),
                             "Pod was terminated in response to imminent node shutdown.")
            self.assertEqual(self.disruption(name), "TerminationByKubelet")
            self.assertEqual(lab.status(self.get(name))["state"]["terminated"]["exitCode"], 3)

        # The agent finds an announcement of another boot, as it would after the reboot.
        path = self.node / "shutdown"
        path.write_text(json.dumps(json.loads(path.read_text()) | {"boot": "earlier"}))
        self.wait_taints()

    @lab.slow(10)
    def test_pods_are_back_after_a_loss_of_power_before_the_store_is(self):
        token = "/var/run/secrets/kubernetes.io/serviceaccount/token"
        script = f"echo up >>/host/diary; until [ -s {token} ]; do sleep 0.05; done; {OBEDIENT}"
        self.start(self.diarist("lasting", script), lab.pod("once", OBEDIENT, restartPolicy="Never"))
        command = read(f"/proc/{self.cluster.pid('n1')}/cmdline").split("\0")[:-1]
        self.cut_power()
        with subprocess.Popen([*command, "--node-lease-duration=2s"],
                              stderr=subprocess.DEVNULL) as agent:
            try:
                lab.until(lambda: read(self.diary) == "up\nup\n", "the pod's second start")
            finally:
                agent.terminate()
        self.cluster.up()
        self.wait("lasting", lambda pod: lab.ready(pod) and lab.status(pod)["restartCount"] == 1)
        self.wait_log("lasting", "set")
        self.wait("once", lab.phase("Failed"))

    def cut_power(self):
        """Kills the cluster's processes and its pods', and takes the pods' mounts away."""
        run, pods = Path(self.cluster.folder, "run"), list(self.node.glob("pods/*"))
        for path in run / "supervise.lock", *run.glob("*.pid"):
            supervisors.end(int(path.read_text().split()[0]))
        for pod in pods:
            supervisors.end(supervisors.pid(str(pod)))
            supervisors.end(supervisors.record(pod)["running"]["pid"])
        for line in reversed(read("/proc/self/mountinfo").splitlines()):
            if (mount := line.split()[4]).startswith(f"{self.node}/pods/"):
                lab.run("umount", "--lazy", mount)


class SilentNode(NodeCase):
    flags = ("--nodes", "2")

    @lab.slow(15)
    def test_its_pods_are_replaced_and_stateful_ones_only_when_it_is_out_of_service(self):
        impatience = [{"key": "node.kubernetes.io/unreachable", "operator": "Exists",
                       "effect": "NoExecute", "tolerationSeconds": 0}]
        bare = lab.pod("bare", OBEDIENT, tolerations=impatience)
        lab.until(lambda: self.get("n1", "nodes"), "the Node n1")
        self.patch("n1", {"spec": {"unschedulable": True}}, "nodes")
        self.wait_taints("unschedulable")
        self.create(bare, *({
            "apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": {"app": name}},
                     "template": {"metadata": {"labels": {"app": name}}, "spec": bare["spec"]}},
        } for kind, name in (("Deployment", "web"), ("StatefulSet", "db"))))
        self.wait_ready(bare="n2", db="n2", web="n2")
        self.patch("n1", {"spec": {"unschedulable": False}}, "nodes")

        with self.frozen("n2"):
            self.wait_taints("unreachable", node="n2")
            self.wait_ready(web="n1")
            for name in "bare", "db-0":
                pod = self.wait(name, lambda pod: "deletionTimestamp" in pod["metadata"])
                self.assertEqual((pod["spec"]["nodeName"], pod["status"]["phase"]), ("n2", "Running"))
                self.assertEqual(self.disruption(name), "DeletionByTaintManager")
            self.kubectl("taint", "node", "n2", "node.kubernetes.io/out-of-service=:NoExecute")
            self.wait_ready(db="n1", web="n1")
            self.wait_gone("bare")
        lab.until(lambda: not os.listdir(f"{self.cluster.folder}/nodes/n2/pods"), "n2 to clean up")
        self.assertEqual(len(self.get("")["items"]), 2)

    def wait_ready(self, **nodes):
        """Waits until exactly these workloads have ready pods, and on these nodes."""
        def found():
            return {(pod["metadata"]["name"].split("-")[0], pod["spec"]["nodeName"])
                    for pod in self.get("")["items"] if lab.ready(pod)}
        lab.until(lambda: found() == set(nodes.items()), lambda: f"{nodes}, not {found()}")

    @contextlib.contextmanager
    def frozen(self, node):
        """Stops the node's agent. Only a whole run takes the time to let its lease lapse."""
        agent = self.cluster.pid(node)
        os.kill(agent, signal.SIGSTOP)
        try:
            if not lab.WHOLE:
                lease = read(f"{self.cluster.folder}/nodes/{node}/lease")
                self.cluster.keelson("store", "lease", "revoke", lease)
            yield
        finally:
            os.kill(agent, signal.SIGCONT)
