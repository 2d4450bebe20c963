"""The pods of policy_cases.py on three nodes, and real packets between all of them."""

import collections
import contextlib
import itertools
import os
import select
import socket
import struct
import time

import lab
from places import TCP, UDP, Place
from policy_cases import EVERYBODY, NODES, PORTS, labels, spec

V4, V6 = socket.AF_INET, socket.AF_INET6
POLICIES = "/apis/networking.k8s.io/v1/namespaces/{}/networkpolicies"
# The flag with which `stranger` can reach pods.
TRUSTED = "--trusted-cidr=198.18.0.2/32,2001:db8:7::2/128"
IDLE = "trap exit TERM; sleep 3600 & wait"

Probe = collections.namedtuple("Probe", "client server port family by_service")


def by_family(addresses):
    return {V6 if ":" in address else V4: address for address in addresses}


def open_socket(place, *arguments):
    with place.entered():
        return new_socket(*arguments)


def new_socket(family, kind, port=0, address=""):
    """Returns a socket that never blocks. With a port it is a server's."""
    made = socket.socket(family, kind | socket.SOCK_NONBLOCK)
    # Without this the lab would run out of ports that are not in TIME_WAIT.
    made.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    if family == V6:
        made.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
    if port:
        made.bind((address, port))
        if kind == TCP:
            made.listen(1000)
    return made


def pod(name, node, script=IDLE, **more):
    return lab.pod(name, script, nodeName=node, metadata={"labels": {"pod": name}},
                   main={"ports": [{"name": "second", "containerPort": 81}]}, **more)


def service(name):
    ports = [{"name": f"p{index}", "protocol": "TCP" if kind == TCP else "UDP",
              "port": 1000 + number, "targetPort": number}
             for index, (kind, number) in enumerate(PORTS)]
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"selector": {"pod": name}, "ports": ports, "ipFamilyPolicy": "PreferDualStack"}}


@contextlib.contextmanager
def stranger(host, families):
    """Yields a namespace that has `host` for its gateway, and that namespace's addresses."""
    stems = {V4: ("198.18.0.", "/24"), V6: ("2001:db8:7::", "/64 nodad")}
    place = Place(f"{lab.SCRATCH}/stranger", None)
    os.mknod(place.path)
    lab.run("unshare", f"--net={place.path}", "true")
    host.ip(f"link add stranger up type veth peer name eth0 netns {place.path}")
    try:
        place.ip("link set eth0 up")
        for stem, rest in map(stems.get, families):
            host.ip(f"address add {stem}1{rest} dev stranger")
            place.ip(f"address add {stem}2{rest} dev eth0")
            place.ip(f"route add default via {stem}1")
        yield place, {family: stems[family][0] + "2" for family in families}
    finally:
        host.ip("link delete stranger")
        lab.run("umount", place.path)
        os.remove(place.path)


class Scene:
    """It is mixed into a `lab.Case`. Every test begins and ends without policies."""

    families = (V4,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.prefix = cls.namespace + "-"
        cls.nodes = {name: Place.of_node(cls.cluster, name) for name in ("n1", "n2", "n3")}
        cls.places, cls.addresses, cls.cluster_ips = {}, {}, {}
        cls.places["outside"], cls.addresses["outside"] = cls.enterClassContext(
            stranger(cls.nodes["n1"], cls.families))
        cls.add_pods()
        cls.listeners = [cls.enterClassContext(open_socket(place, family, *port))
                         for place in cls.places.values() for family in cls.families for port in PORTS]
        # A pod reaches itself through its Service too. Nothing outside can reach a cluster IP.
        everything = itertools.product(EVERYBODY, EVERYBODY, PORTS, cls.families, (False, True))
        cls.probes = [probe for probe in itertools.starmap(Probe, everything)
                      if ("outside" not in probe if probe.by_service else probe.client != probe.server)]
        if lab.WHOLE:
            cls.add_crowd()

    def setUp(self):
        self.addCleanup(self.enforce, [])
        self.expect(lambda *_: True)

    @classmethod
    @contextlib.contextmanager
    def within(cls, namespace):
        home, cls.namespace = cls.namespace, cls.prefix + namespace
        try:
            yield
        finally:
            cls.namespace = home

    @classmethod
    def add_pods(cls):
        for name in "xyz":
            cls.create({"apiVersion": "v1", "kind": "Namespace",
                        "metadata": {"name": cls.prefix + name, "labels": {"ns": name}}})
            if cls.flags is None:
                cls.addClassCleanup(cls.delete, cls.prefix + name, "namespaces")
        for name, node in NODES.items():
            with cls.within(name[0]):
                lab.until(lambda: cls.get("default", "serviceaccounts"), "the service account")
                made = cls.create(pod(name[2], node), service(name[2]))
                cls.cluster_ips[name] = by_family(made["spec"]["clusterIPs"])
        for name in NODES:
            with cls.within(name[0]):
                cls.places[name] = Place.of_pod(cls, name[2])
                cls.addresses[name] = by_family(each["ip"] for each in cls.get(name[2])["status"]["podIPs"])

    @classmethod
    def add_crowd(cls):
        """The 1,000 pods have addresses and do not run. The 200 policies are in force on every node."""
        for node in cls.nodes:
            cls.create(pod(f"busy-{node}", node))
        for number in range(1000):
            name = f"crowd-{number}"
            own = {V4: f"10.244.{100 + number // 250}.{1 + number % 250}", V6: f"fd00:10:244:64::{number + 1}"}
            cls.create(lab.pod(name, schedulerName="nobody", metadata={"labels": {"team": f"t{number % 200}"}}))
            cls.patch(f"{name}/status", {"status": {
                "podIP": own[V4], "podIPs": [{"ip": own[family]} for family in cls.families]}})
        for number in range(200):
            rule = {"from": [{"podSelector": labels(team=f"t{number}")}], "ports": [{"port": 2000 + number}]}
            cls.cluster.call("POST", POLICIES.format(cls.namespace),
                             {"metadata": {"name": f"team-{number}"}, "spec": spec("Ingress", rule, pods={})})
        for node in cls.nodes:
            lab.until(lambda: cls.nft(node, "list ruleset ip").count("/peer-0 {") == 200,
                      f"200 policies in the kernel of {node}")

    @classmethod
    def nft(cls, node, command):
        with cls.nodes[node].entered():
            return lab.run("nft", command).stdout

    @classmethod
    def tables(cls, node):
        return [line for line in cls.nft(node, "list tables").splitlines() if "keelson-policy" in line]

    def enforce(self, policies):
        """Replaces all policies by these, which are named p0, p1 and so on."""
        for name in "xyz":
            self.cluster.call("DELETE", POLICIES.format(self.prefix + name))
        for number, (name, wanted) in enumerate(policies):
            self.cluster.call("POST", POLICIES.format(self.prefix + name),
                              {"metadata": {"name": f"p{number}"}, "spec": wanted})

    def passing(self):
        """Tries all connections at once, and returns those that got through."""
        with contextlib.ExitStack() as sockets:
            calls, dialling = {}, select.poll()
            callers = []
            # Entering a namespace costs more than a connection, and would count as delay.
            for client, probes in itertools.groupby(self.probes, lambda probe: probe.client):
                with self.places[client].entered():
                    callers += [sockets.enter_context(new_socket(each.family, each.port[0])) for each in probes]
            for number, (probe, own) in enumerate(zip(self.probes, callers)):
                kind, port = probe.port
                at = ((self.cluster_ips[probe.server][probe.family], 1000 + port) if probe.by_service
                      else (self.addresses[probe.server][probe.family], port))
                if kind == UDP:
                    own.sendto(str(number).encode(), at)
                else:
                    own.connect_ex(at)
                    calls[own.fileno()] = probe
                    dialling.register(own, select.POLLOUT)
            # A veth hands a packet on within the call that sends it, so nothing is under way now.
            passed = {calls[number] for number, state in dialling.poll(0) if state == select.POLLOUT}
            # Clients close first. After a reset from the server, conntrack treats a SYN that reuses
            # the source port within 10 s as part of the old connection, which no policy checks.
            sockets.close()
            for listener in self.listeners:
                with contextlib.suppress(BlockingIOError):
                    while True:
                        if listener.type == UDP:
                            passed.add(self.probes[int(listener.recv(10))])
                        else:
                            listener.accept()[0].close()
            return passed

    def expect(self, allows, also=lambda probe: False):
        """Waits until exactly those connections pass that `allows(client, server, port)`."""
        wanted = {probe for probe in self.probes
                  if probe.client == probe.server or allows(*probe[:3]) or also(probe)}
        deadline = time.monotonic() + lab.DEADLINE_SECONDS
        while (passed := self.passing()) != wanted:
            faults = {"refused": sorted(wanted - passed), "let through": sorted(passed - wanted)}
            self.assertLess(time.monotonic(), deadline, "".join(
                f"\n{len(found)} {how}, such as {probe}" for how, found in faults.items() for probe in found[:6]))
        return wanted
