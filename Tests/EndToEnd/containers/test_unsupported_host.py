"""On a host that cannot start containers, a pod's command runs on the host only if the user chose that."""

import contextlib
import json
import os
import shutil
import unittest

import lab


def after(script):
    return ["unshare", "--mount", "sh", "-ec", f'{script}; exec "$@"', "-"]


def hidden(*programs):
    return after("; ".join(f"mount --bind /dev/null {shutil.which(name)}" for name in programs))


class UnsupportedHost(unittest.TestCase):
    def start(self, prefix, *flags):
        self.enterContext(lab.another_host())
        self.cluster = lab.Cluster()
        self.marker = f"{self.cluster.folder}-marker"
        self.addCleanup(self.cluster.keelson, "down", *lab.PURGE)
        done = lab.run(*prefix, lab.KEELSON, "up", "--members=1", *flags, env=self.cluster.environment)
        pod = lab.pod("app", f"touch {self.marker} || true", restartPolicy="Never")
        self.cluster.keelson("apply", "-f", "-", input=json.dumps(pod))
        return done

    def wait_for(self, text):
        def description():
            return lab.run("kubectl", "describe", "pod/app", env=self.cluster.environment).stdout
        lab.until(lambda: text in description(), description)

    def check_pod_waits(self, prefix, fix, pod_message=None):
        done = self.start(prefix)
        self.assertNotIn("Cluster ready", done.stdout)
        self.assertIn(fix, done.stderr)
        self.wait_for(pod_message or fix)
        self.assertFalse(os.path.exists(self.marker))
        status = self.cluster.keelson("status", check=False)
        self.assertEqual(status.returncode, 1, status.stdout)
        self.assertRegex(status.stdout, f"ContainersUnavailable: .*{fix}")

    def test_without_runc_a_pod_waits_and_then_runs_in_a_container(self):
        self.check_pod_waits(hidden("runc", "crun"), "apt-get install runc")
        self.cluster.keelson("down")
        self.assertIn("Cluster ready", self.cluster.keelson("up").stdout)
        self.wait_for("Succeeded")
        self.assertFalse(os.path.exists(self.marker))

    def test_up_is_enough_after_runc_is_installed(self):
        with contextlib.ExitStack() as mounts:
            for path in map(shutil.which, ("runc", "crun")):
                lab.run("mount", "--bind", "/dev/null", path)
                mounts.callback(lab.run, "umount", path)
            self.check_pod_waits([], "apt-get install runc")
        output = self.cluster.keelson("up").stdout
        self.assertIn("Cluster ready", output)
        self.assertNotRegex(output, "ContainersUnavailable|Services and DNS are disabled")
        self.wait_for("Succeeded")
        self.assertFalse(os.path.exists(self.marker))

    def test_without_nft(self):
        self.check_pod_waits(hidden("nft"), "nftables")

    def test_without_cap_sys_admin(self):
        self.check_pod_waits(["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin"], "--privileged")
        again = self.cluster.keelson("up", check=False)
        self.assertEqual(again.returncode, 1)
        self.assertRegex(again.stderr, "(?s)without the capability CAP_SYS_ADMIN.*keelson down")

    def test_with_read_only_kernel_settings(self):
        self.check_pod_waits(after("mount --bind -o ro /proc/sys /proc/sys"), "mount /proc/sys read-write", "Read-only")

    def test_without_cgroups(self):
        self.check_pod_waits(after("umount --lazy /sys/fs/cgroup"), "mount -t cgroup2")

    def test_the_demo_runs_without_containers(self):
        self.assertIn("Timings:", self.start(hidden("runc", "crun", "nft"), "--demo").stdout)

    def test_the_user_can_choose_host_processes_and_the_cluster_keeps_that_choice(self):
        self.assertEqual(self.start(hidden("runc", "crun"), "--runtime=process").stderr, "")
        self.wait_for("Succeeded")
        self.assertTrue(os.path.exists(self.marker))
        self.assertRegex(self.cluster.keelson("up").stdout, "runtime +process")
        self.assertNotIn("ContainersUnavailable", self.cluster.keelson("status", check=False).stdout)
