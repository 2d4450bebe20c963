"""AppArmor, crun and the parent cgroup of all pods, on a kernel with AppArmor and cgroup v2.

    python3 ../network/second_kernel.py --own-time --apparmor python3 confined_node.py [Class[.test] ...]
"""

import os
import sys
from pathlib import Path

import lab
import supervisors
from test_node_flags import runtime_class

CGROUPS = Path("/sys/fs/cgroup/keelson")
LABEL = "/proc/self/attr/current"
DEFAULT, UNCONFINED = "keelson-default (enforce)", "unconfined"
SCRIPT = (f"trap 'echo stopped; exit 7' TERM; cat {LABEL}; sleep 9999 & kill $! && echo signaled; "
          "mount -t tmpfs none /tmp && echo mounted; echo started; sleep 9999 & wait")
PROBE = {"exec": {"command": ["sh", "-c", f"readlink /proc/self/fd/0 >> /probe-input; cat {LABEL} > /probe"]},
         "timeoutSeconds": 200, "periodSeconds": 5}
MOUNTING = {"capabilities": {"add": ["SYS_ADMIN"]}}


def pod(name, context=None, main=None, **spec):
    return lab.pod(name, SCRIPT, main={"securityContext": context or {}, **(main or {})},
                   terminationGracePeriodSeconds=200, **spec)


def cluster():
    return lab.Cluster("--agent-flag=system-reserved=cpu=250m,memory=300Mi,pid=1000",
                       "--agent-flag=kube-reserved=memory=100Mi,pid=500")


class Node(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        lab.need("crun", "crun")
        lab.run("apparmor_parser", "--replace", "--skip-cache",
                input="profile mine flags=(attach_disconnected) { file, capability, signal, ptrace, }")
        nested = Path(lab.SCRATCH, "volume/nested")
        nested.mkdir(parents=True)
        lab.run("mount", "-t", "tmpfs", "none", str(nested))
        cls.addClassCleanup(lab.run, "umount", str(nested))
        restricted = {"allowPrivilegeEscalation": False, "seccompProfile": {"type": "RuntimeDefault"}}
        cls.create(
            runtime_class("crun"),
            pod("plain", restricted, {"readinessProbe": PROBE}, restartPolicy="Never"),
            pod("default", {"appArmorProfile": {"type": "RuntimeDefault"}, **MOUNTING}),
            pod("unconfined", {"appArmorProfile": {"type": "Unconfined"}}, {"readinessProbe": PROBE}),
            pod("privileged", {"privileged": True}),
            pod("local", {"appArmorProfile": {"type": "Localhost", "localhostProfile": "mine"}}),
            pod("missing", {"appArmorProfile": {"type": "Localhost", "localhostProfile": "missing"}},
                restartPolicy="Never"),
            pod("crun", restricted,
                {"readinessProbe": PROBE, "resources": {"limits": {"memory": "64Mi"}}, "volumeMounts": [
                    {"name": "v", "mountPath": "/v", "readOnly": True, "recursiveReadOnly": "Enabled"}]},
                volumes=[{"name": "v", "hostPath": {"path": str(nested.parent)}}],
                runtimeClassName="crun", restartPolicy="Never"),
            lab.pod("crun-error", main={"command": ["/no/such/program"]}, runtimeClassName="crun",
                    restartPolicy="Never"))

    def execute(self, name, script):
        self.wait(name)
        with supervisors.Session(self.pod_folder(name), "sh", "-c", f"exec 2>&1; {script}") as session:
            session.receive()
        return session.output.decode()

    def test_each_container_has_its_profile(self):
        for name, label in {"plain": DEFAULT, "default": DEFAULT, "crun": DEFAULT, "local": "mine (enforce)",
                            "unconfined": UNCONFINED, "privileged": UNCONFINED}.items():
            with self.subTest(name):
                self.assertEqual(self.wait_log(name, "started").splitlines()[:2], [label, "signaled"])

    def test_exec_and_probes_have_the_profile_of_their_container(self):
        for name, label in {"plain": DEFAULT, "crun": DEFAULT, "unconfined": UNCONFINED}.items():
            with self.subTest(name):
                script = f"cat {LABEL}; until grep . /probe; do :; done"
                self.assertEqual(self.execute(name, script).splitlines(), [label] * 2)
        # The input is a pipe only if the probe was started without the OCI runtime.
        self.assertIn("pipe:", self.execute("plain", "cat /probe-input"))

    def test_crun_gives_a_command_a_terminal(self):
        self.wait("crun")
        with supervisors.Session(self.pod_folder("crun"), "tty", size=(80, 24)) as session:
            self.assertEqual(session.receive(), 0)
        self.assertIn(b"/dev/pts/", session.output)

    def test_mounts_are_denied_unless_the_container_is_privileged(self):
        self.assertIn("Permission denied", self.wait_log("default", "started"))
        self.assertIn("mounted", self.wait_log("privileged", "started"))

    def test_failed_starts_report_the_cause(self):
        for name, text in {"missing": "apparmor", "crun-error": "/no/such/program"}.items():
            with self.subTest(name):
                ended = lab.status(self.wait(name, lab.phase("Failed")))["state"]["terminated"]
                self.assertEqual(ended["reason"], "StartError")
                self.assertIn(text, ended["message"])

    def test_crun_applies_limits_and_read_only_mounts(self):
        output = self.execute("crun", "cat /sys/fs/cgroup/memory.max; grep Seccomp: /proc/1/status; touch /v/nested/a")
        self.assertRegex(output, rf"^{64 << 20}\nSeccomp:\s2\n.*Read-only file system")
        [state] = Path(self.pod_folder("crun"), "run/main/runc").iterdir()
        self.assertIn(state.name, lab.run("crun", "--root", str(state.parent), "list").stdout)

    def test_reservations_limit_the_parent_cgroup(self):
        self.wait("plain")
        pids = min(int(Path("/proc/sys/kernel", name).read_text()) for name in ("pid_max", "threads-max"))
        memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")
        shares = (os.cpu_count() * 1000 - 250) * 1024 // 1000
        self.assertEqual(int((CGROUPS / "pids.max").read_text()), pids - 1500)
        self.assertEqual(int((CGROUPS / "cpu.weight").read_text()), 1 + (shares - 2) * 9999 // 262142)
        self.assertAlmostEqual(int((CGROUPS / "memory.max").read_text()), memory - (400 << 20), delta=1 << 20)
        [group] = CGROUPS.glob(f"pod-{self.get('plain')['metadata']['uid']}-*")
        self.assertAlmostEqual(int((group / "pids.max").read_text()), pids / 2, delta=1)

    def test_termination_reaches_containers_after_a_supervisor_restart(self):
        for name in "plain", "crun":
            with self.subTest(name):
                self.wait_log(name, "started")
                folder = self.pod_folder(name)
                supervisors.end(first := supervisors.pid(folder))
                lab.until(lambda folder=folder, first=first: supervisors.pid(folder) not in (None, first),
                          "a new pod supervisor")
                self.assertEqual(self.kubectl("exec", name, "--", "echo", "alive").stdout, "alive\n")
                self.patch(name, {"spec": {"activeDeadlineSeconds": 1}})
                self.wait_log(name, "stopped")


if __name__ == "__main__":
    sys.exit(lab.main([f"confined_node.{name}" for name in sys.argv[1:] or ["Node"]], make_cluster=cluster))
