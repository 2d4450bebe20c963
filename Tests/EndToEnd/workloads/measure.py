"""Times workloads on the real Kubernetes as Bench/controlbench does on Keelson. It needs root.

Each gets a fresh cluster with three members of etcd, and without limits on clients' rates.
"""

import argparse
import contextlib
import os
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "containers"))
import isolation
import real_kubernetes

CORE = "/api/v1/namespaces/default"
APPS = "/apis/apps/v1/namespaces/default"
WRITERS = 8
POD = {"containers": [{"name": "main", "image": "registry.k8s.io/pause:3.10",
                       "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}}}]}


def controller(**spec):
    labels = {"app": "work"}
    return {"metadata": {"name": "work"}, "spec": spec | {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": POD}}}


def job(number):
    return {"metadata": {"name": f"job-{number}"}, "spec": {"template": {
        "metadata": {"annotations": {"keelson.dev/hollow-run-time": "1ms"}},
        "spec": POD | {"restartPolicy": "Never"}}}}


def stateful_set(api, size):
    api.call("POST", f"{APPS}/statefulsets", controller(replicas=size, podManagementPolicy="Parallel"))
    wait(api, f"{APPS}/statefulsets", lambda found: found["status"].get("readyReplicas") == size)


def daemon_set(api, size):
    api.call("POST", f"{APPS}/daemonsets", controller())
    wait(api, f"{APPS}/daemonsets", lambda found: found["status"]["numberReady"] == size)


def jobs(api, size):
    path = "/apis/batch/v1/namespaces/default/jobs"
    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(lambda number: api.call("POST", path, job(number)), range(size)))
    wait(api, path, lambda found: "completionTime" in found["status"], count=size)


def wait(api, path, is_done, count=1):
    done = set()
    for found in filter(is_done, api.watch(path)):
        done.add(found["metadata"]["name"])
        if len(done) == count:
            return


def usage(process):
    """Returns the seconds of processor and the resident MiB. proc_pid_stat(5) has the fields."""
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return ((int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"),
            int(fields[21]) * os.sysconf("SC_PAGE_SIZE") >> 20)


@contextlib.contextmanager
def timed(processes):
    before = {name: usage(process)[0] for name, process in processes.items()}
    began = time.monotonic()
    yield
    print(f"  {'all done':24} {time.monotonic() - began:.2f} s")
    for name, process in processes.items():
        seconds, mebibytes = usage(process)
        print(f"  {name:24} {seconds - before[name]:.2f} s CPU, {mebibytes} MiB resident")


def measure(cluster, workload, size, phase):
    api = cluster.api
    wait(api, f"{CORE}/serviceaccounts", lambda _: True)
    print(f"{cluster.version}, {workload.__name__.replace('_', ' ')}: {size}")
    with timed(cluster.processes):
        workload(api, size)
    phases = [pod["status"]["phase"] for pod in api.call("GET", f"{CORE}/pods")["items"]]
    print(f"  {'read back':24} {phases.count(phase)} of {len(phases)} pods: {phase}")
    return phases == [phase] * size


def measure_all(plan, scratch):
    results = []
    for workload, size, nodes, phase in [
            (stateful_set, plan.stateful_replicas, plan.nodes, "Running"),
            (daemon_set, plan.daemon_nodes, plan.daemon_nodes, "Running"),
            (jobs, plan.jobs, plan.nodes, "Succeeded")]:
        if size:
            folder = tempfile.mkdtemp(dir=scratch)
            cluster = real_kubernetes.Cluster(plan.programs, folder, nodes, members=3)
            results.append(measure(cluster, workload, size, phase))
            cluster.kill()
    return 0 if all(results) else 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=os.path.abspath, help="folder of etcd and of Kubernetes 1.34's servers")
    parser.add_argument("--dir", default="/var/tmp", help="folder on a disk for the data")
    sizes = {"nodes": 20, "stateful-replicas": 100, "daemon-nodes": 1000, "jobs": 1000}
    for flag, size in sizes.items():
        parser.add_argument(f"--{flag}", type=int, default=size, help=f"default {size}")
    plan = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="kubernetes-", dir=plan.dir) as scratch:
        return isolation.run(lambda: measure_all(plan, scratch))


if __name__ == "__main__":
    sys.exit(main())
