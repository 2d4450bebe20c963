"""Network policies over real packets, by pods' addresses and through Services.

What each peer and each port allows is written down here by hand, after Kubernetes' documentation.
With KEELSON_WHOLE all cases run beside 1,000 further pods and 200 policies, and each must hold
within a second. Otherwise every fifth runs.
"""

import contextlib
import itertools
import os
import select
import signal
import socket
import time

import lab
import three_nodes
from places import TCP, UDP, Place

NODES = {"x/a": "n1", "x/b": "n1", "y/a": "n2", "y/b": "n1", "z/a": "n3", "z/b": "n2"}
PODS = set(NODES)
EVERYBODY = PODS | {"outside"}
PORTS = {(TCP, 80), (TCP, 81), (TCP, 90), (UDP, 80)}
NAMES = {TCP: "TCP", UDP: "UDP"}
POLICIES = "/apis/networking.k8s.io/v1/namespaces/{}/networkpolicies"
MERGE = "application/merge-patch+json"


def labels(**wanted):
    return {"matchLabels": wanted}


def expression(key, operator, *values):
    return {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}


# Each list of peers stands in a policy of the namespace x, beside whom it names.
PEERS = [
    ([], EVERYBODY),
    ([{"podSelector": {}}], {"x/a", "x/b"}),
    ([{"podSelector": labels(pod="b")}], {"x/b"}),
    ([{"namespaceSelector": {}}], PODS),
    ([{"namespaceSelector": labels(ns="y")}], {"y/a", "y/b"}),
    ([{"namespaceSelector": labels(ns="y"), "podSelector": labels(pod="b")}], {"y/b"}),
    ([{"namespaceSelector": labels(ns="z")}, {"podSelector": labels(pod="b")}], {"z/a", "z/b", "x/b"}),
    ([{"namespaceSelector": expression("ns", "NotIn", "y"), "podSelector": expression("pod", "In", "a", "c")}],
     {"x/a", "z/a"}),
    ([{"ipBlock": {"cidr": "10.244.1.0/24"}}], {"y/a", "z/b"}),
    ([{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.244.0.0/23"]}}], {"z/a", "outside"}),
    ([{"ipBlock": {"cidr": "::/0"}}], set()),
]
PORT_LISTS = [
    ([], PORTS),
    ([{"port": 80}], {(TCP, 80)}),
    ([{"protocol": "UDP"}, {"port": 90}], {(UDP, 80), (TCP, 90)}),
    ([{"port": 81, "endPort": 90}], {(TCP, 81), (TCP, 90)}),
    # Only pods have named ports.
    ([{"port": "second"}], {(TCP, 81)}),
]


def spec(direction, *rules, pods=labels(pod="a")):
    return {"podSelector": pods, "policyTypes": [direction], direction.lower(): list(rules)}


def cases():
    """Yields policies by their namespaces, with what tells whether a connection is allowed."""
    for (peers, named), (ports, opened) in itertools.product(PEERS, PORT_LISTS):
        is_by_name = ports == [{"port": "second"}]
        yield ([("x", spec("Ingress", {"from": peers, "ports": ports}))],
               lambda client, server, port, named=named, opened=opened:
               server != "x/a" or (client in named and port in opened))
        yield ([("x", spec("Egress", {"to": peers, "ports": ports}))],
               lambda client, server, port, named=named - ({"outside"} if is_by_name else set()), opened=opened:
               client != "x/a" or (server in named and port in opened))
    yield [("y", {"podSelector": {}})], lambda client, server, port: server[0] != "y"
    yield ([("z", {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]})],
           lambda client, server, port: "z" not in (client[0], server[0]))
    yield ([("x", spec("Ingress")), ("x", spec("Ingress", {"ports": [{"port": 80}]})),
            ("x", spec("Ingress", {"from": [{"podSelector": {}}]}))],
           lambda client, server, port: server != "x/a" or client == "x/b" or port == (TCP, 80))
    yield ([("x", spec("Ingress", {"from": PEERS[4][0], "ports": [{"port": 80}]},
                       {"from": PEERS[2][0], "ports": [{"port": 81}]}))],
           lambda client, server, port: server != "x/a" or (client[0], port) == ("y", (TCP, 80))
           or (client, port) == ("x/b", (TCP, 81)))
    yield ([("x", spec("Egress", {"ports": [{"port": 80, "endPort": 81}]})),
            ("y", spec("Ingress", {"ports": [{"port": 81, "endPort": 90}]}, pods={}))],
           lambda client, server, port: (client != "x/a" or port in {(TCP, 80), (TCP, 81)})
           and (server[0] != "y" or port in {(TCP, 81), (TCP, 90)}))


class Policies(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.prefix = cls.namespace + "-"
        for name in "xyz":
            cls.create({"apiVersion": "v1", "kind": "Namespace",
                        "metadata": {"name": cls.prefix + name, "labels": {"ns": name}}})
            cls.addClassCleanup(cls.delete, cls.prefix + name, "namespaces")
        cls.addresses, cls.places = {}, {"outside": three_nodes.OUTSIDE}
        for name, node in NODES.items():
            with cls.within(name[0]):
                cls.addresses[name] = cls.create(cls.pod(name[2], node), cls.service(name[2]))["spec"]["clusterIP"]
        for name in NODES:
            with cls.within(name[0]):
                cls.places[name] = Place.of_pod(cls, name[2])
        cls.listeners = {(name, port): cls.enterClassContext(place.socket(*port))
                         for name, place in cls.places.items() for port in PORTS}
        for (_, (kind, _)), listener in cls.listeners.items():
            listener.setblocking(False)
            if kind == TCP:
                listener.listen(1000)
        if lab.WHOLE:
            cls.add_crowd()

    @classmethod
    @contextlib.contextmanager
    def within(cls, namespace):
        home, cls.namespace = cls.namespace, cls.prefix + namespace
        try:
            yield
        finally:
            cls.namespace = home

    @staticmethod
    def pod(name, node, script="trap exit TERM; sleep 3600 & wait", **more):
        return lab.pod(name, script, nodeName=node, metadata={"labels": {"pod": name}},
                       main={"ports": [{"name": "second", "containerPort": 81}]}, **more)

    @staticmethod
    def service(name):
        ports = [{"name": f"{NAMES[kind].lower()}{number}", "protocol": NAMES[kind], "port": 1000 + number,
                  "targetPort": number} for kind, number in PORTS]
        return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                "spec": {"selector": {"pod": name}, "ports": ports}}

    @classmethod
    def add_crowd(cls):
        """The 1,000 pods have addresses and do not run. The 200 policies are in force on every node."""
        for node in "n1", "n2", "n3":
            cls.create(cls.pod(f"busy-{node}", node))
        for number in range(1000):
            name = f"crowd-{number}"
            cls.create(lab.pod(name, schedulerName="nobody", metadata={"labels": {"team": f"t{number % 200}"}}))
            cls.patch(f"{name}/status", {"status": {"podIP": f"10.244.{100 + number // 250}.{1 + number % 250}"}})
        for number in range(200):
            rule = {"from": [{"podSelector": labels(team=f"t{number}")}], "ports": [{"port": 2000 + number}]}
            cls.cluster.call("POST", POLICIES.format(cls.namespace),
                             {"metadata": {"name": f"team-{number}"}, "spec": spec("Ingress", rule, pods={})})
        lab.until(lambda: cls.table("n3").count("/peer-0 {") == 200, "200 policies in the kernel")

    @classmethod
    def table(cls, node):
        with Place.of_node(cls.cluster, node).entered():
            return "".join(lab.run("nft", "list", *line.split()).stdout
                           for line in lab.run("nft", "list", "tables").stdout.splitlines()
                           if "keelson-policy" in line)

    def enforce(self, policies):
        for name in "xyz":
            self.cluster.call("DELETE", POLICIES.format(self.prefix + name))
        for number, (name, wanted) in enumerate(policies):
            self.cluster.call("POST", POLICIES.format(self.prefix + name),
                              {"metadata": {"name": f"p{number}"}, "spec": wanted})

    def tearDown(self):
        self.enforce([])

    def probes(self):
        """A pod reaches itself through its Service too. Nothing outside can reach a cluster IP."""
        for client, server, port in itertools.product(EVERYBODY, EVERYBODY, PORTS):
            if client != server:
                yield client, server, port, "directly"
            if "outside" not in (client, server):
                yield client, server, port, "by its Service"

    def passing(self):
        """Tries all connections at once, and returns those that got through."""
        with contextlib.ExitStack() as sockets:
            probes, dialling = list(self.probes()), select.poll()
            calls = {}
            for number, probe in enumerate(probes):
                client, server, (kind, port), way = probe
                at = (self.places[server].address, port) if way == "directly" else (self.addresses[server], 1000 + port)
                own = sockets.enter_context(self.places[client].socket(kind))
                own.setblocking(False)
                if kind == UDP:
                    own.sendto(str(number).encode(), at)
                else:
                    # Without this the lab would run out of ports that are not in TIME_WAIT.
                    own.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1, 0, 0, 0, 0, 0, 0, 0]))
                    own.connect_ex(at)
                    calls[own.fileno()] = probe
                    dialling.register(own, select.POLLOUT)
            # A veth hands a packet on within the call that sends it, so nothing is under way now.
            passed = {calls[number] for number, state in dialling.poll(0) if state == select.POLLOUT}
            for (_, (kind, _)), listener in self.listeners.items():
                with contextlib.suppress(BlockingIOError):
                    while True:
                        if kind == UDP:
                            passed.add(probes[int(listener.recv(10))])
                        else:
                            listener.accept()[0].close()
            return passed

    def expect(self, allows):
        """Waits until exactly the allowed connections pass, and returns the seconds until then."""
        wanted = {probe for probe in self.probes() if probe[0] == probe[1] or allows(*probe[:3])}
        begun = time.monotonic()
        while (passed := self.passing()) != wanted:
            self.assertLess(time.monotonic() - begun, lab.DEADLINE_SECONDS / 4,
                            f"\nrefused: {sorted(wanted - passed)}\nlet through: {sorted(passed - wanted)}")
        return time.monotonic() - begun

    def expect_soon(self, allows):
        seconds = self.expect(allows)
        if lab.WHOLE:
            self.assertLess(seconds, 1)
        return seconds

    def test_the_truth_table_holds(self):
        self.expect(lambda *_: True)
        chosen = list(cases())[::1 if lab.WHOLE else 5]
        times = []
        for policies, allows in chosen:
            with self.subTest(policies):
                self.enforce(policies)
                times.append(self.expect_soon(allows))
        print(f"{len(times)} cases of {len(list(self.probes()))} connections, the slowest after {max(times):.2f} s")

    def test_changed_labels_count_at_once(self):
        peer = {"namespaceSelector": labels(trusted="yes"), "podSelector": labels(role="client")}
        self.enforce([("x", spec("Ingress", {"from": [peer]}, pods=labels(role="server")))])
        self.expect(lambda *_: True)
        steps = [
            ("x/pods/a", {"role": "server"}, set()), ("y/pods/a", {"role": "client"}, set()),
            ("y", {"trusted": "yes"}, {"y/a"}), ("y/pods/b", {"role": "client"}, {"y/a", "y/b"}),
            ("y/pods/a", {"role": None}, {"y/b"}), ("y", {"trusted": None}, set()),
            ("x/pods/a", {"role": None}, EVERYBODY)]
        for path, change, named in steps:
            self.cluster.call("PATCH", f"/api/v1/namespaces/{self.prefix}{path}", {"metadata": {"labels": change}}, MERGE)
            self.expect_soon(lambda client, server, port: server != "x/a" or client in named)

    def test_a_pod_is_closed_from_its_first_packet(self):
        self.enforce([("z", spec("Egress", {"ports": [{"protocol": "UDP", "port": 6001}]}, pods={}))])
        self.expect(lambda client, server, port: client[0] != "z")
        server = self.places["y/a"]
        script = "".join(f"timeout 1 nslookup a {server.address}:{port} & " for port in (6000, 6001)) + "wait"
        with server.socket(UDP, 6000) as closed, server.socket(UDP, 6001) as opened, self.within("z"):
            for node in "n1", "n2", "n3":
                self.create(self.pod(f"early-{node}", node, script, restartPolicy="Never"))
            senders = set()
            while len(senders) < 3:
                senders.add(opened.recvfrom(512)[1][0])
            for node in "n1", "n2", "n3":
                self.wait(f"early-{node}", lab.phase("Succeeded"))
            self.assertEqual(select.select([closed], [], [], 0)[0], [])

    def test_the_own_node_gets_through_and_others_do_not(self):
        self.enforce([("y", spec("Ingress")), ("y", spec("Egress"))])
        self.expect(lambda client, server, port: "y/a" not in (client, server))
        pod, own, other = self.places["y/a"], *(Place.of_node(self.cluster, name) for name in ("n2", "n3"))
        own.reach(pod)
        for client, server in (other, pod), (pod, own):
            with server.socket(TCP, 7) as listener, client.socket(TCP) as caller:
                listener.listen()
                caller.settimeout(0.1)
                self.assertRaises(TimeoutError, caller.connect, (server.address, 7))

    def test_the_name_server_counts_as_the_pods_of_kube_dns(self):
        def resolves():
            with self.places["x/a"].socket(UDP) as client:
                client.settimeout(0.2)
                client.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0\x0akubernetes\7default\3svc\7cluster\5local\0\0\1\0\1",
                              ("10.96.0.10", 53))
                with contextlib.suppress(TimeoutError):
                    return client.recv(512).endswith(socket.inet_aton("10.96.0.1"))

        self.enforce([("x", spec("Egress"))])
        self.expect(lambda client, server, port: client != "x/a")
        self.assertFalse(resolves())
        peer = {"namespaceSelector": labels(**{"kubernetes.io/metadata.name": "kube-system"}),
                "podSelector": labels(**{"k8s-app": "kube-dns"})}
        rule = {"to": [peer], "ports": [{"protocol": "UDP", "port": 53}]}
        self.cluster.call("PATCH", POLICIES.format(self.prefix + "x") + "/p0", {"spec": {"egress": [rule]}}, MERGE)
        lab.until(resolves, "an answer of the name server")

    def test_the_table_outlasts_the_agent_and_is_put_back(self):
        self.enforce([("z", spec("Ingress", {"from": PEERS[4][0]}))])
        allows = lambda client, server, port: server != "z/a" or client[0] == "y"
        self.expect(allows)
        wanted, before, agent = self.passing(), self.table("n3"), self.cluster.pid("n3")
        os.kill(agent, signal.SIGKILL)

        def is_back():
            self.assertLessEqual(self.passing(), wanted)
            return self.cluster.pid("n3") != agent

        lab.until(is_back, "a new agent")
        self.cluster.call("POST", POLICIES.format(self.prefix + "z"), {
            "metadata": {"name": "later"}, "spec": spec("Ingress", {"from": [{"podSelector": labels(pod="b")}]})})
        self.expect(lambda client, server, port: allows(client, server, port) or client == "z/b")
        with Place.of_node(self.cluster, "n3").entered():
            lab.run("nft", "delete", "table", "ip", before.split()[2])
        self.cluster.call("DELETE", POLICIES.format(self.prefix + "z") + "/later")
        self.expect(allows)
