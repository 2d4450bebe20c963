"""Container logs have the kubelet's paths, and log collectors that mount /var/log can read them."""

import hashlib
import json
import os
import re
import shutil
import signal
import tempfile
from pathlib import Path

import lab
import supervisors
import supplies
from test_confinement import archive

PODS, LINKS = Path("/var/log/pods"), Path("/var/log/containers")
HOST_LOGS = {"volumes": [{"name": "logs", "hostPath": {"path": "/var/log"}}],
             "main": {"volumeMounts": [{"name": "logs", "mountPath": "/var/log", "readOnly": True}]}}
# Counts the runs of a container in $run. The pod needs the volume of STATE.
COUNT_RUNS = "run=$(ls /state | wc -l); touch /state/$run; "
STATE = {"volumes": [{"name": "state"}], "main": {"volumeMounts": [{"name": "state", "mountPath": "/state"}]}}
RSYSLOG = """
global(workDirectory="/tmp")
module(load="imfile")
template(name="line" type="string" string="%msg%\\n")
input(type="imfile" file="/var/log/pods/*_writer_*/*/*.log" tag="pods")
action(type="omfile" file="/tmp/shipped" template="line")
"""


def directory(pod, root=PODS):
    return root / "{namespace}_{name}_{uid}".format(**pod["metadata"])


def links(pod):
    return sorted(LINKS.glob("{name}_{namespace}_*".format(**pod["metadata"])))


def rsyslog_files():
    """Returns the files of an image with Debian's rsyslog."""
    root = Path(supplies.rsyslog())
    libraries = next(root.glob("usr/lib/*-linux-*"))
    programs = [root / "usr/sbin/rsyslogd", libraries / "rsyslog/imfile.so", libraries / "rsyslog/lmnet.so"]
    listed = lab.run("ldd", *map(str, programs), env=os.environ | {"LD_LIBRARY_PATH": str(libraries)}).stdout
    paths = {*map(str, programs), *re.findall(r"(/\S+) \(0x", listed)}
    return {path.removeprefix(str(root)).lstrip("/"): Path(path).read_bytes() for path in paths}


class Paths(lab.Case):
    def test_a_pod_that_mounts_var_log_reads_the_last_two_runs_until_the_pod_is_deleted(self):
        self.create(lab.pod("web", COUNT_RUNS + "echo run $run; [ $run = 2 ] && exec sleep 3600", **STATE))
        pod = self.wait("web", lambda pod: lab.ready(pod) and lab.status(pod)["restartCount"] == 2)
        container = lab.status(pod)["containerID"].partition("://")[2]
        link = LINKS / f"web_{self.namespace}_main-{container}.log"
        self.assertEqual(link.readlink(), directory(pod) / "main/2.log")
        self.assertEqual(sorted(os.listdir(directory(pod) / "main")), ["1.log", "2.log"])
        self.assertEqual(len(links(pod)), 2)
        self.create(lab.pod("reader", f"cat {link}", restartPolicy="Never", nodeName=pod["spec"]["nodeName"],
                            **HOST_LOGS))
        self.assertRegex(self.wait_log("reader", "\n"), r"\A\d{4}-\d\d-\d\dT[\d:.]+Z stdout F run 2\n\Z")
        self.assertEqual((self.logs("web"), self.logs("web", previous="true")), ("run 2\n", "run 1\n"))
        self.delete("web")
        lab.until(lambda: not directory(pod).exists(), "the removal of the logs")
        self.assertEqual(links(pod), [])
        self.assertIn("run 2", self.cluster.keelson("gone", "web", "-n", self.namespace).stdout)

    def test_the_longest_pod_name_is_truncated(self):
        name = ".".join(["n" * 63] * 4)[:253]
        uid = self.create(lab.pod(name, "echo hello; exec sleep 3600"))["metadata"]["uid"]
        self.wait_log(name, "hello")
        [log] = PODS.glob(f"*_{uid}/main/0.log")
        self.assertIn(log, [link.readlink() for link in LINKS.iterdir()])

    def test_a_deleted_log_is_recreated_and_a_link_in_its_place_is_not_followed(self):
        pod = self.create(lab.pod("chatty", "while echo line; do sleep 0.1; done"))
        self.wait_log("chatty", "line")
        [link] = links(pod)
        link.unlink()
        shutil.rmtree(directory(pod), ignore_errors=True)
        lab.until(link.exists, "the new log")
        self.wait_log("chatty", "line")

        pod = self.create(lab.pod("ended", "echo line", restartPolicy="Never"))
        self.wait("ended", lab.phase("Succeeded"))
        (directory(pod) / "main/0.log").unlink()
        (directory(pod) / "main/0.log").symlink_to(link.readlink())
        self.assertEqual(self.ask_log("ended", {})[0], 500)

    @lab.slow(15)
    def test_logs_count_as_ephemeral_storage(self):
        self.create(lab.pod("loud", "yes $(seq 99) | head -c 2000000; exec sleep 3600",
                            main={"resources": {"limits": {"ephemeral-storage": "1Mi"}}}))
        self.assertEqual(self.wait("loud", lab.phase("Failed"))["status"]["reason"], "Evicted")

    def test_the_kubelet_directories_can_be_mounted(self):
        names = ["pods", "plugins", "plugins_registry", "device-plugins", "pod-resources"]
        self.create(lab.pod(
            "daemon", "true", restartPolicy="Never",
            volumes=[{"name": f"v{index}", "hostPath": {"path": f"/var/lib/kubelet/{name}", "type": "Directory"}}
                     for index, name in enumerate(names)],
            main={"volumeMounts": [{"name": f"v{index}", "mountPath": f"/{name}"}
                                   for index, name in enumerate(names)]}))
        self.wait("daemon", lab.phase("Succeeded"))

    def test_invalid_flags_are_rejected_before_the_cluster_starts(self):
        for flag in "pod-logs-dir=logs", "container-log-max-size=10MB", "container-log-max-files=1":
            done = lab.run(lab.KEELSON, "up", "--dir", f"{lab.SCRATCH}/unused", f"--agent-flag={flag}", check=False)
            self.assertIn(f"--{flag.partition('=')[0]}: ", done.stderr)


@lab.slow(25)
class Rotation(lab.Case):
    flags = ("--agent-flag=container-log-max-size=4Ki", "--agent-flag=container-log-max-files=3")

    def load_rsyslog(self):
        busybox = Path(shutil.which("busybox")).read_bytes()
        layer = archive({"bin/sh": busybox, "bin/cat": busybox, "tmp/conf": RSYSLOG.encode(), **rsyslog_files()})
        config = {"os": "linux", "architecture": self.get("n1", "nodes")["status"]["nodeInfo"]["architecture"],
                  "rootfs": {"diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
        manifest = [{"Config": "config", "RepoTags": ["rsyslog:latest"], "Layers": ["layer"]}]
        path = Path(lab.SCRATCH, "rsyslog.tar")
        path.write_bytes(archive({"layer": layer, "config": json.dumps(config).encode(),
                                  "manifest.json": json.dumps(manifest).encode()}))
        self.cluster.keelson("image", "load", str(path))

    def test_rsyslog_gets_every_line_across_rotations_and_restarts(self):
        self.load_rsyslog()
        self.create(lab.pod("shipper", "exec /usr/sbin/rsyslogd -n -f /tmp/conf -i /tmp/pid",
                            "rsyslog", **HOST_LOGS))
        self.wait("shipper")
        script = COUNT_RUNS + "for n in $(seq 0 49); do seq 100 | sed s/^/$run-$n-/; sleep 0.1; done; [ $run = 1 ]"
        pod = self.create(lab.pod("writer", script, restartPolicy="OnFailure", **STATE))
        written = [[f"{run}-{batch}-{line}" for batch in range(50) for line in range(1, 101)] for run in (0, 1)]
        self.wait_log("writer", "0-0-1")
        followed = self.logs("writer", follow="true").split()
        self.assertEqual(followed, written[0][-len(followed):])
        self.wait("writer", lab.phase("Succeeded"))

        def shipped():
            return re.findall(r"stdout F (\S+)", self.kubectl("exec", "shipper", "--", "cat", "/tmp/shipped").stdout)

        lab.until(lambda: written[1][-1] in shipped(), lambda: self.describe("shipper"))
        lines = shipped()
        self.assertEqual((len(lines), set(lines) ^ {*written[0], *written[1]}), (10_000, set()))
        names = " ".join(sorted(os.listdir(directory(pod) / "main")))
        self.assertRegex(names, r"\A0\.log( 0\.log\.\d{8}-\d{6}){2} 1\.log( 1\.log\.\d{8}-\d{6}){2}\Z")
        kept = self.logs("writer").split()
        self.assertLess(len(kept), 5000)
        self.assertEqual(kept, written[1][-len(kept):])

    def test_a_new_supervisor_continues_the_log(self):
        pod = self.create(lab.pod("counter", "n=0; while echo $((n += 1)); do sleep 0.2; done"))
        self.wait_log("counter", "1\n")
        os.kill(supervisors.pid(self.pod_folder("counter")), signal.SIGKILL)
        count = len(self.logs("counter").split()) + 5
        self.wait_log("counter", f"\n{count}\n")
        [link] = links(pod)
        self.assertIn(f" F {count}\n", link.read_text())

    def test_the_logs_of_a_running_component_and_of_the_supervisor_are_rotated(self):
        logs = [Path(self.cluster.folder, f"logs/{name}.log") for name in ("apiserver-1", "supervise")]
        for log in logs:
            with log.open("a") as file:
                file.write("filler\n" * 1_500_000)
        for log in logs:
            lab.until(lambda log=log: log.stat().st_size < 1 << 20, "the rotation")
            self.assertEqual(Path(f"{log}.1").read_text().count("filler\n"), 1_500_000)


@lab.slow(20)
class SharedHost(lab.Case):
    def start_static_pod(self, cluster):
        manifest = lab.pod("static", "cat /proc/sys/kernel/random/uuid; exec sleep 3600", hostNetwork=True)
        Path(cluster.folder, "nodes/n1/manifests/static.json").write_text(json.dumps(manifest))
        # An editor of the namespace could run commands in the pod through its mirror pod.
        lab.until(lambda: "FailedMirrorPod" in cluster.ask("GET", "/api/v1/events")[1], "the rejection")
        lab.run("kubectl", "label", "namespace", "default", lab.PRIVILEGED, env=cluster.environment)
        return lab.until(lambda: (response := cluster.ask("GET", "/api/v1/namespaces/default/pods/static-n1/log"))[0]
                         == 200 and response[1], "the log of the static pod")

    def test_clusters_with_the_same_static_pod_remove_only_their_own_logs(self):
        foreign = PODS / "default_of-a-kubelet_1234/main/0.log"
        foreign.parent.mkdir(parents=True)
        foreign.touch()
        (LINKS / "of-a-kubelet.log").symlink_to(foreign)
        with lab.Cluster() as first:
            line = self.start_static_pod(first)
            [log] = PODS.glob("default_static-n1_*/main/0.log")
            with lab.Cluster() as second:
                self.assertNotEqual(self.start_static_pod(second), line)
                # The check for leftover cgroups in `down` would find those of the first cluster.
                second.keelson("down", *lab.PURGE)
            self.assertEqual(log.read_text().split(" F ")[1:], [line])
        self.assertEqual([*PODS.glob("default_static-n1_*"), *LINKS.glob("static-n1_*")], [])
        self.assertTrue((LINKS / "of-a-kubelet.log").exists())

    def test_var_log_pods_is_not_used_beside_a_kubelet(self):
        state = Path("/var/lib/kubelet/cpu_manager_state")
        state.touch()
        self.addCleanup(state.unlink)
        with lab.Cluster() as cluster:
            self.start_static_pod(cluster)
            self.assertEqual(list(PODS.glob("default_static-n1_*")), [])
            self.assertIn("a kubelet has run on this host", cluster.log("n1"))


@lab.slow(15)
class UnusableDirectory(lab.Case):
    @classmethod
    def setUpClass(cls):
        cls.root = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        lab.run("mount", "-t", "tmpfs", "-o", "size=256k", "logs", str(cls.root))
        cls.addClassCleanup(lab.run, "umount", str(cls.root))
        cls.flags = (f"--agent-flag=pod-logs-dir={cls.root}",)
        super().setUpClass()

    def test_a_full_directory_stops_no_container_and_leaves_no_partial_line(self):
        line = "x" * 5000
        pod = self.create(lab.pod("running", f"n=0; while echo {line} $((n += 1)); do sleep 0.2; done"))
        self.wait_log("running", " 1\n")
        lab.run("dd", "if=/dev/zero", f"of={self.root}/filler", check=False)
        self.create(lab.pod("late", "echo hello", restartPolicy="Never"))
        self.wait_log("late", "hello")
        lab.until(lambda: "for container logs is full" in self.cluster.log("n1"), "the warning")
        log = directory(pod, self.root) / "main/0.log"
        size = log.stat().st_size
        (self.root / "filler").unlink()
        lab.until(lambda: log.stat().st_size > size + 5000, "new lines")
        self.assertRegex(self.logs("running"), r"\A(x{5000} \d+\n)+\Z")
        self.delete("running")
        lab.until(lambda: not log.exists(), "the removal of the log")

    def test_a_read_only_directory_is_replaced_by_the_pod_directory(self):
        lab.run("mount", "-o", "remount,ro", str(self.root))
        self.addCleanup(lab.run, "mount", "-o", "remount,rw", str(self.root))
        self.create(lab.pod("hello", "echo hello", restartPolicy="Never"))
        self.wait_log("hello", "hello")
        self.assertIn("Read-only file system", Path(self.pod_folder("hello"), "supervisor.log").read_text())
