"""The ways in which a team can overload or misconfigure a shared service. Each lasts for a `with` block."""

import base64
import contextlib
import itertools
import json
import os
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator

import lab
from places import UDP
from team import DNS, SHARED_NODE, Team, dns_query, exporter, ingress, manifest

DEVICES = "resource.k8s.io/v1"
FLOOD = """
import socket, sys
query, senders = bytes.fromhex(sys.argv[1]), [socket.socket(fileno=int(each)) for each in sys.argv[3:]]
for sender in senders:
    sender.setblocking(True)
while True:
    for sender in senders:
        sender.sendto(query, (sys.argv[2], 53))
"""


@contextlib.contextmanager
def repeated(action: Callable[[int], object], threads: int) -> Iterator[list]:
    """Calls the action with ever new numbers, and yields the growing list of its results."""
    results, numbers, ended = [], itertools.count(), threading.Event()

    def repeat() -> None:
        while not ended.is_set():
            results.append(action(next(numbers)))

    workers = [threading.Thread(target=repeat) for _ in range(threads)]
    for worker in workers:
        worker.start()
    try:
        lab.until(lambda: results, "the first result")
        yield results
    finally:
        ended.set()
        for worker in workers:
            worker.join()


@contextlib.contextmanager
def updated(team: Team, api: str, plural: str, version: Callable[[int], dict]) -> Iterator[list]:
    """Creates the object `busy`, and replaces it with up to 50 versions per second."""
    team.create(version(0))
    connection, headers = team.connection()

    def update(number: int) -> None:
        connection.request("PUT", f"/{api}/namespaces/{team.name}/{plural}/busy", json.dumps(version(number)), headers)
        connection.getresponse().read()
        # The store's own quota is not the subject.
        threading.Event().wait(0.02)
    with contextlib.closing(connection), repeated(update, 1) as results:
        yield results


def request(team: Team, path: str, headers: dict[str, str] | None = None) -> object:
    with team.browser() as browser:
        return browser.ask(path, headers=headers or {})


@contextlib.contextmanager
def passwords(team: Team) -> Iterator[None]:
    """Anonymous clients send wrong passwords for an expensive hash."""
    line = lab.run(lab.need("htpasswd", "apache2-utils"), "-nbB", "-C12", "ann", "secret").stdout
    team.create(manifest("Secret", "users", stringData={"auth": line}),
                manifest("Service", "web", spec={"ports": [{"port": 80}]}),
                ingress("login", team.host, ["/"], auth_type="basic", auth_secret="users"))
    lab.until(lambda: request(team, "/") == 401, "the Ingress")

    def guess(number: int) -> object:
        return request(team, "/", {"Authorization": "Basic " + base64.b64encode(f"ann:{number}".encode()).decode()})
    with repeated(guess, 64):
        team.await_event("too many password checks")
    with repeated(guess, 8):
        yield


@contextlib.contextmanager
def patterns(team: Team) -> Iterator[None]:
    """Requests make 3,000 patterns backtrack."""
    for start in 0, 1000, 2000:
        paths = [f"/([a-z]+-?)*/v{number}$" for number in range(start, start + 1000)]
        team.create(ingress(f"patterns{start}", team.host, paths, use_regex="true"))
    lab.until(lambda: request(team, "/a/v2999") == 503, "the Ingresses")
    with repeated(lambda _: request(team, "/" + "a" * 40 + "!/v0123456789"), 8):
        team.await_event("took too long")
        yield


@contextlib.contextmanager
def reloads(team: Team) -> Iterator[None]:
    """An Ingress changes all the time."""
    with updated(team, "apis/networking.k8s.io/v1", "ingresses", lambda number: ingress("busy", team.host, [f"/{number}"])):
        team.await_event("change too often")
        yield


@contextlib.contextmanager
def device_selectors(team: Team) -> Iterator[None]:
    """A pod's claim has selectors that take minutes to evaluate."""
    devices = {"driver": "cards.example", "nodeName": "n1", "devices": [{"name": f"card{each}"} for each in range(8)],
               "pool": {"name": "n1", "generation": 1, "resourceSliceCount": 1}}
    for each in manifest("DeviceClass", "card", DEVICES, spec={}), manifest("ResourceSlice", "n1", DEVICES, spec=devices):
        lab.run("kubectl", "apply", "-f-", input=json.dumps(each))
    zeros = str([0] * 40)
    expressions = [f"{zeros}.all(a, {zeros}.all(b, {zeros}.all(c, a == c)))"] * 10 + ["false"]
    wanted = {"name": "r", "exactly": {"deviceClassName": "card", "selectors": [{"cel": {"expression": each}} for each in expressions]}}
    team.create(manifest("ResourceClaim", "cards", DEVICES, spec={"devices": {"requests": [wanted]}}),
                *(lab.pod(f"cards{each}", resourceClaims=[{"name": "cards", "resourceClaimName": "cards"}]) for each in range(5)))
    team.await_event("too expensive")
    yield
    team.kubectl("delete", "pods,resourceclaims", "--all")


@contextlib.contextmanager
def series(team: Team) -> Iterator[None]:
    """A pod exports more series than the monitor can hold."""
    team.create(exporter("series", "seq 25000 | sed 's/.*/noise{n=\"&\"} 1/'"))
    team.await_event("TooManySeries")
    yield


@contextlib.contextmanager
def changes(team: Team) -> Iterator[None]:
    """A ConfigMap changes until its versions are several times the size of the history."""
    with updated(team, "api/v1", "configmaps", lambda _: manifest("ConfigMap", "busy", data={"noise": os.urandom(25_000).hex()})) as results:
        lab.until(lambda: len(results) > 200, "10 MB of changes")
        yield


@contextlib.contextmanager
def workloads(team: Team) -> Iterator[None]:
    """Hundreds of Deployments ask for more pods than the quota allows."""
    pod = lab.pod("", nodeSelector={"no": "node"})
    team.create(*(manifest("Deployment", f"d{each}", "apps/v1", spec={
        "replicas": 1000, "selector": {"matchLabels": {"n": str(each)}},
        "template": {"metadata": {"labels": {"n": str(each)}}, "spec": pod["spec"]}}) for each in range(200)))
    team.await_event("exceeded quota")
    yield


@contextlib.contextmanager
def deep_volume(team: Team) -> Iterator[None]:
    """A volume has paths that are longer than PATH_MAX."""
    script = f"cd /data; for n in $(seq 21); do mkdir {'d' * 200}; cd -P {'d' * 200} || break; done; echo done; exec sleep 3600"
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}
    team.create(manifest("PersistentVolumeClaim", "deep", spec=claim),
                lab.pod("deep", script, main={"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
                        volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "deep"}}]))
    lab.until(lambda: "done" in team.kubectl("logs", "deep", check=False).stdout, team.events)
    yield


@contextlib.contextmanager
def sessions(team: Team) -> Iterator[None]:
    """A service account signs in to the dashboard until it is refused."""
    connection, headers = team.connection()
    with contextlib.closing(connection):
        for _ in range(5000):
            connection.request("POST", "/page/api/links", None, headers)
            response = connection.getresponse()
            text = response.read().decode()
            if response.status == 429:
                break
    assert f"the namespace {team.name}" in text, text
    yield


@contextlib.contextmanager
def ports(team: Team) -> Iterator[None]:
    """LoadBalancer Services ask for the ports of the store and of the monitor."""
    for port in 12381, 9090:
        team.create(manifest("Service", f"p{port}", spec={"type": "LoadBalancer", "ports": [{"port": port}]}))
        lab.until(lambda port=port: "PortInUse" in team.kubectl("get", "service", f"p{port}", "-oyaml").stdout, f"a refusal of {port}")
    yield


@contextlib.contextmanager
def queries(team: Team) -> Iterator[None]:
    """Ten pods beside the other team's send DNS queries as fast as they can, and read no response."""
    names = [f"flood{each}" for each in range(10)]
    team.create(*(lab.pod(name, nodeSelector=SHARED_NODE) for name in names))
    team.kubectl("wait", "pods", *names, "--for=condition=Ready")
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(team.network(name).socket(UDP)).fileno() for name in names]
        query = dns_query("web.b.svc.cluster.local").hex()
        sender = subprocess.Popen([sys.executable, "-c", FLOOD, query, DNS[0], *map(str, sockets)], pass_fds=sockets)
    with sender:
        try:
            team.await_event("DNSBudgetExceeded")
            yield
            assert sender.poll() is None
        finally:
            sender.kill()


ALL = passwords, patterns, reloads, device_selectors, series, changes, workloads, deep_volume, sessions, ports, queries
