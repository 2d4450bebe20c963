"""Starts Keelson or Kubernetes with three store members and simulated nodes."""

import contextlib
import http.client
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import isolation
import lab
import real_kubernetes
from real_kubernetes import API


@dataclass
class ControlPlane:
    api: API
    # The store and the control plane by process name, without the nodes.
    pids: dict[str, int]


class KeelsonAPI(API):
    def __init__(self, cluster: lab.Cluster) -> None:
        self.cluster, self.headers, self.local = cluster, dict[str, str](), threading.local()

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.cluster.port, context=self.cluster.tls)


@contextlib.contextmanager
def keelson(nodes: int, *flags: str) -> Iterator[ControlPlane]:
    with lab.Cluster("--runtime=process", "--nodes=0", "--members", "3", *flags) as cluster:
        pids = {name: cluster.pid(name) for name in sorted(file.stem for file in Path(cluster.folder).glob("run/*.pid"))}
        pids |= {command.split()[1]: pid for pid, command in isolation.processes().items()
                 if command.startswith(lab.KEELSON) and pid not in pids.values()}
        agent = subprocess.Popen(
            [lab.KEELSON, "agent", f"--hollow={nodes}", "--endpoints=https://127.0.0.1:12379",
             "--cacert=client-ca.crt", "--cert=clients/root.crt", "--key=clients/root.key",
             # The simulated kubelets of Kubernetes send no heartbeats.
             "--node-lease-duration=10m"], cwd=f"{cluster.folder}/pki", stderr=subprocess.DEVNULL)
        try:
            api = KeelsonAPI(cluster)
            lab.until(lambda: nodes == sum(map(lab.ready, api.call("GET", "/api/v1/nodes")["items"])), "the nodes",
                      seconds=lab.DEADLINE_SECONDS + nodes / 20)
            yield ControlPlane(api, pids)
        finally:
            agent.kill()
            agent.wait()


@contextlib.contextmanager
def kubernetes(programs: str, nodes: int) -> Iterator[ControlPlane]:
    with tempfile.TemporaryDirectory(dir=lab.SCRATCH) as directory:
        cluster = real_kubernetes.Cluster(programs, directory, nodes, members=3)
        try:
            yield ControlPlane(cluster.api, {
                name: process.pid for name, process in cluster.processes.items() if name != "kubelets.py"})
        finally:
            cluster.kill()
