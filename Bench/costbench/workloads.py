"""The workloads. Each prepares a cluster, runs the part that is measured, and reads the results back.

`size` is the number of pods, except in `namespaces`.
"""

from collections.abc import Callable
from contextlib import AbstractContextManager

import manifests
from client import NAMESPACE, Client, path

Measuring = Callable[[], AbstractContextManager[None]]
REPLICAS = 5


def names(count: int) -> list[str]:
    return [f"app-{number}" for number in range(count)]


def deploy(client: Client, apps: list[str], replicas: int) -> None:
    client.create("services", map(manifests.service, apps))
    client.create("deployments", (manifests.controller(name, replicas) for name in apps))
    client.wait_for_rollouts(len(apps))


def deployment(client: Client, size: int, measuring: Measuring) -> None:
    """One Deployment behind a Service."""
    with measuring():
        deploy(client, names(1), size)
    client.expect_pods(size)
    client.expect_endpoints(size)


def services(client: Client, size: int, measuring: Measuring) -> None:
    """A Service and a Deployment of one pod for each application."""
    with measuring():
        deploy(client, names(size), 1)
    client.expect_pods(size)
    client.expect_endpoints(size)


def jobs(client: Client, size: int, measuring: Measuring) -> None:
    """Jobs of one pod."""
    with measuring():
        client.create("jobs", map(manifests.job, names(size)))
        client.wait("jobs", size, lambda job: "completionTime" in job["status"])
    client.expect_pods(size, "Succeeded")


def indexed_job(client: Client, size: int, measuring: Measuring) -> None:
    """One Indexed Job with a parallelism of 20."""
    with measuring():
        client.create("jobs", [manifests.job("app", completionMode="Indexed", completions=size, parallelism=20)])
        client.wait("jobs", 1, lambda job: "completionTime" in job["status"])
    client.expect_pods(size, "Succeeded")


def quota(client: Client, size: int, measuring: Measuring) -> None:
    """Deployments of 10 pods under one ResourceQuota."""
    client.create("resourcequotas", [{"metadata": {"name": "all"}, "spec": {"hard": {"pods": "99999", "requests.cpu": "999"}}}])
    client.wait("resourcequotas", 1, lambda found: found["status"].get("used"))
    with measuring():
        client.create("deployments", (manifests.controller(name, 10) for name in names(size // 10)))
        client.wait_for_rollouts(size // 10)
    client.expect_pods(size)
    client.wait("resourcequotas", 1, lambda found: found["status"]["used"]["pods"] in (str(size), f"{size / 1000:g}k"))


def namespaces(client: Client, size: int, measuring: Measuring) -> None:
    """Namespaces, until each has its ServiceAccount and its root certificates."""
    with measuring():
        client.create("namespaces", ({"metadata": manifests.metadata(name)} for name in names(size)))
        for resource in "serviceaccounts", "configmaps":
            client.wait(resource, size, lambda found: found["metadata"]["namespace"].startswith("app-"), namespace="")


def roll_out(client: Client, apps: list[str]) -> None:
    client.for_each(lambda name: client.api.call("PATCH", path("deployments", name), {
        "spec": {"template": {"metadata": manifests.template(name, version=2)["metadata"]}}}), apps)
    client.wait_for_rollouts(len(apps), generation=2)


def rollouts(client: Client, size: int, measuring: Measuring) -> None:
    """A rolling update of many Deployments behind Services."""
    apps = names(size // REPLICAS)
    deploy(client, apps, REPLICAS)
    old = {pod["metadata"]["uid"] for pod in client.items("pods")}
    with measuring():
        roll_out(client, apps)
    client.expect_pods(size)
    client.expect_endpoints(size)
    assert all("deletionTimestamp" in pod["metadata"] for pod in client.items("pods") if pod["metadata"]["uid"] in old)


def stateful_sets(client: Client, size: int, measuring: Measuring) -> None:
    """StatefulSets whose claims are bound to existing volumes."""
    apps = names(size // REPLICAS)
    client.create("persistentvolumes", map(manifests.volume, names(size)))
    claims = [{"metadata": {"name": "data"}, "spec": manifests.claim_spec()}]
    with measuring():
        client.create("statefulsets", (
            manifests.controller(name, REPLICAS, serviceName=name, volumeClaimTemplates=claims) for name in apps))
        client.wait_for_rollouts(len(apps), "statefulsets")
    client.expect_pods(size)
    assert len({claim["spec"]["volumeName"] for claim in client.items("persistentvolumeclaims")}) == size


def configuration(client: Client, size: int, measuring: Measuring) -> None:
    """Deployments of one pod, each with a ConfigMap and a Secret."""
    apps = names(size)
    with measuring():
        client.create("configmaps", map(manifests.config_map, apps))
        client.create("secrets", map(manifests.secret, apps))
        client.create("deployments", map(manifests.configured_deployment, apps))
        client.wait_for_rollouts(size)
    client.expect_pods(size)


def drain(client: Client, size: int, measuring: Measuring) -> None:
    """Draining half of the nodes, with a disruption budget for each Deployment."""
    apps = names(size // REPLICAS)
    deploy(client, apps, REPLICAS)
    client.create("poddisruptionbudgets", map(manifests.budget, apps))
    client.wait("poddisruptionbudgets", len(apps), lambda budget: budget["status"]["disruptionsAllowed"])
    nodes = {node["metadata"]["name"] for node in list(client.items("nodes"))[::2]}

    def remaining() -> list[str]:
        return [pod["metadata"]["name"] for pod in client.items("pods")
                if pod["spec"]["nodeName"] in nodes and "deletionTimestamp" not in pod["metadata"]]

    pods = remaining()
    with measuring():
        client.for_each(lambda node: client.api.call("PATCH", path("nodes", node), {"spec": {"unschedulable": True}}), nodes)
        client.evict_all(pods)
        client.wait("pods", size, lambda pod: pod["status"]["phase"] == "Running" and pod["spec"]["nodeName"] not in nodes)
    client.expect_pods(size)
    assert not remaining()


def policies(client: Client, size: int, measuring: Measuring) -> None:
    """Deployments behind Services, each with a NetworkPolicy."""
    apps = names(size // REPLICAS)
    with measuring():
        client.create("networkpolicies", map(manifests.network_policy, apps, apps[1:] + apps[:1]))
        deploy(client, apps, REPLICAS)
    client.expect_pods(size)
    client.expect_endpoints(size)


def delete_namespace(client: Client, size: int, measuring: Measuring) -> None:
    """Deleting a namespace that has Deployments, Services and ConfigMaps."""
    apps = names(size // REPLICAS)
    client.create("configmaps", map(manifests.config_map, apps))
    deploy(client, apps, REPLICAS)
    with measuring():
        client.api.call("DELETE", path("namespaces", NAMESPACE))
        client.wait_for_deletion("namespaces", NAMESPACE)
    for resource in "pods", "deployments", "services", "configmaps":
        assert not list(client.items(resource)), f"{resource} remain"


ALL = {workload.__name__.replace("_", "-"): workload for workload in [
    deployment, services, jobs, indexed_job, quota, namespaces, rollouts, stateful_sets, configuration, drain, policies,
    delete_namespace]}
