"""Pods, their host and an outside reach each other, by the node's own routes and by CNI plugins."""

import errno
import json
import os
import signal
import socket
import struct
import tempfile
import unittest
import urllib.request
from pathlib import Path

import isolation
import lab
import places
from places import HOST, TCP, UDP, Place

GATEWAY = "169.254.1.1"
SAMPLES = Path(__file__).parents[3] / "Fixtures/samples"


def setUpModule():
    global OUTSIDE
    OUTSIDE = unittest.enterModuleContext(places.outside())


def pod(name, *ports, **spec):
    """Returns a pod that ends at once when it is asked to."""
    return lab.pod(name, "trap exit TERM; sleep 3600 & wait", main={"ports": ports}, **spec)


def port(number, protocol="TCP", **fields):
    return {"containerPort": 7, "hostPort": number, "protocol": protocol, **fields}


def fetch(url):
    with urllib.request.urlopen(url, timeout=10) as answer:
        return answer.read().decode()


def sctp_init(to_port):
    """Returns the first packet of an association (RFC 9260). Many kernels have no SCTP sockets."""
    head = struct.pack("!HHI", 5000, to_port, 0)
    chunk = struct.pack("!BBHIIHHI", 1, 0, 20, 1, 1500, 1, 1, 1)
    checksum = 0xFFFFFFFF
    for byte in head + bytes(4) + chunk:
        checksum ^= byte
        for _ in range(8):
            checksum = checksum >> 1 ^ (0x82F63B78 if checksum & 1 else 0)
    return head + struct.pack("<I", checksum ^ 0xFFFFFFFF) + chunk


class Case(lab.Case):
    def start(self, wanted):
        return Place.of_pod(self, self.create(wanted)["metadata"]["name"])

    def remove(self, name):
        folder = self.pod_folder(name)
        self.delete(name)
        lab.until(lambda: not os.path.exists(folder), lambda: f"the end of {self.describe(name)}")

    def wait_complaint(self, name, text):
        self.wait(name, lambda found: text in json.dumps(found["status"]))


class Routed(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.create(pod("client"), pod("stray", port(8010)), pod(
            "server", port(8001), port(8001, "UDP"), port(8002, "SCTP"),
            port(8003, hostIP=HOST.address), port(8004, "UDP", hostIP="127.0.0.1")))
        cls.client, cls.stray, cls.server = (
            Place.of_pod(cls, name) for name in ("client", "stray", "server"))

    def test_ip_reads_a_routed_veth_with_the_mtu_of_the_way_out(self):
        (inner,) = self.client.ip("-4 address show dev eth0")
        (route,) = HOST.ip(f"route show {self.client.address}")
        (outer,) = HOST.ip(f"address show dev {route['dev']} type veth")
        self.assertEqual(inner["link_index"], outer["ifindex"])
        for end, address in (inner, self.client.address), (outer, GATEWAY):
            self.assertEqual(end["mtu"], places.OUTSIDE_MTU)
            self.assertEqual([(each["local"], each["prefixlen"]) for each in end["addr_info"]],
                             [(address, 32)])
        self.assertEqual([(each["dst"], each.get("gateway")) for each in self.client.ip("route")],
                         [("default", GATEWAY), (GATEWAY, None)])

    def test_only_traffic_to_the_outside_is_masqueraded(self):
        self.assertEqual(self.client.reach(self.server), self.client.address)
        self.assertEqual(self.client.reach(HOST), self.client.address)
        self.assertEqual(self.client.reach(OUTSIDE), HOST.address)
        self.assertEqual(HOST.reach(self.client), GATEWAY)

    def test_a_host_port_is_reached_from_everywhere(self):
        for client, dialled, seen_as in [
                (OUTSIDE, HOST.address, OUTSIDE.address), (HOST, HOST.address, HOST.address),
                (self.client, HOST.address, self.client.address),
                (HOST, "127.0.0.1", GATEWAY), (self.server, HOST.address, GATEWAY)]:
            for kind in TCP, UDP:
                with self.subTest(client=client.address, dialled=dialled, kind=kind):
                    self.assertEqual(client.reach(self.server, (dialled, 8001), kind), seen_as)

    def test_a_host_port_carries_sctp(self):
        raw = {"kind": socket.SOCK_RAW, "protocol": socket.IPPROTO_SCTP}
        with self.server.socket(**raw) as listener, OUTSIDE.socket(**raw) as client:
            client.sendto(sctp_init(8002), (HOST.address, 0))
            self.assertEqual(listener.recv(100)[20:], sctp_init(7))

    def test_a_host_port_keeps_to_its_addresses(self):
        OUTSIDE.reach(self.server, (HOST.address, 8003))
        HOST.reach(self.server, ("127.0.0.1", 8004), UDP)
        for client, at in [(HOST, ("127.0.0.1", 8003)), (OUTSIDE, (HOST.address, 8002)),
                           (self.client, (OUTSIDE.address, 8001))]:
            self.assertRaises(ConnectionRefusedError, client.reach, self.server, at)

    def test_the_hosts_loopback_stays_its_own(self):
        self.stray.lead_loopback_to(GATEWAY)
        OUTSIDE.lead_loopback_to(HOST.address)
        for client, server, number, allowed in (self.stray, HOST, 7, 7), (OUTSIDE, self.server, 8004, 8001):
            with server.socket(UDP, 7) as listener, client.socket(UDP) as sender:
                sender.sendto(b"by loopback", ("127.0.0.1", number))
                sender.sendto(b"directly", (HOST.address, allowed))
                self.assertEqual(listener.recv(100), b"directly")

    def test_a_pod_sends_only_under_its_own_address(self):
        self.stray.ip(f"address add {self.client.address}/32 dev eth0")
        self.addCleanup(self.stray.ip, f"address delete {self.client.address}/32 dev eth0")
        with self.server.socket(UDP, 7) as listener, self.stray.entered():
            for source in self.client.address, self.stray.address:
                with socket.socket(type=UDP) as sender:
                    sender.bind((source, 0))
                    sender.sendto(b"hello", (self.server.address, 7))
            self.assertEqual(listener.recvfrom(100)[1][0], self.stray.address)

    def test_a_successor_gets_another_address_and_the_clients_of_the_port(self):
        addresses = set()
        client = self.enterContext(OUTSIDE.socket(UDP))
        for name in "first", "second":
            # The host answers while no pod has the port, and so the kernel tracks the flow.
            with HOST.socket(UDP, 8020) as listener:
                client.sendto(b"to the host", (HOST.address, 8020))
                listener.sendto(*listener.recvfrom(100))
            place = self.start(pod(name, port(8020, "UDP")))
            with place.socket(UDP, 7) as listener:
                client.sendto(b"to the pod", (HOST.address, 8020))
                self.assertEqual(listener.recv(100), b"to the pod")
            addresses.add(place.address)
            self.remove(name)
        self.assertEqual(len(addresses), 2)

    def test_nothing_is_left_of_a_deleted_pod(self):
        place = self.start(pod("brief", port(8030)))
        marks = self.pod_folder("brief"), HOST.ip(f"route show {place.address}")[0]["dev"]

        def kinds():
            return {line.split()[0] for line in isolation.inventory()
                    if any(mark in line for mark in marks)}
        self.assertLessEqual({"mount", "link", "route", "nft"}, kinds())
        self.remove("brief")
        self.assertEqual(kinds(), set())
        with HOST.socket(UDP) as client:
            self.assertEqual(client.connect_ex((place.address, 7)), errno.EHOSTUNREACH)

    def test_a_new_agent_keeps_addresses_and_restores_flushed_rules(self):
        link = HOST.ip(f"route show {self.server.address}")[0]["dev"]
        lab.run("nft", "flush", "ruleset")
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)
        lab.until(lambda: link in lab.run("nft", "list", "tables").stdout, "the pod's table")
        self.assertEqual(Place.of_pod(self, "server").address, self.server.address)
        OUTSIDE.reach(self.server, (HOST.address, 8001))
        self.assertEqual(self.client.reach(OUTSIDE), HOST.address)

    def test_flushed_tables_come_back_by_themselves(self):
        def tables():
            return lab.run("nft", "list", "tables").stdout
        link = HOST.ip(f"route show {self.server.address}")[0]["dev"]
        lab.run("nft", "flush", "ruleset")
        for name in link, "keelson-node-", "keelson-bridge":
            lab.until(lambda: name in tables(), f"the table {name}")
        OUTSIDE.reach(self.server, (HOST.address, 8001))
        self.assertEqual(self.client.reach(OUTSIDE), HOST.address)

    def test_two_clusters_share_one_range(self):
        class Neighbour(Case):
            flags = ("--nodes", "2", "--cluster-cidr", "10.244.0.0/16")
        unreachable = HOST.ip("route show type unreachable")
        try:
            Neighbour.setUpClass()
            # The neighbour would else begin far from the addresses that are taken.
            network = Path(Neighbour.cluster.folder, "nodes/n1/network")
            network.mkdir(exist_ok=True)
            prefix, last = self.client.address.rsplit(".", 1)
            (network / "last-address").write_text(f"{prefix}.{int(last) - 1}")
            near, far = (Neighbour().start(pod(node, nodeName=node)) for node in ("n1", "n2"))
            self.assertRegex(f"{near.address} {far.address}", r"10\.244\.0\.\d+ 10\.244\.1\.2")
            self.assertEqual(self.client.reach(near), self.client.address)
            self.assertEqual(far.reach(self.client), far.address)
        finally:
            Neighbour.doClassCleanups()
        self.assertEqual(Neighbour.tearDown_exceptions, [])
        self.assertEqual(self.client.reach(OUTSIDE), HOST.address)
        self.assertEqual(HOST.ip("route show type unreachable"), unreachable)


class TakenRange(Case):
    flags = ("--cluster-cidr", "10.77.0.0/16")

    def test_a_pod_waits_while_the_range_is_the_hosts_or_full(self):
        HOST.ip("address add 10.77.9.9/16 dev uplink")
        lab.run("ip", "-batch", "-", input="".join(
            f"route add 10.77.0.{last} dev uplink\n" for last in range(2, 255)))
        self.create(pod("patient"))
        self.wait_complaint("patient", "overlaps the host's network 10.77.0.0/16")
        HOST.ip("address delete 10.77.9.9/16 dev uplink")
        self.wait_complaint("patient", "no IP address is available in 10.77.0.0/24")
        HOST.ip("route delete 10.77.0.99")
        self.assertEqual(Place.of_pod(self, "patient").address, "10.77.0.99")


class Plugins(Case):
    @classmethod
    def setUpClass(cls):
        lab.need("/usr/lib/cni/ptp", "containernetworking-plugins")
        lab.need("iptables", "iptables")
        cls.folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        cls.flags = (f"--agent-flag=cni-conf-dir={cls.folder}",
                     "--agent-flag=cni-bin-dir=/usr/lib/cni",
                     "--agent-flag=allowed-unsafe-sysctls=net.ipv4.conf.*")
        # portmap never removes the chains that its pods share.
        for table in "ip nat", "ip6 nat", "ip filter":
            cls.addClassCleanup(lab.run, "nft", f"delete table {table}", check=False)
        super().setUpClass()

    def configure(self, name, **network):
        draft = self.folder / "draft"
        draft.write_text(json.dumps({"cniVersion": "1.0.0", "name": "lab", **network}))
        return draft.rename(self.folder / name)

    def leases(self):
        return {path.name for path in self.folder.glob("lab/10.*")}

    def test_a_chain_is_called_and_undone_as_it_was(self):
        ptp = {"type": "ptp", "ipam": {
            "type": "host-local", "subnet": "10.88.0.0/24", "dataDir": str(self.folder),
            "routes": [{"dst": "0.0.0.0/0"}]}}
        portmap = {"type": "portmap", "capabilities": {"portMappings": True}}
        self.configure("2.conf", **ptp)
        single = self.start(pod("single", securityContext={
            "sysctls": [{"name": "net.ipv4.conf.eth0.arp_ignore", "value": "1"}]}))
        with single.entered():
            self.assertEqual(Path("/proc/sys/net/ipv4/conf/eth0/arp_ignore").read_text(), "1\n")

        self.configure("1.conflist", plugins=[ptp, portmap | {"markMasqBit": 99}])
        self.create(pod("chained", port(8040)))
        self.wait_complaint("chained", "the CNI plugin portmap failed on ADD: failed to parse config")
        mended = self.configure("1.conflist", plugins=[ptp, portmap])
        chained = Place.of_pod(self, "chained")
        self.assertEqual(self.leases(), {single.address, chained.address})
        self.assertEqual(single.reach(chained), single.address)
        self.assertEqual(OUTSIDE.reach(chained, (HOST.address, 8040)), OUTSIDE.address)

        mended.unlink()
        self.remove("chained")
        self.assertEqual(self.leases(), {single.address})
        self.assertNotIn("8040", lab.run("iptables", "-t", "nat", "-S").stdout)

        # Without any settings at hand, `down` gives the last address back.
        self.cluster.down()
        self.assertEqual(self.leases(), set())


class Samples(Case):
    def test_an_ambassador_tries_the_next_server(self):
        remote = self.start(lab.pod("remote", "httpd -h /www; echo serving; sleep 3600")).address
        self.wait_log("remote", "serving")
        self.kubectl("create", "configmap", "remote", f"--from-literal=FIRST={remote}:81",
                     f"--from-literal=SECOND={remote}:80")
        self.kubectl("create", "--validate=false", "-f", f"{SAMPLES}/ambassador.yaml")
        self.wait_log("ambassador", "hello", container="application")
        self.wait_log("ambassador", f"tried {remote}:81, {remote}:80: 502, 200", container="proxy")

    def test_an_adapter_serves_prometheus_text(self):
        self.kubectl("create", "--validate=false", "-f", f"{SAMPLES}/adapter.yaml")
        metrics = fetch(f"http://{Place.of_pod(self, 'adapter').address}:9121/metrics")
        self.assertIn("\nredis_tcp_port 6379\n", metrics)
        self.assertRegex(metrics, r"\A(redis_[a-z_]+ \d+\n)+\Z")
