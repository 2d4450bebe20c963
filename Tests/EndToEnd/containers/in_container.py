"""Keelson in a cgroup v2 namespace, as in `docker run --privileged`. Run it with second_kernel.py."""

import sys
from pathlib import Path

import isolation
import lab

CLONE_NEWCGROUP = 0x2000000
CGROUPS = Path("/sys/fs/cgroup")


class CgroupNamespace(lab.Case):
    def test_a_pod_starts_and_has_its_memory_limit(self):
        # The host's root cgroup does not have this file.
        self.assertTrue((CGROUPS / "cgroup.type").exists())
        self.create(lab.pod("limited", "cat /sys/fs/cgroup/memory.max", restartPolicy="Never",
                            main={"resources": {"limits": {"memory": "64Mi"}}}))
        self.wait("limited", lab.phase("Succeeded"))
        self.assertEqual(self.logs("limited"), f"{64 << 20}\n")


if __name__ == "__main__":
    (CGROUPS / "cgroup.subtree_control").write_text("+cpu +memory +pids")
    (CGROUPS / "container").mkdir()

    def cluster_in_namespace():
        (CGROUPS / "container/cgroup.procs").write_text("0")
        isolation.unshare(CLONE_NEWCGROUP)
        lab.run("sh", "-ec", f"umount {CGROUPS}; mount -t cgroup2 none {CGROUPS}")
        return lab.Cluster()

    names = [f"in_container.{name}" for name in sys.argv[1:]] or ["in_container"]
    sys.exit(lab.main(names, make_cluster=cluster_in_namespace))
