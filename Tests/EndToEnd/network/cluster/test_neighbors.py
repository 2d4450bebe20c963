"""A machine that uses a node as its gateway reaches only published ports, and nothing behind the node."""

import contextlib
import errno
import itertools
import json
import select
import socket
import struct
import sys
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

import isolation
import lab
from places import TCP, UDP, Place
from policy_scene import IDLE, V4, V6, open_socket

sys.path.append(str(Path(__file__).resolve().parent.parent))
import rig

HOST = Place("/proc/thread-self/ns/net", None)
FORWARDING = [Path("/proc/sys/net/ipv4/ip_forward"), Path("/proc/sys/net/ipv6/conf/all/forwarding")]
PORT, HOST_PORT = 7, 8007


def addresses(network: int, machine: int) -> list[str]:
    return [f"198.18.{network}.{machine}", f"2001:db8:{network}::{machine}"]


def family_of(address: str) -> int:
    return V6 if ":" in address else V4


def assign(place: Place, device: str, network: int, machine: int) -> None:
    for address, rest in zip(addresses(network, machine), ("/24", "/64 nodad")):
        place.ip(f"address add {address}{rest} dev {device}")


@contextlib.contextmanager
def machine(link: str, network: int, number: int = 2, bridge: str = "") -> Iterator[Place]:
    """Yields a namespace that listens on `PORT`, and has the host as its gateway."""
    place = Place(tempfile.mkstemp(dir=lab.SCRATCH)[1], addresses(network, number)[0])
    with contextlib.ExitStack() as stack:
        lab.run("unshare", f"--net={place.path}", "true")
        stack.callback(lab.run, "umount", place.path)
        HOST.ip(f"link add {link} up {bridge and 'master ' + bridge} type veth peer name eth0 netns {place.path}")
        stack.callback(HOST.ip, f"link delete {link}")
        place.ip("link set eth0 up")
        assign(place, "eth0", network, number)
        if not bridge:
            assign(HOST, link, network, 1)
        for gateway in addresses(network, 1):
            place.ip(f"route add default via {gateway}")
            stack.enter_context(open_socket(place, family_of(gateway), TCP, PORT))
        yield place


def connected(client: Place, targets: set, expected: set) -> set:
    """Tries all targets at once, and returns those that have accepted when the expected ones have."""
    with contextlib.ExitStack() as stack:
        # The expected ones are last, so that the others have had at least as much time.
        sockets = {target: stack.enter_context(open_socket(client, family_of(target[0]), TCP))
                   for target in [*targets - expected, *expected]}

        def accepted() -> set:
            return {target for target, each in sockets.items() if each.connect_ex(target) in (0, errno.EISCONN)}
        lab.until(lambda: expected <= accepted(), lambda: f"connections to {expected - accepted()}")
        return accepted()


class Assertions:
    maxDiff = None

    def assert_reaches(self, client: Place, allowed: set, denied: set) -> None:
        # The first round waits for rules and fills the neighbor caches.
        connected(client, allowed | denied, allowed)
        self.assertEqual(connected(client, allowed | denied, allowed), allowed)


class Matrix(Assertions):
    """It is mixed into a `lab.Case` with a dual-stack cluster of two nodes."""

    own_host = True

    @classmethod
    def enterClassContext(cls, manager):
        # A new namespace inherits this setting from the machine that runs the tests.
        if isinstance(manager, lab.Cluster):
            FORWARDING[0].write_text("0")
            cls.addClassCleanup(cls.check_that_forwarding_is_off)
        return super().enterClassContext(manager)

    @staticmethod
    def check_that_forwarding_is_off() -> None:
        assert [path.read_text() for path in FORWARDING] == ["0\n", "0\n"], "down has left forwarding on"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.neighbor, cls.trusted, cls.far = (
            cls.enterClassContext(machine(name, network)) for network, name in enumerate(("lan", "office", "far"), 1))
        cls.pods, cls.private, cls.published = {}, set(), set()
        for number, node in enumerate(("n1", "n2"), 1):
            ports = [{"containerPort": PORT, "hostPort": HOST_PORT}]
            cls.create(lab.pod(node, IDLE, nodeName=node, metadata={"labels": {"pod": node}}, main={"ports": ports}))
            external = [f"203.0.113.{number}", f"2001:db8:113::{number}"]
            service = cls.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": node}, "spec": {
                "type": "NodePort", "selector": {"pod": node}, "ports": [{"port": PORT}], "externalIPs": external,
                "ipFamilyPolicy": "RequireDualStack"}})["spec"]
            cls.published |= {(address, PORT) for address in external}
            cls.published |= set(itertools.product(addresses(1, 1), (service["ports"][0]["nodePort"], HOST_PORT)))
            cls.private |= {(address, PORT) for address in service["clusterIPs"]}
            cls.private |= {(f"10.243.0.{number}", port) for port in (10249, 9153)}
        for node in "n1", "n2":
            cls.pods[node] = Place.of_pod(cls, node)
            for each in cls.get(node)["status"]["podIPs"]:
                cls.enterClassContext(open_socket(cls.pods[node], family_of(each["ip"]), TCP, PORT))
                cls.private.add((each["ip"], PORT))
        cls.private |= {("10.243.0.1", cls.cluster.port), ("10.96.0.1", 443), ("10.96.0.10", 53)}
        cls.behind = {(address, PORT) for address in addresses(3, 2)}

    def test_a_neighbor_reaches_only_published_ports(self):
        self.assert_reaches(self.trusted, self.private, self.behind)
        self.assert_reaches(self.neighbor, self.published, self.private | self.behind)

    def test_pods_reach_the_cluster_and_the_outside(self):
        for pod in self.pods.values():
            self.assert_reaches(pod, self.private | self.behind, set())

    def test_the_rules_return_after_a_flush(self):
        lab.run("nft", "delete table ip keelson-filter; delete table ip6 keelson-filter")
        lab.until(lambda: lab.run("nft", "list tables").stdout.count("keelson-filter") == 2, "the tables")
        self.assert_reaches(self.neighbor, self.published, self.private | self.behind)

    def assert_dropped(self, send) -> None:
        """A datagram that got through would reach the pod before the one that follows it."""
        pod = self.pods["n1"]
        with pod.socket(UDP, PORT) as server, self.trusted.socket(UDP) as client:
            for _ in range(2):
                send((pod.address, PORT))
                client.sendto(b"trusted", (pod.address, PORT))
                self.assertEqual(server.recv(100), b"trusted")
            self.assertEqual(select.select([server], [], [], 0)[0], [])


TRUSTED = "--trusted-cidr=198.18.2.0/24,2001:db8:2::/64"


class VXLAN(Matrix, lab.Case):
    flags = ("--nodes=2", "--dual-stack", "--overlay=vxlan", TRUSTED)

    def test_the_address_of_a_pod_or_a_node_is_not_enough(self):
        for source in self.pods["n2"].address, "10.243.0.2":
            self.neighbor.ip(f"address add {source} dev eth0")
            self.addCleanup(self.neighbor.ip, f"address delete {source}/32 dev eth0")
            with self.subTest(source), self.neighbor.socket(UDP, address=source) as client:
                self.assert_dropped(lambda target, client=client: client.sendto(b"neighbor", target))

    def test_only_nodes_can_use_the_tunnel(self):
        (device,) = HOST.ip("link show keelson-vxlan")

        def send(place, target):
            ends = socket.inet_aton("10.244.1.99") + socket.inet_aton(target[0])
            header = struct.pack("!BBHIBB", 0x45, 0, 20 + 8 + 8, 0, 64, socket.IPPROTO_UDP)
            checksum = struct.pack("!H", -int.from_bytes(header + ends) % 0xFFFF)
            packet = header + checksum + ends + struct.pack("!4H", PORT, target[1], 16, 0) + b"tunneled"
            frame = bytes.fromhex(device["address"].replace(":", "") + "020000000001 0800") + packet
            with place.socket(UDP) as client:
                client.sendto(struct.pack("!II", 8 << 24, 107 << 8) + frame, (addresses(1, 1)[0], 8472))
        with self.pods["n1"].socket(UDP, PORT) as server:
            send(self.trusted, (self.pods["n1"].address, PORT))
            self.assertEqual(server.recv(100), b"tunneled")
        self.assert_dropped(lambda target: send(self.neighbor, target))


@lab.slow(15)
class HostRoutes(Matrix, lab.Case):
    flags = ("--nodes=2", "--dual-stack", TRUSTED)


@lab.slow(10)
class PluginWithOwnRange(Assertions, lab.Case):
    """A CNI plugin that ignores the node's pod range, and enables forwarding itself."""

    own_host = True

    @classmethod
    def setUpClass(cls):
        lab.need("/usr/lib/cni/ptp", "containernetworking-plugins")
        folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (folder / "pods.conflist").write_text(json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [{
            "type": "ptp", "ipam": {"type": "host-local", "dataDir": str(folder), "subnet": "10.88.0.0/24",
                                    "routes": [{"dst": "0.0.0.0/0"}]}}]}))
        cls.flags = (f"--agent-flag=cni-conf-dir={folder}", "--agent-flag=cni-bin-dir=/usr/lib/cni")
        super().setUpClass()

    def test_its_pods_reach_services_and_the_outside(self):
        far = self.enterContext(machine("far", 3))
        self.create(lab.pod("client", IDLE))
        self.assert_reaches(Place.of_pod(self, "client"), {(far.address, PORT), ("10.96.0.1", 443), ("10.96.0.10", 53)}, set())


class Forwarding(Assertions, unittest.TestCase):
    """What a proxy does to the forwarding between the host's other networks."""

    def setUp(self):
        self.enterContext(isolation.another_network())
        FORWARDING[0].write_text("0")
        self.near, self.far = (self.enterContext(machine(name, network)) for network, name in enumerate(("near", "far"), 1))
        HOST.ip(f"address add {rig.NODE_ADDRESS}/24 dev near")
        self.enterContext(open_socket(HOST, V4, TCP, PORT))
        self.addCleanup(self.clean_up)

    def clean_up(self):
        lab.run(lab.KEELSON, "proxy", "--cleanup")

    def assert_forwards(self, client: Place, server: Place, forwards: bool) -> None:
        host, target = {(rig.NODE_ADDRESS, PORT)}, {(server.address, PORT)}
        self.assert_reaches(client, host | target if forwards else host, set() if forwards else target)

    def add_bridge(self, name: str, network: int) -> list[Place]:
        """Returns two machines on a new bridge."""
        HOST.ip(f"link add {name} up type bridge")
        self.addCleanup(lab.run, "ip", "link", "delete", name, check=False)
        assign(HOST, name, network, 1)
        return [self.enterContext(machine(f"port{network}{number}", network, number, name)) for number in (2, 3)]

    def test_the_host_does_not_become_a_router(self):
        with rig.Proxy("nftables") as proxy:
            self.assertEqual(FORWARDING[0].read_text(), "1\n")
            self.assert_forwards(self.near, self.far, False)
            proxy.kill()
            self.assert_forwards(self.near, self.far, False)
            lab.run("nft", "flush", "ruleset")
            proxy.start()
            self.assert_forwards(self.near, self.far, False)
        self.clean_up()
        self.assertEqual((FORWARDING[0].read_text(), lab.run("nft", "list tables").stdout), ("0\n", ""))

    def test_a_router_stays_a_router(self):
        FORWARDING[0].write_text("1")
        with rig.Proxy("nftables"):
            self.assert_forwards(self.near, self.far, True)
        self.clean_up()
        self.assert_forwards(self.near, self.far, True)

    def test_an_interface_that_forwarded_continues_to(self):
        for name in "near", "far":
            Path(f"/proc/sys/net/ipv4/conf/{name}/forwarding").write_text("1")
        other = self.enterContext(machine("other", 3))
        with rig.Proxy("nftables"):
            self.assert_forwards(self.near, self.far, True)
            self.assert_forwards(other, self.far, False)
        self.clean_up()
        self.assert_forwards(self.near, self.far, True)
        self.assert_forwards(other, self.far, False)

    def test_a_bridge_still_switches_but_does_not_route(self):
        (first, second), (other, _) = self.add_bridge("br0", 3), self.add_bridge("br-lan", 4)
        with rig.Proxy("nftables"):
            self.assert_forwards(first, second, True)
            self.assert_forwards(first, other, False)
            self.assert_forwards(other, first, False)

    def test_docker_works_if_it_starts_later_and_also_after_the_cleanup(self):
        with rig.Proxy("nftables"):
            container, _ = self.add_bridge("docker0", 3)
            self.assert_forwards(container, self.far, True)
        self.clean_up()
        self.assert_forwards(container, self.far, True)
        self.assert_forwards(self.near, self.far, False)
        self.assert_forwards(self.near, container, False)
