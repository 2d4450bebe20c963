"""A node recovers from damaged state files, and never reports an unmanaged pod as ready."""

import os
import signal
from pathlib import Path

import lab
import supervisors

DAMAGE = {"empty": b"", "cut": b'{"format": "keel', "other": b"{}\n"}
FILES = ("record", "orders", "desired")


def counter(name, rest="trap exit TERM; sleep 3600 & wait", **spec):
    """Returns a pod that adds a line to a file of its emptyDir at each start."""
    return lab.pod(name, f"echo >>/v/starts; {rest}", volumes=[{"name": "v"}],
                   main={"volumeMounts": [{"name": "v", "mountPath": "/v"}]}, **spec)


class StateFiles(lab.Case):
    flags = ()

    def setUp(self):
        # A pod that is created earlier gets a FailedScheduling or FailedMount warning.
        lab.until(lambda: (node := self.get("n1", "nodes")) and lab.ready(node)
                  and not node["spec"].get("taints"), "a schedulable node")
        lab.until(lambda: self.get("kube-root-ca.crt", "configmaps"), "the namespace's CA bundle")

    def start(self, *pods):
        self.create(*pods)
        names = [pod["metadata"]["name"] for pod in pods]
        for name in names:
            self.wait(name)
        return {name: Path(self.pod_folder(name)) for name in names}

    def expect_starts(self, name, count):
        def starts():
            return self.kubectl("exec", name, "--", "cat", "/v/starts", check=False).stdout
        lab.until(lambda: starts() == "\n" * count, lambda: f"{starts()!r}, {self.describe(name)}")
        self.wait(name)

    def remove(self, folders):
        for name in folders:
            self.delete(name)
        for name, folder in folders.items():
            self.wait_gone(name)
            lab.until(lambda folder=folder: not folder.exists(), f"the removal of {folder}")

    @lab.slow(30)
    def test_pods_restart_with_their_data_after_damage_while_the_node_is_down(self):
        cases = {f"{file}-{kind}": ([file], DAMAGE[kind]) for file in FILES for kind in DAMAGE}
        cases["all"] = ([*FILES, "lock", "sandbox/attachment", "sandbox/result"], DAMAGE["other"])
        ends = {"once": ("ContainerStatusUnknown", 137), "saved-exit": ("Error", 128 + signal.SIGTERM)}
        folders = self.start(*map(counter, cases), *(counter(name, restartPolicy="Never") for name in ends))
        self.cluster.down()
        for name, (files, contents) in cases.items():
            for file in files:
                (folders[name] / file).write_bytes(contents)
        node = folders["once"].parents[1]
        [catalog] = Path(self.cluster.folder).glob("**/images/catalog.json")
        [exit_status] = (folders["once"] / "exits").iterdir()
        records = [folders[name] / "record" for name in ends]
        for path in *records, exit_status, node / "lease", node / "runtime", catalog:
            path.write_bytes(b"")
        self.cluster.up()
        for name in cases:
            self.expect_starts(name, 2)
        self.assertEqual((folders["record-cut"] / "record.damaged").read_bytes(), DAMAGE["cut"])
        for name, end in ends.items():
            state = lab.status(self.wait(name, lab.phase("Failed")))["state"]["terminated"]
            self.assertEqual((state["reason"], state["exitCode"]), end, name)
        self.remove(folders)

    @lab.slow(25)
    def test_a_new_agent_adopts_running_pods_with_damaged_files(self):
        files = {os.path.basename(file): file
                 for file in (*FILES, "lock", "sandbox/attachment", "sandbox/result")}
        folders = self.start(*map(counter, files))
        agent = self.cluster.pid("n1")
        os.kill(agent, signal.SIGSTOP)
        for name, file in files.items():
            (folders[name] / file).write_bytes(DAMAGE["cut"])
        supervisors.end(agent)
        self.expect_starts("orders", 2)
        for name in files.keys() - {"orders"}:
            self.expect_starts(name, 1)
            lab.until(lambda name=name: f"inet {self.get(name)['status']['podIP']}/" in self.kubectl(
                "exec", name, "--", "ip", "address").stdout, f"the address of {name}")
            self.assertEqual([event["message"] for event in self.events(name)
                              if event["type"] == "Warning"], [])
        self.remove(folders)

    def test_a_new_supervisor_adopts_its_container_despite_damaged_files(self):
        folders = self.start(counter("adopted"))
        supervisor = supervisors.pid(str(folders["adopted"]))
        os.kill(supervisor, signal.SIGSTOP)
        for file in FILES:
            (folders["adopted"] / file).write_bytes(b"")
        supervisors.end(supervisor)
        self.expect_starts("adopted", 1)
        self.remove(folders)

    def test_a_pod_is_not_ready_while_its_supervisor_cannot_start(self):
        folder = self.start(counter("stuck"))["stuck"]
        (folder / "supervisor.log").unlink()
        (folder / "supervisor.log").mkdir()
        supervisors.end(supervisors.pid(str(folder)))
        self.wait("stuck", lambda pod: not lab.ready(pod))
        (folder / "supervisor.log").rmdir()
        self.expect_starts("stuck", 1)

    def test_a_pod_is_not_ready_when_its_exit_is_not_recorded(self):
        folder = str(self.start(counter("dead"))["dead"])
        os.kill(supervisors.pid(folder), signal.SIGSTOP)
        self.addCleanup(os.kill, supervisors.pid(folder), signal.SIGCONT)
        os.kill(supervisors.record(folder)["running"]["pid"], signal.SIGKILL)
        self.wait("dead", lambda pod: not lab.ready(pod))
