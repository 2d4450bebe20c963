"""Nodes, pods and Services reach each other over three nodes: by host routes, VXLAN and CNI."""

import contextlib
import errno
import itertools
import json
import socket
import struct
import tempfile
from pathlib import Path

import lab
import three_nodes
from places import TCP, UDP, Place

NODES = ("n1", "n2", "n3")
IP_MTU_DISCOVER, IP_PMTUDISC_DO = 10, 2
IP_AND_UDP_HEADER_BYTES = 28
HOST_PORT = 8007


def pod(name, node, **main):
    return lab.pod(name, "trap exit TERM; sleep 3600 & wait", nodeName=node, main=main,
                   metadata={"labels": {"name": name}})


def service(name):
    ports = [{"name": protocol.lower(), "protocol": protocol, "port": 80, "targetPort": 7}
             for protocol in ("TCP", "UDP")]
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"type": "NodePort", "selector": {"name": name}, "ports": ports}}


def reaches(client, server, at):
    with contextlib.suppress(OSError):
        return client.reach(server, at)


def mtu(place):
    return place.ip("link show eth0")[0]["mtu"]


def carry_only_node_addresses(place, node):
    """Gives a node a network like a cloud's, which carries only node addresses."""
    with place.entered():
        Path("/proc/sys/net/ipv4/conf/all/rp_filter").write_text("2")
        if node != "n1":
            lab.run("nft", "-f", "-", input="""table ip cloud {
                chain arriving {
                    type filter hook prerouting priority -500
                    iifname != eth0 accept
                    ip saddr 10.244.0.0/16 drop
                    ip daddr 10.244.0.0/16 drop
                    ip frag-off & 0x3fff != 0 drop
                }
            }""")


class Pairs:
    """Each node has a pod, and a Service with one endpoint. A Service asks by that endpoint."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = {name: Place.of_node(cls.cluster, name) for name in NODES}
        cls.services = {name: cls.create(service(f"endpoint-{name}"))["spec"] for name in NODES}
        for name in NODES:
            cls.populate(name)
        cls.pods, cls.endpoints = ({name: Place.of_pod(cls, f"{role}-{name}") for name in NODES}
                                   for role in ("pod", "endpoint"))
        for near, far in itertools.product(NODES, NODES):
            lab.until(lambda: reaches(cls.pods[near], cls.endpoints[far], cls.cluster_ip(far)),
                      f"the Service of {far} on {near}")

    @classmethod
    def populate(cls, node):
        cls.create(pod(f"pod-{node}", node), pod(f"endpoint-{node}", node))

    @classmethod
    def cluster_ip(cls, node):
        return cls.services[node]["clusterIP"], 80

    def gateway(self, node):
        return self.pods[node].ip("route show default")[0]["gateway"]

    def test_nine_pairs_meet_under_their_own_addresses(self):
        places = {"node": self.nodes, "pod": self.pods, "service": self.endpoints}
        for source, target, near, far in itertools.product(places, places, NODES, NODES):
            client, server = places[source][near], places[target][far]
            at = self.cluster_ip(far) if target == "service" else (server.address, 7)
            seen_as = client.address
            if near == far and (source, target) == ("node", "pod"):
                seen_as = self.gateway(near)
            elif near == far and source == target == "service":
                seen_as = self.nodes[near].address
            with self.subTest(f"{source} on {near} to {target} on {far}"):
                self.assertEqual([client.reach(server, at, kind) for kind in (TCP, UDP)],
                                 [seen_as, seen_as])

    def test_a_node_port_leads_from_every_node_to_every_node(self):
        for near, entry, far in itertools.product(NODES, repeat=3):
            at = self.nodes[entry].address, self.services[far]["ports"][0]["nodePort"]
            for client in self.nodes[near], self.pods[near]:
                with self.subTest(f"{client.address} by {entry} to {far}"):
                    client.reach(self.endpoints[far], at)

    def test_a_packet_as_large_as_a_pod_may_send_arrives_whole(self):
        for near, far in itertools.product(NODES, NODES):
            data = bytes(mtu(self.pods[near]) - IP_AND_UDP_HEADER_BYTES)
            with self.endpoints[far].socket(UDP, 7) as server, self.pods[near].socket(UDP) as client:
                for end in server, client:
                    end.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO)
                client.sendto(data, self.cluster_ip(far))
                server.sendto(*server.recvfrom(65536))
                self.assertEqual(client.recv(65536), data)


class HostRoutes(Pairs, lab.Case):
    def test_each_node_has_its_range_and_routes_those_of_the_others(self):
        ranges = {"n1": "10.244.0.0/24", "n2": "10.244.1.0/24", "n3": "10.244.2.0/24"}
        for name, node in self.nodes.items():
            spec = self.get(name, "nodes")["spec"]
            self.assertEqual((spec["podCIDR"], spec["podCIDRs"]), (ranges[name], [ranges[name]]))
            self.assertEqual(
                {each["dst"]: each["gateway"] for each in node.ip("route show proto 107")
                 if "gateway" in each},
                {ranges[other]: self.nodes[other].address for other in NODES if other != name})
            with node.socket(UDP) as client:
                self.assertEqual(client.connect_ex(("10.244.99.2", 7)), errno.EHOSTUNREACH)

    def test_the_outside_sees_the_host(self):
        for place in self.pods.values():
            self.assertEqual(place.reach(three_nodes.OUTSIDE), "192.0.2.1")

    def test_a_host_port_is_not_at_a_local_service_address(self):
        self.create(pod("ported", "n2", ports=[{"containerPort": 7, "hostPort": HOST_PORT}]))
        server = Place.of_pod(self, "ported")
        for client in self.nodes["n2"], self.pods["n2"]:
            client.reach(server, (self.nodes["n2"].address, HOST_PORT))
            # The name server's address is local with either back end.
            with self.assertRaises(ConnectionRefusedError):
                client.reach(server, ("10.96.0.10", HOST_PORT))


class VXLAN(Pairs, lab.Case):
    flags = ("--nodes", "3", "--overlay", "vxlan")
    own_host = True

    @classmethod
    def populate(cls, node):
        carry_only_node_addresses(cls.nodes[node], node)
        super().populate(node)

    def test_pods_leave_room_for_the_wrapping(self):
        self.assertEqual([mtu(place) for place in self.pods.values()], [1450] * 3)

    def test_a_pod_cannot_feed_the_tunnel(self):
        with self.pods["n1"].socket(UDP, 8472) as server, self.pods["n2"].socket(UDP) as client:
            ours, other = (struct.pack("!II", 1 << 27, number << 8) for number in (107, 1))
            for header in ours, other:
                client.sendto(header, (self.pods["n1"].address, 8472))
            self.assertEqual(server.recv(100), other)


class Plugins(Pairs, lab.Case):
    """The pods of n2 are on a bridge, and those of the other nodes on links of their own."""

    own_host = True

    @classmethod
    def setUpClass(cls):
        lab.need("/usr/lib/cni/ptp", "containernetworking-plugins")
        cls.folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        cls.flags = ("--nodes", "3", f"--agent-flag=cni-conf-dir={cls.folder}",
                     "--agent-flag=cni-bin-dir=/usr/lib/cni")
        super().setUpClass()

    @classmethod
    def populate(cls, node):
        plugin = {"type": "ptp"}
        if node == "n2":
            plugin = {"type": "bridge", "isGateway": True, "hairpinMode": True}
            with cls.nodes[node].entered():
                switch = Path("/proc/sys/net/bridge/bridge-nf-call-iptables")
                assert switch.exists(), "a bridge needs this: modprobe br_netfilter"
                switch.write_text("0")
        (cls.folder / "pods.conf").write_text(json.dumps({
            "cniVersion": "1.0.0", "name": node, **plugin, "capabilities": {"ipRanges": True},
            "ipam": {"type": "host-local", "dataDir": str(cls.folder),
                     "routes": [{"dst": "0.0.0.0/0"}]}}))
        super().populate(node)
        for role in "pod", "endpoint":
            cls.wait(f"{role}-{node}")


class Chain(Pairs):
    """All nodes use the CNI plugins in `plugins`."""

    own_host = True
    overlay = "none"

    @classmethod
    def setUpClass(cls):
        lab.need("/usr/lib/cni/bridge", "containernetworking-plugins")
        directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (directory / "pods.conflist").write_text(
            json.dumps({"cniVersion": cls.version, "name": "pods", "plugins": cls.plugins(str(directory))}))
        cls.flags = ("--nodes", "3", "--overlay", cls.overlay, f"--agent-flag=cni-conf-dir={directory}",
                     "--agent-flag=cni-bin-dir=/usr/lib/cni")
        super().setUpClass()


@lab.slow(10)
class KeelsonPlugin(Chain, lab.Case):
    version = "1.1.0"

    @staticmethod
    def plugins(directory):
        return [{"type": "keelson", "dataDir": directory, "capabilities": {"ipRanges": True},
                 "clusterCIDRs": ["10.244.0.0/16"], "nonMasqueradeCIDRs": ["10.243.0.0/24"]}]


@lab.slow(10)
class BridgeWithARPSuppression(Chain, lab.Case):
    version = "1.0.0"

    @staticmethod
    def plugins(directory):
        return [{"type": "bridge", "isGateway": True, "hairpinMode": True, "capabilities": {"ipRanges": True},
                 "ipam": {"type": "host-local", "dataDir": directory, "routes": [{"dst": "0.0.0.0/0"}]}},
                {"type": "keelson", "mode": "arp-suppression", "dataDir": directory}]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The plugin never removes its bridge.
        cls.addClassCleanup(cls.nodes["n1"].ip, "link delete cni0")
