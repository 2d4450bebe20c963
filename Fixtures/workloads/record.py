"""Runs scripts on the real Kubernetes, and writes what it answers into them. It needs root.

    python3 -B record.py PROGRAMS [SCRIPT...]     PROGRAMS is the folder of kube-apiserver and etcd
"""

import os
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / "Tests/EndToEnd" / name) for name in ("containers", "workloads")]
import isolation
import real_kubernetes
import supplies
import transcript

# Nothing tells that controllers have finished, so an output counts once it has stood for this long.
# Autoscalers and the binder of claims look every 15 s.
QUIET_SECONDS = 4
LONGER_QUIET_SECONDS = {"autoscaler": 17, "claims": 17}
CREDIT = "# Recorded from "


def record(path, shell, version):
    steps = transcript.read(path)
    for step in steps:
        step.output, earlier = shell.run(step), None
        while step.is_repeated and step.output != earlier:
            time.sleep(LONGER_QUIET_SECONDS.get(path.stem.split("-")[0], QUIET_SECONDS))
            step.output, earlier = shell.run(step), step.output
    steps[0].source = [f"{CREDIT}{version} with kubectl {transcript.KUBECTL}.",
                       *(line for line in steps[0].source if not line.startswith(CREDIT))]
    transcript.write(path, steps)
    print(f"recorded {path.name}", flush=True)


def record_all(programs, paths, kubectl, scratch):
    cluster = real_kubernetes.Cluster(programs, scratch, transcript.NODES)
    transcript.prepare(cluster.api.call, [path.stem for path in paths])
    shells = [transcript.Shell(path.stem, kubectl, cluster.kubeconfig, scratch) for path in paths]
    with ThreadPoolExecutor(len(paths)) as pool:
        list(pool.map(lambda path, shell: record(path, shell, cluster.version), paths, shells))
    return 0


def main(programs, *names):
    kubectl = supplies.kubectl(transcript.KUBECTL)
    with tempfile.TemporaryDirectory(prefix="kubernetes-") as scratch:
        return isolation.run(
            lambda: record_all(os.path.abspath(programs), transcript.paths(names), kubectl, scratch))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[1:] and os.path.isdir(sys.argv[1]) else __doc__)
