"""Pods cannot take the memory that the node's own processes need.

Lowering an OOM score needs CAP_SYS_RESOURCE. Where root lacks it, second_kernel.py provides it.
"""

import os
import re
from pathlib import Path

import isolation
import lab
import supervisors

MIB = 1 << 20
CAP_SYS_RESOURCE = 24


def score(pid):
    return int(Path(f"/proc/{pid}/oom_score_adj").read_text())


def reachable(wanted):
    held = int(re.search(r"CapEff:\s*(\w+)", Path("/proc/self/status").read_text())[1], 16)
    return wanted if held >> CAP_SYS_RESOURCE & 1 else max(wanted, score("self"))


class Memory(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        critical, host = {"priorityClassName": "system-node-critical"}, {"runtimeClassName": "process"}
        specs = {"plain": {}, "critical": critical, "host": host, "host-critical": host | critical}
        cls.create(*(lab.pod(name, **spec) for name, spec in specs.items()))
        for name in specs:
            cls.wait(name)

    def test_daemons_and_critical_pods_are_killed_last_and_pods_do_not_inherit_that(self):
        for name, wanted in {"plain": 1000, "critical": -997, "host": 1000, "host-critical": -997}.items():
            folder = self.pod_folder(name)
            with supervisors.Session(folder, "cat", "/proc/self/oom_score_adj") as session:
                session.receive()
            scores = score(supervisors.record(folder)["running"]["pid"]), int(session.output)
            self.assertEqual(scores, (reachable(wanted),) * 2, name)
        daemons = {command: score(pid) for pid, command in isolation.processes().items()
                   if command.startswith(lab.KEELSON) and "pod-supervisor" not in command
                   and self.cluster.folder in command}
        daemons["pod-supervisor"] = score(supervisors.pid(folder))
        self.assertGreater(len(daemons), 5)
        self.assertEqual(daemons, dict.fromkeys(daemons, reachable(-999)))

    def test_the_reserve_is_outside_allocatable_and_the_limit_of_all_pods(self):
        status = self.get("n1", "nodes")["status"]
        capacity, allocatable = (self.size(status[name]["memory"]) for name in ("capacity", "allocatable"))
        reserve = min(capacity // 5, 512 * MIB)
        self.assertAlmostEqual(allocatable, capacity - reserve - 100 * MIB, delta=MIB)
        [file] = filter(os.path.exists, ["/sys/fs/cgroup/keelson/memory.max",
                                         "/sys/fs/cgroup/memory/keelson/memory.limit_in_bytes"])
        self.assertAlmostEqual(int(Path(file).read_text()), capacity - reserve, delta=MIB)

    @staticmethod
    def size(quantity):
        return int(quantity[:-2]) << {"Ki": 10, "Mi": 20, "Gi": 30}[quantity[-2:]]
