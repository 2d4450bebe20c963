"""The workloads of a running cluster: the requests of controllers, operators, Helm and GitOps tools."""

import time
from http.client import HTTPSConnection
from multiprocessing import Process, Queue

import manifests
import protobuf
from client import Client, path
from workloads import REPLICAS, Measuring, deploy, names, roll_out

LISTS = 40
WATCHES = 20
REPEATS = 5


def pod_names(client: Client) -> set[str]:
    return {pod["metadata"]["name"] for pod in client.items("pods")}


def list_as_protobuf(client: Client, size: int, measuring: Measuring, count: int) -> None:
    deploy(client, names(size // REPLICAS), REPLICAS)
    expected = pod_names(client)
    with measuring():
        for _ in range(count):
            assert protobuf.item_names(client.api.call("GET", path("pods", namespace=""), headers=protobuf.HEADERS)) == expected


def first_list(client: Client, size: int, measuring: Measuring) -> None:
    """The first protobuf list of all pods, for which nothing is cached."""
    list_as_protobuf(client, size, measuring, 1)


def protobuf_lists(client: Client, size: int, measuring: Measuring) -> None:
    """40 protobuf lists of all pods."""
    list_as_protobuf(client, size, measuring, LISTS)


def json_lists(client: Client, size: int, measuring: Measuring) -> None:
    """40 JSON lists of all pods, in pages of 500, as kubectl sends them."""
    deploy(client, names(size // REPLICAS), REPLICAS)
    with measuring():
        for _ in range(LISTS):
            client.expect_pods(size)


def tables(client: Client, size: int, measuring: Measuring) -> None:
    """40 lists of all pods as a table, as `kubectl get` sends them."""
    deploy(client, names(size // REPLICAS), REPLICAS)
    expected = pod_names(client)
    with measuring():
        for _ in range(LISTS):
            table = client.api.call("GET", path("pods"), headers={"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"})
            assert {row["cells"][0] for row in table["rows"]} == expected


def protobuf_watches(client: Client, size: int, measuring: Measuring) -> None:
    """20 protobuf watches of pods during a rolling update."""
    apps = names(size // REPLICAS)
    deploy(client, apps, REPLICAS)
    old, last = pod_names(client), "last-pod"
    results: Queue[set[str]] = Queue()

    def read_events(connection: HTTPSConnection) -> None:
        results.put(set(map(protobuf.event_name, protobuf.record_watch(connection, last))))

    with measuring():
        for _ in range(WATCHES):
            connection = client.api.connect()
            connection.request("GET", f"{path('pods')}?watch=1&resourceVersion=0", None, client.api.headers | protobuf.HEADERS)
            # Threads would share one interpreter, and fall behind until the server ends their watches.
            Process(target=read_events, args=[connection], daemon=True).start()
            connection.close()
        roll_out(client, apps)
        client.create("pods", [{"metadata": {"name": last}, "spec": manifests.template(last)["spec"]}])
        seen = [results.get() for _ in range(WATCHES)]
    assert seen == [old | pod_names(client)] * WATCHES


def protobuf_updates(client: Client, size: int, measuring: Measuring) -> None:
    """Five protobuf reads and updates of each Lease, as in leader election."""
    apps = names(size)
    client.create("leases", ({"metadata": {"name": name}, "spec": {"holderIdentity": "holder-0"}} for name in apps))

    def renew(name: str) -> None:
        for number in range(REPEATS):
            lease = client.api.call("GET", path("leases", name), headers=protobuf.HEADERS)
            lease = lease.replace(b"holder-%d" % number, b"holder-%d" % (number + 1))
            client.api.call("PUT", path("leases", name), lease, headers=protobuf.HEADERS)

    with measuring():
        client.for_each(renew, apps)
    assert [lease["spec"]["holderIdentity"] for lease in client.items("leases")] == [f"holder-{REPEATS}"] * size


def protobuf_writes(client: Client, size: int, measuring: Measuring) -> None:
    """A protobuf create, status update and deletion of each pod, as a controller sends them."""
    # No scheduler has this name, so only the client writes the pods.
    spec = manifests.template("pod")["spec"] | {"schedulerName": "none"}
    pod = client.api.call("POST", f"{path('pods')}?dryRun=All", {"metadata": {"name": "pod-000000"}, "spec": spec},
                          headers={"Accept": protobuf.MEDIA_TYPE})

    def write(name: str) -> None:
        created = client.api.call("POST", path("pods"), pod.replace(b"pod-000000", name.encode()), headers=protobuf.HEADERS)
        client.api.call("PUT", path("pods", f"{name}/status"), created.replace(b"Pending", b"Running"), headers=protobuf.HEADERS)
        deleted = client.api.call("DELETE", path("pods", name), headers=protobuf.HEADERS)
        assert protobuf.name(protobuf.unwrap(deleted)) == name and b"Running" in deleted

    with measuring():
        client.for_each(write, [f"pod-{number:06}" for number in range(size)])
    assert not pod_names(client)


def helm_releases(client: Client, size: int, measuring: Measuring) -> None:
    """Helm's Secrets of 100 kB: a list by label, a create and a replace for each release."""
    def install(name: str) -> None:
        assert not client.api.call("GET", f"{path('secrets')}?labelSelector=name%3D{name},owner%3Dhelm")["items"]
        pending = client.api.call("POST", path("secrets"), manifests.helm_release(name, 1, "pending-install"))
        client.api.call("PUT", path("secrets", pending["metadata"]["name"]), manifests.helm_release(name, 1, "deployed"))

    with measuring():
        client.for_each(install, names(size))
    assert {secret["metadata"]["labels"]["name"]: secret["data"] for secret in client.items("secrets")} == {
        name: manifests.helm_release(name, 1, "deployed")["data"] for name in names(size)}


def unchanged_applies(client: Client, size: int, measuring: Measuring) -> None:
    """Five server-side applies of each unchanged Deployment, as a GitOps tool sends them."""
    bodies = [{"apiVersion": "apps/v1", "kind": "Deployment"} | manifests.controller(name, 1) for name in names(size)]
    client.for_each(lambda body: client.apply("deployments", body), bodies)
    client.wait_for_rollouts(size)
    with measuring():
        client.for_each(lambda body: client.apply("deployments", body), bodies * REPEATS)
    assert [found["metadata"]["generation"] for found in client.items("deployments")] == [1] * size


def patches(client: Client, size: int, measuring: Measuring) -> None:
    """A merge patch, a strategic merge patch and a JSON patch of the annotations of each pod."""
    deploy(client, names(size // REPLICAS), REPLICAS)

    def annotate(pod: str) -> None:
        client.patch("pods", pod, "merge-patch+json", {"metadata": {"annotations": {"merge": "1"}}})
        client.patch("pods", pod, "strategic-merge-patch+json", {"metadata": {"annotations": {"strategic": "1"}}})
        client.patch("pods", pod, "json-patch+json", [{"op": "add", "path": "/metadata/annotations/json", "value": "1"}])

    pods = pod_names(client)
    with measuring():
        client.for_each(annotate, pods)
    assert sum({"merge", "strategic", "json"} <= set(pod["metadata"]["annotations"]) for pod in client.items("pods")) == size


def operator(client: Client, size: int, measuring: Measuring) -> None:
    """An operator's custom resources: an apply, a finalizer, five status updates and a deletion."""
    client.create("customresourcedefinitions", [manifests.application_definition()])
    client.wait("customresourcedefinitions", 1, lambda found: any(
        (condition["type"], condition["status"]) == ("Established", "True")
        for condition in found["status"].get("conditions") or []))
    # Kubernetes delays each create by two seconds until the definition has been established for five.
    time.sleep(6)

    def reconcile(name: str) -> None:
        client.apply("applications", manifests.application(name))
        found = client.patch("applications", name, "merge-patch+json", {"metadata": {"finalizers": ["example.com/cleanup"]}})
        for number in range(REPEATS):
            found["status"] = {"observedGeneration": 1, "conditions": [{"type": "Ready", "message": f"step {number}"}]}
            found = client.api.call("PUT", path("applications", f"{name}/status"), found)
        assert found["status"]["conditions"][0]["message"] == f"step {REPEATS - 1}" and found["spec"]["replicas"] == 1
        client.api.call("DELETE", path("applications", name))
        client.patch("applications", name, "json-patch+json", [{"op": "remove", "path": "/metadata/finalizers"}])

    with measuring():
        client.for_each(reconcile, names(size))
    assert not list(client.items("applications"))


def idle(client: Client, size: int, measuring: Measuring) -> None:
    """30 seconds without requests."""
    deploy(client, names(size // REPLICAS), REPLICAS)
    with measuring():
        time.sleep(30)
    client.expect_pods(size)


ALL = {workload.__name__.replace("_", "-"): workload for workload in [
    first_list, protobuf_lists, json_lists, tables, protobuf_watches, protobuf_updates, protobuf_writes, helm_releases,
    unchanged_applies, patches, operator, idle]}
