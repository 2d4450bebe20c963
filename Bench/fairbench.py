"""Measures request latency while many clients list objects, and the latency of a list with a label selector.

    KEELSON=.build/release/keelson python3 Bench/fairbench.py [--objects N] [--clients N] [--seconds N]

It starts a cluster of one API server in a folder of its own. The crowd lists all ConfigMaps again and
again: as ten service accounts, then as administrators, whom no seat limits, and then in protobuf.
The exit code is 1 if a figure misses its goal.
"""

import argparse
import asyncio
import http.client
import json
import multiprocessing
import os
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "Tests/EndToEnd/extensions"))
from peers import Client, Cluster, administrator, until
from cluster import Connection

KEELSON = os.environ.get("KEELSON", ".build/release/keelson")
MAPS = "/api/v1/namespaces/default/configmaps"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
SELECTED = 10
SELECTION_GOAL_MS, URGENT_GOAL_MS = 5, 100


class Timer:
    """Times the requests of one client, over one connection."""

    def __init__(self, client):
        self.connection = http.client.HTTPSConnection(*client.address, context=client.context)
        self.connection.connect()
        self.times = []

    def ask(self, method, path, body=None):
        start = time.perf_counter()
        self.connection.request(method, path, body and json.dumps(body))
        answer = self.connection.getresponse()
        data = answer.read()
        self.times.append((time.perf_counter() - start) * 1000)
        assert answer.status == 200, f"{path}: {answer.status} {data}"
        return data

    def percentile(self, share):
        return sorted(self.times)[int(len(self.times) * share)]


async def fill(cluster, count):
    async def write(numbers):
        connection = Connection(cluster)
        for number in numbers:
            labels = {"app": "rare" if number % (count // SELECTED) == 0 else f"app-{number % 1000}"}
            await connection.patiently("POST", MAPS, {
                "metadata": {"name": f"map-{number}", "labels": labels}, "data": {"key": "value"}})
    await asyncio.gather(*(write(range(first, count, 32)) for first in range(32)))


def select(cluster):
    """Asks a server that has just been started, and has parsed none of the objects."""
    cluster.kill(0)
    cluster.await_ready(0)
    timer = Timer(administrator(cluster))
    before = cluster.resident_kib(0)[0]
    for _ in range(201):
        assert len(json.loads(timer.ask("GET", f"{MAPS}?labelSelector=app%3Drare"))["items"]) == SELECTED
    first = timer.times.pop(0)
    print(f"listing {SELECTED} ConfigMaps by label: {timer.percentile(0.5):.2f} ms at p50, "
          f"{timer.percentile(0.99):.2f} ms at p99; the first request took {first:.0f} ms and "
          f"{(cluster.resident_kib(0)[0] - before) >> 10} MiB")
    return timer.percentile(0.5) < SELECTION_GOAL_MS


def crowd(clients, accept, connected, received, refused):
    """Runs in a process of its own until it is ended. The lists' bytes are counted and dropped."""
    async def lister(client):
        fields = "".join(f"{name}: {value}\r\n" for name, value in client.headers.items())
        request = f"GET /api/v1/configmaps HTTP/1.1\r\nHost: api\r\nAccept: {accept}\r\n{fields}\r\n"
        reader, writer = await asyncio.open_connection(*client.address, ssl=client.context)
        connected.value += 1
        while True:
            writer.write(request.encode())
            head = await reader.readuntil(b"\r\n\r\n")
            fields = dict(line.split(b": ", 1) for line in head.lower().split(b"\r\n")[1:-2])
            if b"content-length" in fields:
                body = await reader.readexactly(int(fields[b"content-length"]))
                received.value += len(body)
            else:
                while size := int(await reader.readline(), 16):
                    await reader.readexactly(size + 2)
                    received.value += size
                await reader.readline()
            if not head.startswith(b"HTTP/1.1 200"):
                assert head.split()[1] in (b"429", b"504"), head
                refused.value += 1
                await asyncio.sleep(1)

    async def everybody():
        await asyncio.gather(*map(lister, clients))
    asyncio.run(everybody())


def urgent(cluster, seconds):
    """Returns the timers of a node, a leader and a probe, which each ask every 20 ms."""
    node = Timer(Client(cluster, leaf="api/n1"))
    pods = Timer(Client(cluster, leaf="api/n1"))
    leader = Timer(Client(cluster, leaf="api/controller-manager"))
    probe = Timer(Client(cluster))
    lease = administrator(cluster).must("GET", f"{LEASES}/kube-controller-manager")

    def renew():
        lease["spec"]["leaseTransitions"] += 1
        lease.update(json.loads(leader.ask("PUT", f"{LEASES}/kube-controller-manager", lease)))

    def repeat(step):
        while time.monotonic() < end:
            step()
            time.sleep(0.02)
        done.append(step)
    steps = [lambda: node.ask("GET", "/api/v1/nodes/n1"), renew, lambda: probe.ask("GET", "/readyz"),
             lambda: pods.ask("GET", "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1")]
    end, done = time.monotonic() + seconds, []
    threads = [threading.Thread(target=repeat, args=(step,)) for step in steps]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(done) == len(steps), "a request failed"
    return {"a node gets its Node": node, "a node lists its pods": pods,
            "a leader renews its Lease": leader, "a probe gets /readyz": probe}


def beside_crowd(cluster, title, clients, seconds, accept="application/json"):
    connected, received, refused = (multiprocessing.RawValue("q") for _ in range(3))
    process = multiprocessing.get_context("fork").Process(
        target=crowd, args=(clients, accept, connected, received, refused))
    process.start()
    try:
        until(lambda: connected.value == len(clients), "the listing clients did not connect")
        before = received.value
        timers = urgent(cluster, seconds)
        assert process.is_alive(), "the listing clients failed"
    finally:
        process.kill()
        process.join()
    print(f"{len(clients)} {title}: {(received.value - before) / seconds / 2**20:.0f} MiB/s of lists, "
          f"{refused.value} requests rejected; peak API server memory {cluster.resident_kib(0)[1] >> 10} MiB")
    for name, timer in timers.items():
        print(f"  {name:26} {timer.percentile(0.5):6.1f} ms at p50, "
              f"{timer.percentile(0.99):6.1f} ms at p99, {len(timer.times)} requests")
    return all(timer.percentile(0.99) < URGENT_GOAL_MS for timer in timers.values())


def measure(cluster, wishes):
    admin = administrator(cluster)
    asyncio.run(fill(cluster, wishes.objects // SELECTED * SELECTED))
    admin.must("POST", LEASES, {
        "metadata": {"name": "kube-controller-manager"}, "spec": {"leaseTransitions": 1}})
    admin.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
        "metadata": {"name": "crowd"}, "subjects": [{"kind": "Group", "name": "system:serviceaccounts"}],
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}})
    accounts = [Client(cluster, admin.token_of("default", f"lister-{number}")) for number in range(10)]
    accounts = [accounts[number % 10] for number in range(wishes.clients)]
    print(f"{wishes.objects} ConfigMaps")
    return all([
        select(cluster),
        beside_crowd(cluster, "service account clients", accounts, wishes.seconds),
        beside_crowd(cluster, "administrators", [admin] * wishes.clients, wishes.seconds),
        beside_crowd(cluster, "protobuf clients", accounts, wishes.seconds,
                     "application/vnd.kubernetes.protobuf")])


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    for name, default in [("objects", 100_000), ("clients", 500), ("seconds", 20)]:
        parser.add_argument(f"--{name}", type=int, default=default)
    wishes = parser.parse_args()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as scratch:
        def keelson(*arguments):
            subprocess.run([KEELSON, *arguments, "--dir", f"{scratch}/d"], check=True,
                           stdout=subprocess.DEVNULL)
        try:
            keelson("up", "--runtime=process", "--members=1")
            return 0 if measure(Cluster(f"{scratch}/d"), wishes) else 1
        finally:
            keelson("down", "--purge", "--delete-backups", "--yes")


sys.exit(main())
