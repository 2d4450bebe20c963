"""Every `keelson demo` on a real cluster, side by side."""

import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import lab

# Each pattern is something that the demo can only have learned from the cluster.
FINDINGS = {
    "bin-packing": r"(?s)4 of 4 ready: 4 on n\d\n.*Insufficient cpu",
    "self-healing": r"(?s)web-\S+ replaced the deleted pod.*n\d restarted it",
    "scaling": r"(?s)6 of 6 ready: \d on n1, \d on n2.*2 of 2 ready",
    "discovery": r"(?s)(web-\S+ served [1-9]\d? requests.*){2}",
    "rollouts": r"(?s)ready: v1 v1 v1\n.*ready: v1 .*v2\n.*ready: v2 v2 v2\n",
    "configuration": r"(?s)PASSWORD=(\w+)\n.*wrote \"blue \1\".*blue became green",
    "storage": r"(?s)bound to pvc-.*writer wrote (\S+).*reader wrote \1",
    "batch": r"(?s)sum-0-\S+ on n\d wrote 31375.*500500",
    "undo": r"(?s)writer wrote (\S+).*kubernetes-admin deleted it.*reader wrote \1",
    "limits": r"(?s)nr_throttled \d\d.*OOMKilled",
}


class DemoCase(lab.Case):
    def demo(self, *arguments):
        return self.cluster.keelson("demo", *arguments, check=False)

    def remains(self):
        kinds = "namespaces,priorityclasses,persistentvolumes"
        lines = self.kubectl("get", kinds, "--no-headers").stdout.splitlines()
        return [line.split()[0] for line in lines if "demo-" in line]

    def tearDown(self):
        lab.until(lambda: not self.remains(), self.remains)


class Demos(DemoCase):
    def test_each_shows_its_feature_and_spares_other_pods(self):
        self.create(lab.pod("bystander"))
        before = self.wait("bystander")
        with ThreadPoolExecutor(4) as pool:
            runs = dict(zip(FINDINGS, pool.map(self.demo, FINDINGS)))
        for name, done in runs.items():
            with self.subTest(name):
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertRegex(done.stdout, FINDINGS[name])
        self.assertEqual(self.get("bystander")["status"], before["status"])

    def test_no_name_lists_them_and_a_wrong_one_is_refused(self):
        lines = self.demo().stdout.splitlines()
        self.assertEqual([line.split()[0] for line in lines[2:]], list(FINDINGS))
        done = self.demo("magic")
        self.assertEqual(done.returncode, 2)
        self.assertIn("choose one of bin-packing", done.stderr)

    def test_a_missing_busybox_is_told_with_its_package(self):
        environment = self.cluster.environment | {"PATH": os.devnull}
        done = lab.run(lab.KEELSON, "demo", "batch", env=environment, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("apt-get install busybox-static", done.stderr)

    def start(self, *arguments, until):
        """Starts a demo, and returns its process once it has printed that text."""
        process = self.enterContext(subprocess.Popen(
            [lab.KEELSON, "demo", *arguments], env=self.cluster.environment, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.assertTrue(any(until in line for line in process.stdout))
        return process

    def test_ctrl_c_cleans_up(self):
        process = self.start("self-healing", until="2 of 2 ready")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(lab.DEADLINE_SECONDS), 130)
        self.assertEqual(self.remains(), [])

    def test_a_disturbed_demo_fails_and_keep_leaves_its_namespace(self):
        process = self.start("rollouts", "--keep", until="ready: v1 v1 v1")
        listed = self.cluster.call("GET", "/api/v1/namespaces?labelSelector=keelson.dev/demo")
        namespace = listed["items"][0]["metadata"]["name"]
        self.cluster.call("DELETE", f"/api/v1/namespaces/{namespace}/pods")
        self.assertIn("Error: expected 3 ready pods, but", process.stdout.read())
        self.assertEqual(process.wait(), 1)
        self.assertEqual(self.get(namespace, "namespaces")["status"]["phase"], "Active")
        self.delete(namespace, "namespaces")


@lab.slow(15)
class WithoutContainers(DemoCase):
    flags = ("--runtime", "process")

    def test_each_runs_or_says_that_it_needs_containers(self):
        for name in FINDINGS:
            with self.subTest(name):
                done = self.demo(name)
                if name in ("discovery", "storage", "undo", "limits"):
                    self.assertIn("requires containers", done.stderr)
                else:
                    self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
