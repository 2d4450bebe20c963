"""The API client that sends the same requests to both systems."""

import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from real_kubernetes import API

NAMESPACE = "bench"
WRITERS = 8
GROUPS = {"deployments": "apps", "statefulsets": "apps", "daemonsets": "apps", "jobs": "batch",
          "endpointslices": "discovery.k8s.io", "poddisruptionbudgets": "policy", "networkpolicies": "networking.k8s.io",
          "leases": "coordination.k8s.io", "customresourcedefinitions": "apiextensions.k8s.io", "applications": "example.com"}
CLUSTER_SCOPED = {"namespaces", "nodes", "persistentvolumes", "customresourcedefinitions"}
Item = TypeVar("Item")


def path(resource: str, name: str = "", namespace: str = NAMESPACE) -> str:
    """Returns the URL path of a collection or an object. An empty namespace means all namespaces."""
    group = f"/apis/{GROUPS[resource]}/v1" if resource in GROUPS else "/api/v1"
    scope = f"/namespaces/{namespace}" if namespace and resource not in CLUSTER_SCOPED else ""
    return f"{group}{scope}/{resource}/{name}".rstrip("/")


def is_rolled_out(controller: dict, generation: int) -> bool:
    status, replicas = controller.get("status", {}), controller["spec"]["replicas"]
    return status.get("observedGeneration", 0) >= generation and all(
        status.get(count) == replicas for count in ("replicas", "updatedReplicas", "readyReplicas"))


class Client:
    def __init__(self, api: API) -> None:
        self.api = api
        self.pool = ThreadPoolExecutor(WRITERS)
        self.create("namespaces", [{"metadata": {"name": NAMESPACE}}])
        self.wait("serviceaccounts", 1)

    def for_each(self, request: Callable[[Item], object], items: Iterable[Item]) -> None:
        list(self.pool.map(request, items))

    def create(self, resource: str, objects: Iterable[dict], namespace: str = NAMESPACE) -> None:
        self.for_each(lambda body: self.api.call("POST", path(resource, namespace=namespace), body), objects)

    def patch(self, resource: str, name: str, patch_type: str, body: object) -> dict:
        """Sends a patch of a type such as `merge-patch+json`. `name` may end with a subresource and a query."""
        return self.api.call("PATCH", path(resource, name), body, headers={"Content-Type": f"application/{patch_type}"})

    def apply(self, resource: str, body: dict) -> dict:
        return self.patch(resource, f"{body['metadata']['name']}?fieldManager=gitops&force=true", "apply-patch+yaml", body)

    def items(self, resource: str, namespace: str = NAMESPACE) -> Iterator[dict]:
        token = None
        while token != "":
            page = self.api.call("GET", f"{path(resource, namespace=namespace)}?limit=500&continue={token or ''}")
            yield from page["items"]
            token = page["metadata"].get("continue", "")

    def wait(self, resource: str, count: int, holds: Callable[[dict], object] = bool, namespace: str = NAMESPACE) -> None:
        """Watches a collection until the condition holds for `count` objects."""
        done = set()
        for found in self.api.watch(path(resource, namespace=namespace)):
            if holds(found):
                done.add(found["metadata"]["uid"])
            else:
                done.discard(found["metadata"]["uid"])
            if len(done) == count:
                return

    def wait_for_rollouts(self, count: int, resource: str = "deployments", generation: int = 1) -> None:
        self.wait(resource, count, lambda found: is_rolled_out(found, generation))

    def evict(self, pod: str) -> bool:
        """Returns whether the disruption budget allowed the eviction."""
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        return self.api.call("POST", path("pods", f"{pod}/eviction"), eviction, tolerated=[429]).get("code") != 429

    def evict_all(self, pods: list[str]) -> None:
        while pods := [pod for pod, evicted in zip(pods, self.pool.map(self.evict, pods), strict=True) if not evicted]:
            time.sleep(1)

    def wait_for_deletion(self, resource: str, name: str) -> None:
        while self.api.call("GET", path(resource, name), tolerated=[404]).get("code") != 404:
            time.sleep(0.2)

    def expect_pods(self, count: int, phase: str = "Running") -> None:
        phases = Counter(pod["status"]["phase"] for pod in self.items("pods") if "deletionTimestamp" not in pod["metadata"])
        assert phases == Counter({phase: count}), f"expected {count} pods in phase {phase}, found {dict(phases)}"

    def expect_endpoints(self, count: int) -> None:
        found = sum(endpoint["conditions"]["ready"] for each in self.items("endpointslices")
                    for endpoint in each.get("endpoints") or [])
        assert found == count, f"expected {count} ready endpoints, found {found}"
