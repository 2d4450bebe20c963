#!/usr/bin/env python3
"""Runs two peers of the operator in PyPI's dask-kubernetes while the API servers are killed.

    dask_operator.py CLUSTER SCRATCH

CLUSTER is the folder of `keelson up --api-servers 2 --nodes 0`, and logs go to SCRATCH. Each peer
talks to a server of its own. The first has the higher priority and does the work, until it is
stopped and the second takes over. Clusters only grow, because shrinking needs a running scheduler.
"""

import asyncio
import importlib.util
import json
import os
import pathlib
import subprocess
import sys
import time

import yaml

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "python-clients"))
from cluster import Cluster, Connection

PACKAGE = pathlib.Path(importlib.util.find_spec("dask_kubernetes").origin).parent / "operator"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
DASK = "/apis/kubernetes.dask.org/v1/namespaces/default"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
PEERINGS = "/apis/kopf.dev/v1/clusterkopfpeerings"
NAMES = ["first", "second", "third"]

cluster = Cluster(sys.argv[1])
scratch = pathlib.Path(sys.argv[2])
api = Connection(cluster)


async def eventually(what, look, wanted):
    deadline = time.monotonic() + 60
    while (found := await look()) != wanted:
        assert time.monotonic() < deadline, f"{what}: {found}, and not {wanted}"
        await asyncio.sleep(0.1)


async def define():
    definitions = [yaml.safe_load(path.read_text())
                   for path in sorted(PACKAGE.glob("deployment/helm/*/crds/*.yaml"))]
    # The scale subresource names status.replicas, but the schema lacks it; the witness writes it.
    for definition in definitions:
        if definition["spec"]["names"]["kind"] == "DaskCluster":
            root = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
            root["properties"]["status"]["properties"]["replicas"] = {"type": "integer"}
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    definitions.append({
        "metadata": {"name": "clusterkopfpeerings.kopf.dev"},
        "spec": {"group": "kopf.dev", "scope": "Cluster",
                 "names": {"kind": "ClusterKopfPeering", "plural": "clusterkopfpeerings"},
                 "versions": [{"name": "v1", "served": True, "storage": True,
                               "schema": {"openAPIV3Schema": schema}}]}})
    for definition in definitions:
        await api.patiently("POST", DEFINITIONS, definition)

    async def status():
        return (await api.patiently("GET", PEERINGS, but=[404]))[0]

    await eventually("the last definition is served", status, 200)
    await api.patiently("POST", PEERINGS, {
        "apiVersion": "kopf.dev/v1", "kind": "ClusterKopfPeering", "metadata": {"name": "default"}})


def start_peer(number):
    config = yaml.safe_load(pathlib.Path(cluster.folder, "kubeconfig").read_text())
    config["current-context"] = config["contexts"][number]["name"]
    path = scratch / f"kubeconfig-{number}"
    path.write_text(yaml.safe_dump(config))
    with open(scratch / f"peer-{number}.log", "w") as log:
        return subprocess.Popen(
            [sys.executable, "-m", "kopf", "run", "--all-namespaces", "--peering", "default",
             "--priority", str(100 - number), str(HERE / "dask_witness.py")],
            env={**os.environ, "KUBECONFIG": str(path), "POD_ID": f"peer-{number}",
                 "HANDLER_LOG": str(scratch / f"handlers-{number}")},
            stdout=log, stderr=log)


async def peers():
    return sorted((await api.patiently("GET", f"{PEERINGS}/default"))[1].get("status", {}))


def handled(one):
    """Returns the workers in the last spec for which all of an object's handlers have run."""
    text = one["metadata"].get("annotations", {}).get("kopf.zalando.org/last-handled-configuration")
    return text and json.loads(text)["spec"]["worker"]["replicas"]


async def state():
    """Returns the number of each cluster's workers as five places have it."""
    groups = {group["spec"]["cluster"]: handled(group)
              for group in await api.listed(f"{DASK}/daskworkergroups")}
    workers = [one["metadata"]["labels"].get("dask.org/workergroup-name")
               for one in await api.listed(DEPLOYMENTS)]
    return {
        (name := one["metadata"]["name"]): [
            one["spec"]["worker"]["replicas"], one.get("status", {}).get("replicas"), handled(one),
            groups.get(name), workers.count(f"{name}-default")]
        for one in await api.listed(f"{DASK}/daskclusters")}


async def settle(replicas):
    await eventually("the clusters", state, {name: [replicas] * 5 for name in NAMES})


async def grow(steps, victims):
    """Changes every cluster at each step, and kills a server while the operator is at it."""
    for replicas, victim in zip(steps, victims):
        for name in NAMES:
            await api.patiently(
                "PATCH", f"{DASK}/daskclusters/{name}", {"spec": {"worker": {"replicas": replicas}}},
                "application/merge-patch+json")
        await asyncio.to_thread(cluster.kill, victim)
        await asyncio.to_thread(cluster.await_ready, victim)
    await settle(steps[-1])
    print(f"ok status, worker groups and workers show {steps[-1]} after {len(victims)} kills")


async def leftovers():
    paths = [f"{DASK}/daskclusters", f"{DASK}/daskworkergroups", DEPLOYMENTS]
    return [[one["metadata"]["name"], one["metadata"].get("finalizers")]
            for path in paths for one in await api.listed(path)]


def check_handlers():
    first, second = (
        [json.loads(line) for line in (scratch / f"handlers-{number}").read_text().splitlines()]
        for number in range(2))
    together = [(one, other) for one in first for other in second
                if one[0] < other[1] and other[0] < one[1]]
    assert first and second and not together, together
    assert max(run[1] for run in first) < min(run[0] for run in second), "the peers took turns"
    print(f"ok {len(first)} handlers ran in one peer, then {len(second)} in the other")


async def main(running):
    await define()
    running += [start_peer(0), start_peer(1)]
    await eventually("the peers", peers, ["peer-0", "peer-1"])
    sample = yaml.safe_load((PACKAGE / "controller/tests/resources/simplecluster.yaml").read_text())
    for name in NAMES:
        await api.patiently("POST", f"{DASK}/daskclusters", {**sample, "metadata": {"name": name}})
    await settle(2)
    await grow([3, 4, 5], victims=[0, 1, 0])

    running[0].terminate()
    await eventually("the peers", peers, ["peer-1"])
    await grow([6, 7], victims=[1, 0])

    for one in await api.listed(f"{DASK}/daskclusters"):
        assert one["metadata"]["finalizers"], "the operator holds no finalizer"
        await api.patiently("DELETE", f"{DASK}/daskclusters/{one['metadata']['name']}")
    await asyncio.to_thread(cluster.kill, 1)
    await eventually("what is left", leftovers, [])
    print("ok no object and no finalizer is left")
    check_handlers()


processes = []
try:
    asyncio.run(main(processes))
except Exception:
    for path in sorted(scratch.glob("peer-*.log")):
        print(path.name, *path.read_text().splitlines()[-30:], sep="\n", file=sys.stderr)
    raise
finally:
    for process in processes:
        process.kill()
        process.wait()
