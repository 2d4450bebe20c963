"""Measures the cost of the cluster history. It needs root.

    KEELSON=.build/release/keelson python3 Bench/historybench.py

First, clusters with and without the history take turns running the same rollouts. Then one cluster
records a million changes and restarts, and `keelson history` reads single objects. The exit code is
1 if recording adds 5 % or more to the control plane's CPU time, or if a read takes 100 ms or more.

The speed of a shared machine varies by more than 5 % between runs. The controllers and the scheduler
do the same work with and without the history, so the CPU ratio is corrected by theirs.
"""

import argparse
import base64
import http.client
import json
import ssl
import statistics
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[1]
sys.path += [str(ROOT / name) for name in ("Tests/EndToEnd/containers", "Tests/EndToEnd/workloads", "Bench/costbench")]
import isolation
import lab
import systems
from client import Client, path
from meter import Meter
from quotabench import deployment

NODES, VERSIONS, BATCH = 50, 100, 100


def rollouts(count: int, retention: str) -> tuple[float, float]:
    """Creates Deployments with ConfigMaps and Services, and updates them. Returns the CPU seconds of
    the whole control plane, and those of the controller managers and schedulers."""
    names = [f"app-{number}" for number in range(count)]
    with systems.keelson(NODES, f"--apiserver-flag=history-retention={retention}") as plane:
        client, meter = Client(plane.api), Meter(plane.pids)

        def update(number: int) -> None:
            changed = deployment(number)
            changed["spec"]["template"]["spec"]["containers"][0]["image"] = "app:2"
            plane.api.call("PUT", path("deployments", names[number]), changed)

        with meter.measuring():
            client.create("configmaps", ({"metadata": {"name": name}, "data": {"file": "x" * 1000}} for name in names))
            client.create("services", ({"metadata": {"name": name}, "spec": {
                "selector": {"app": name}, "ports": [{"port": 80}]}} for name in names))
            client.create("deployments", map(deployment, range(count)))
            client.wait_for_rollouts(count)
            client.for_each(update, range(count))
            client.wait_for_rollouts(count, generation=2)
        if retention != "0":
            recorded = plane.api.call("GET", "/apis/history.keelson.dev/v1/changes?resource=deployments&limit=10000")
            assert len(recorded["items"]) == 2 * count, "the history is incomplete"
        total = sum(meter.usage.cpu.values())
        print(f"retention {retention}: {total:.2f} s of CPU, {meter.usage.cpu['apiserver-1']:.2f} s in the API server", flush=True)
        return total, sum(seconds for name, seconds in meter.usage.cpu.items() if name.startswith(("controller", "scheduler")))


def write_batch(store: http.client.HTTPSConnection, first: int, version: int) -> None:
    """Writes to the store directly, because the API server would take much longer."""
    puts = []
    for name in (f"c{number}" for number in range(first, first + BATCH)):
        value = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "default", "uid": name},
                 "data": {"version": str(version), "file": "x" * 500}}
        put = {"key": f"/registry/configmaps/default/{name}", "value": json.dumps(value)}
        puts.append({"requestPut": {field: base64.b64encode(text.encode()).decode() for field, text in put.items()}})
    store.request("POST", "/v3/kv/txn", json.dumps({"success": puts}))
    assert json.load(store.getresponse())["succeeded"]


def reads(changes: int) -> float:
    """Returns the seconds of the slowest `keelson history` command."""
    objects = changes // VERSIONS
    with lab.Cluster("--runtime=process", "--nodes=0") as cluster:
        tls = ssl.create_default_context(cafile=f"{cluster.folder}/pki/client-ca.crt")
        tls.load_cert_chain(f"{cluster.folder}/pki/clients/root.crt", f"{cluster.folder}/pki/clients/root.key")
        store = http.client.HTTPSConnection("127.0.0.1", 12379, context=tls)
        for version in range(VERSIONS):
            for first in range(0, objects, BATCH):
                write_batch(store, first, version)
            newest = json.loads(cluster.keelson("history", "--limit=1", "-o", "json").stdout)["items"][0]
            cluster.keelson("store", "compact", str(newest["revision"]))
        cluster.down()
        start = time.monotonic()
        cluster.up()
        cluster.keelson("history", "cm/c0")
        loaded, times = time.monotonic() - start, []
        for number in range(0, objects, objects // 20):
            start = time.monotonic()
            output = cluster.keelson("history", f"cm/c{number}").stdout
            times.append(time.monotonic() - start)
            assert output.count("~ data.version") == VERSIONS - 1 and "gap" not in output, output
        size = sum(file.stat().st_size for file in Path(cluster.folder).glob("history/*/*")) >> 20
        memory = Meter({"apiserver": cluster.pid("apiserver-1")}).usage.idle_memory
        print(f"{changes} changes, {size} MiB on disk, {memory:.0f} MiB in the API server, readable {loaded:.1f} s after "
              f"a start; one object: median {statistics.median(times) * 1000:.0f} ms, slowest {max(times) * 1000:.0f} ms")
        return max(times)


def measure(options: argparse.Namespace) -> int:
    raw, ratios = [], []
    for run in range(options.runs):
        cpu = {each: rollouts(options.deployments, each) for each in (("0", "7d") if run % 2 else ("7d", "0"))}
        raw.append(cpu["7d"][0] / cpu["0"][0])
        ratios.append(raw[-1] / (cpu["7d"][1] / cpu["0"][1]))
    for title, values in ("raw", raw), ("corrected", ratios):
        print(f"{title} CPU ratio: median {statistics.median(values):.3f}, from {min(values):.3f} to {max(values):.3f}", flush=True)
    return 0 if reads(options.changes) < 0.1 and statistics.median(ratios) < 1.05 else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for flag, default in {"deployments": 50, "runs": 10, "changes": 1_000_000}.items():
        parser.add_argument(f"--{flag}", type=int, default=default, help=f"number of {flag} (default: {default})")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="historybench-", dir="/var/tmp") as lab.SCRATCH:
        return isolation.run(lambda: measure(options))


if __name__ == "__main__":
    sys.exit(main())
