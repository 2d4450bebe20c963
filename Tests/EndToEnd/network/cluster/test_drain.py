"""Endpoints leave before processes do: a deleted pod is stopped once every proxy has dropped it."""

import contextlib
import itertools
import json
import os
import signal
import threading
import time

import lab
from places import TCP, Place

NODES = ("n1", "n2", "n3")
DRAIN_SECONDS = 5
LAG_SECONDS = 0.4
CONNECTION_SECONDS = 0.005
# The shell is the container's first process: when it leaves, the kernel kills the server. Told to
# end, it finishes the connections that it has taken, and does not wait for any that may yet come.
SERVER = """trap 'while netstat -tn | grep -qE "ESTABLISHED|SYN_RECV"; do :; done; exit' TERM
nc -ll -p 80 -e hostname & wait"""


def server(app, **spec):
    return lab.pod(app, SERVER, main={"readinessProbe": {"tcpSocket": {"port": 80}}},
                   metadata={"labels": {"app": app}}, terminationGracePeriodSeconds=30, **spec)


def greeting(place, address):
    """Returns the name of the pod that answers, and raises if none does."""
    with place.socket(TCP) as client:
        client.connect((address, 80))
        if name := client.recv(100).decode().strip():
            return name
    raise ConnectionError("closed without an answer")


def is_served(place, address):
    try:
        return bool(greeting(place, address))
    except OSError:
        return False


class Client(threading.Thread):
    """Opens a new connection every 5 ms, from each node in turn, during a `with` block."""

    def __init__(self, nodes, address):
        super().__init__()
        self.nodes, self.address = nodes, address
        self.answered, self.failures = set(), []
        self.ended = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.join()

    def run(self):
        for node, place in itertools.cycle(self.nodes.items()):
            due = time.monotonic() + CONNECTION_SECONDS
            try:
                self.answered.add(greeting(place, self.address))
            except OSError as error:
                self.failures.append(f"from {node}: {error}")
            if self.ended.wait(due - time.monotonic()):
                return


class Drain(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = {name: Place.of_node(cls.cluster, name) for name in NODES}

    def expose(self, app):
        """Returns the address of a new Service, as soon as it answers on every node."""
        address = self.create({
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": app},
            "spec": {"selector": {"app": app}, "ports": [{"port": 80}]}})["spec"]["clusterIP"]
        for name, place in self.nodes.items():
            lab.until(lambda: is_served(place, address), f"{app} to answer on {name}")
        return address

    def pods_of(self, app):
        """Returns the pods that have not ended, by their names."""
        return {pod["metadata"]["name"]: pod for pod in self.get("")["items"]
                if pod["metadata"]["labels"]["app"] == app
                and not lab.phase("Succeeded", "Failed")(pod)}

    def stored(self, *arguments):
        return self.cluster.keelson("store", "get", *arguments).stdout

    def acknowledged(self, node):
        """Returns the last revision that the node's proxy has confirmed."""
        key = f"/nodes/{node}/actual/proxy"
        report = lab.until(lambda: self.stored(key, "--print-value-only").strip(), key)
        return json.loads(report)["acknowledged"]

    @contextlib.contextmanager
    def frozen_proxy(self, node):
        proxy = self.cluster.pid(f"{node}-proxy")
        os.kill(proxy, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(proxy, signal.SIGCONT)

    @contextlib.contextmanager
    def lagging_proxies(self):
        """Quick proxies would win the race against the signal even if nobody waited for them."""
        def lag():
            for node in itertools.cycle(NODES):
                with self.frozen_proxy(node):
                    if ended.wait(LAG_SECONDS):
                        return
        ended, thread = threading.Event(), threading.Thread(target=lag)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def test_no_connection_fails_in_update_rollback_scale_down_drain_and_shutdown(self):
        # With one pod of a version on a node, the loss of a node always leaves another.
        apart = {"topologyKey": "kubernetes.io/hostname", "matchLabelKeys": ["pod-template-hash"],
                 "labelSelector": {"matchLabels": {"app": "web"}},
                 "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
        template = server("web", topologySpreadConstraints=[apart])
        made = self.create({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
            "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "web"}},
                     "template": {part: template[part] for part in ("metadata", "spec")}}})
        self.kubectl("rollout", "status", "deployment/web")
        address = self.expose("web")
        # Nobody waits for a proxy that does not report, as one that another test has just frozen.
        for node in NODES:
            self.acknowledged(node)
        with Client(self.nodes, address) as client, self.lagging_proxies():
            for version in range(5 if lab.WHOLE else 1):
                with self.unnoticed(client, kept=0, new=3):
                    self.kubectl("set", "env", "deployment/web", f"VERSION={version}")
                with self.unnoticed(client, kept=0, new=3):
                    self.kubectl("rollout", "undo", "deployment/web")
            with self.unnoticed(client, kept=2, new=0):
                self.kubectl("scale", "deployment/web", "--replicas=2")
            for leave in self.drain, self.shut_down:
                node = max(pod["spec"]["nodeName"] for pod in self.pods_of("web").values())
                with contextlib.ExitStack() as afterwards, self.unnoticed(client, kept=1, new=1):
                    leave(node, afterwards)
        self.assertEqual(client.failures, [])
        for node in NODES:
            self.assertGreater(self.acknowledged(node), int(made["metadata"]["resourceVersion"]))

    @contextlib.contextmanager
    def unnoticed(self, client, kept, new):
        """Waits after its block until so many pods are kept and new, and each has answered."""
        def is_through():
            pods = self.pods_of("web").keys()
            return ((len(pods & old), len(pods - old)) == (kept, new)
                    and all(name in client.answered for name in pods))
        old = self.pods_of("web").keys()
        yield
        lab.until(is_through, lambda: self.kubectl("get", "pods", "-o", "wide").stdout,
                  2 * lab.DEADLINE_SECONDS)
        self.assertEqual(client.failures, [])

    def drain(self, node, afterwards):
        afterwards.callback(self.kubectl, "uncordon", node)
        self.kubectl("drain", node, "--pod-selector=app=web")

    def shut_down(self, node, afterwards):
        def is_back():
            found = self.get(node, "nodes")
            return lab.ready(found) and not found["spec"].get("taints")
        folder = f"{self.cluster.folder}/nodes/{node}"
        afterwards.callback(lab.until, is_back, f"{node} to take pods again")
        afterwards.callback(self.cluster.keelson, "node", "resume", "--dir", folder)
        self.cluster.keelson("node", "shutdown", "--dir", folder)

    @lab.slow(20)
    def test_a_frozen_proxy_holds_the_signal_back_up_to_the_bound(self):
        self.create(server("last", nodeName="n2"))
        self.wait("last")
        address = self.expose("last")
        self.acknowledged("n3")
        start = time.monotonic()
        with self.frozen_proxy("n3"):
            uid = self.delete("last")["metadata"]["uid"]
            # n1 knows that the pod is terminating, and uses it because there is no other.
            lab.until(lambda: not is_served(self.nodes["n1"], address), "the server's end")
        self.assertGreaterEqual(time.monotonic() - start, DRAIN_SECONDS)
        self.wait_gone("last")
        lab.until(lambda: not self.stored(f"/network/drains/{uid}"), "the drain's key to go")

    def test_the_status_of_every_node_names_its_back_end(self):
        def shown(node):
            conditions = self.get(node, "nodes")["status"]["conditions"]
            return next((each["reason"] for each in conditions
                         if (each["type"], each["status"]) == ("ServiceProxyReady", "True")), None)
        expected = "IPVS" if os.path.exists("/proc/net/ip_vs") else "NFTables"
        for node in NODES:
            self.assertEqual(lab.until(lambda: shown(node), f"the proxy of {node}"), expected)
