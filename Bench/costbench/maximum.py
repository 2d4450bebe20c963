#!/usr/bin/env python3
"""Runs Kubernetes' published maximum on Keelson: 5,000 nodes, 150,000 pods and 10,000 Services. It needs root.

Each Service selects a Deployment of 15 pods with one small container. Once all are ready, pods are
read, labelled and deleted at a steady rate, first alone and then while a client lists all pods as protobuf.
Last, the controller manager is killed. The exit code is 1 if a result is worse than its baseline.
"""

import argparse
import multiprocessing
import os
import random
import signal
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[2] / "Tests/EndToEnd" / name) for name in ("containers", "workloads")]
import baseline
import isolation
import lab
import manifests
import protobuf
import systems
from client import Client, is_rolled_out, path
from meter import Meter

REPLICAS = 15
APPS_PER_NAMESPACE = 200
CHURN_SECONDS = 30
DELETIONS_PER_SECOND = 20
# The largest quota that etcd recommends. The default is 2 GiB.
STORE_QUOTA_BYTES = 8 << 30
MEMORY_TOLERANCE = 1.1
LATENCY_TOLERANCE = 2


def deployment(name: str) -> dict:
    container = {"name": "main", "image": "registry.example/server:1", "resources": {"requests": {"cpu": "10m"}},
                 "ports": [{"name": "http", "containerPort": 8080}]}
    template = {"metadata": {"labels": manifests.selector(name)}, "spec": {"containers": [container]}}
    return manifests.controller(name, REPLICAS, template=template)


def fill(client: Client, namespace: str) -> None:
    names = [f"app-{number}" for number in range(APPS_PER_NAMESPACE)]
    client.create("namespaces", [{"metadata": {"name": namespace}}])
    client.create("services", map(manifests.service, names), namespace)
    client.create("deployments", map(deployment, names), namespace)
    client.wait("deployments", len(names), lambda found: is_rolled_out(found, 1), namespace)


def churn(client: Client, pods: list[str]) -> dict[str, list[float]]:
    """Returns the latencies in milliseconds by method. A late request counts from when it was due."""
    latencies: dict[str, list[float]] = defaultdict(list)
    start = time.monotonic()

    def replace(numbered: tuple[int, str]) -> None:
        due = start + numbered[0] / DELETIONS_PER_SECOND
        time.sleep(max(0, due - time.monotonic()))
        pod: dict = {}
        for method in "GET", "PUT", "DELETE":
            pod = client.api.call(method, numbered[1], pod if method == "PUT" else None)
            latencies[method].append((time.monotonic() - due) * 1000)
            pod["metadata"]["labels"]["checked"] = "true"
            due = time.monotonic()

    client.for_each(replace, enumerate(pods))
    return latencies


@contextmanager
def listing_pods(client: Client, pod_count: int) -> Iterator[None]:
    """Lists all pods as protobuf again and again, in a process that does not share this interpreter."""
    stop = multiprocessing.Event()

    def list_until_stopped() -> None:
        body, seconds = b"", []
        while not stop.is_set():
            with closing(client.api.connect()) as connection:
                start = time.monotonic()
                connection.request("GET", path("pods", namespace=""), None, client.api.headers | protobuf.HEADERS)
                body = connection.getresponse().read()
                seconds.append(time.monotonic() - start)
        # Some pods are being replaced.
        assert abs(len(protobuf.item_names(body)) - pod_count) < CHURN_SECONDS * DELETIONS_PER_SECOND
        print(f"{len(seconds)} lists of {len(body) >> 20} MiB, median {statistics.median(seconds):.1f} s", flush=True)

    lister = multiprocessing.Process(target=list_until_stopped, daemon=True)
    lister.start()
    yield
    stop.set()
    lister.join()
    assert lister.exitcode == 0, "listing the pods failed"


def report_latencies(title: str, latencies: dict[str, list[float]]) -> float:
    """Prints the latencies, and returns the highest p99."""
    p99 = {method: statistics.quantiles(times, n=100)[98] for method, times in latencies.items()}
    for method, milliseconds in p99.items():
        print(f"{method} {title}: median {statistics.median(latencies[method]):.1f} ms, p99 {milliseconds:.1f} ms", flush=True)
    return max(p99.values())


def fail_over(client: Client, meter: Meter) -> float:
    """Kills the active controller manager, and returns the seconds until a new Deployment is ready."""
    leader = max((name for name in meter.pids if name.startswith("controller-manager")), key=meter.usage.memory.__getitem__)
    os.kill(meter.pids[leader], signal.SIGKILL)
    start = time.monotonic()
    client.create("deployments", [deployment("after-failover")])
    client.wait_for_rollouts(1)
    return time.monotonic() - start


def measure(namespace_count: int, updates_baseline: bool) -> int:
    namespaces = [f"team-{number}" for number in range(namespace_count)]
    pod_count = namespace_count * APPS_PER_NAMESPACE * REPLICAS
    with systems.keelson(pod_count // 30, f"--quota-backend-bytes={STORE_QUOTA_BYTES}") as control_plane:
        client = Client(control_plane.api)
        meter = Meter(control_plane.pids)
        with meter.measuring():
            for number, namespace in enumerate(namespaces, 1):
                start = time.monotonic()
                fill(client, namespace)
                print(f"{number * APPS_PER_NAMESPACE * REPLICAS} pods: {time.monotonic() - start:.1f} s more,"
                      f" {sum(meter.memory().values()):.0f} MiB", flush=True)
        print(f"Started {pod_count} pods in {meter.usage.seconds:.0f} s")
        for process, seconds in meter.usage.cpu.items():
            print(f"  {process:24} {seconds:7.0f} s CPU {meter.usage.memory[process]:6.0f} MiB")
        pods = [path("pods", pod["metadata"]["name"], namespace) for namespace in namespaces[:3]
                for pod in client.items("pods", namespace)]
        count = CHURN_SECONDS * DELETIONS_PER_SECOND
        chosen = random.Random(1).sample(pods, 2 * count)
        with meter.measuring():
            p99 = report_latencies("alone", churn(client, chosen[:count]))
            with listing_pods(client, pod_count):
                p99_during_lists = report_latencies("during lists", churn(client, chosen[count:]))
        for namespace in namespaces:
            client.wait("deployments", APPS_PER_NAMESPACE, lambda found: is_rolled_out(found, 1), namespace)
        memory = sum(meter.usage.memory.values())
        print(f"Peak PSS: {memory:.0f} MiB", flush=True)
        failover = fail_over(client, meter)
        print(f"Controller manager failover: {failover:.0f} s")
    return baseline.check({
        f"MiB with {pod_count} pods": baseline.Figure(memory, MEMORY_TOLERANCE),
        f"p99 in ms with {pod_count} pods": baseline.Figure(p99, LATENCY_TOLERANCE),
        f"p99 in ms during lists of {pod_count} pods": baseline.Figure(p99_during_lists, LATENCY_TOLERANCE),
        f"failover seconds with {pod_count} pods": baseline.Figure(failover, LATENCY_TOLERANCE)}, updates_baseline)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--percent", type=int, default=100, choices=range(2, 101, 2), metavar="N",
                        help="run this even percentage of the nodes, pods and Services (default: 100)")
    parser.add_argument("--update-baseline", action="store_true", help="save the results in baseline.json")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="costbench-", dir="/var/tmp") as lab.SCRATCH:
        return isolation.run(lambda: measure(options.percent // 2, options.update_baseline))


if __name__ == "__main__":
    sys.exit(main())
