"""Tests how `keelson proxy --overlay wireguard` handles keys. `services.py` tests the traffic.

    python3 second_kernel.py python3 wireguard.py [Class[.test] ...]
"""

import json
import socket
import sys
import unittest

from overlays import KEY_ANNOTATION, OverlayProxy
from rig import (
    FAR_NODE_ADDRESS,
    NODES,
    TARGET_PORT,
    UDP,
    Rig,
    isolation,
    node,
    run,
    until,
)

# These are set before the tests run.
rig = proxy = None
ETH_P_ALL, IP_RECVERR = 3, 11


def wg(field):
    return run("wg", "show", "keelson-wg", field).stdout.split()


class Keys(unittest.TestCase):
    def assert_never_sent(self, address):
        """Fails if a datagram from a pod appears in plain text on any link of `far`."""
        with rig.far.within(socket.socket, socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)) as tap, \
                rig.a.socket(UDP) as client:
            client.setsockopt(socket.SOL_IP, IP_RECVERR, 1)
            client.connect((address, TARGET_PORT))
            client.settimeout(60)
            client.send(b"secret")
            with self.assertRaises(OSError) as failure:
                client.recv(1)
            self.assertNotIsInstance(failure.exception, TimeoutError)
            tap.setblocking(False)
            with self.assertRaises(BlockingIOError):
                while True:
                    self.assertNotIn(b"secret", tap.recv(2000))

    def test_the_device_matches_the_table(self):
        link, = json.loads(run("ip", "-json", "link", "show", "keelson-wg").stdout)
        self.assertEqual((link["mtu"], wg("listen-port")), (1440, ["51871"]))
        key, *ranges = wg("allowed-ips")
        self.assertEqual((key, sorted(ranges)), (NODES[1]["metadata"]["annotations"][KEY_ANNOTATION],
                                                 ["10.244.1.0/24", f"{FAR_NODE_ADDRESS}/32"]))
        self.assertEqual(rig.ask(rig.a, rig.far.address, TARGET_PORT).source, rig.a.address)

    def test_traffic_to_a_node_without_a_key_is_dropped(self):
        annotations = NODES[1]["metadata"].pop("annotations")
        try:
            proxy.load()
            self.assertEqual(wg("peers"), [])
            self.assertIn("pod traffic to node n2 is dropped", proxy.log.read_text())
            for address in rig.far.address, FAR_NODE_ADDRESS:
                self.assert_never_sent(address)
        finally:
            NODES[1]["metadata"]["annotations"] = annotations
            proxy.load()
        self.assertEqual(rig.ask(rig.a, rig.far.address, TARGET_PORT).host, rig.far)

    def test_a_copied_key_does_not_displace_its_owner(self):
        copy = node("a-copy", "198.51.100.3", "10.244.3.0/24")
        copy["metadata"]["annotations"] = NODES[1]["metadata"]["annotations"]
        before = wg("allowed-ips")
        proxy.load([copy])
        self.addCleanup(proxy.load)
        self.assertEqual(wg("allowed-ips"), before)
        self.assertIn("pod traffic to node a-copy is dropped", proxy.log.read_text())

    def test_a_restart_keeps_the_key_and_a_deleted_device_drops_traffic(self):
        key = wg("public-key")
        proxy.kill()
        proxy.start()
        self.assertEqual(wg("public-key"), key)
        proxy.kill()
        run("ip", "link", "delete", "keelson-wg")
        for address in rig.far.address, FAR_NODE_ADDRESS:
            self.assert_never_sent(address)
        proxy.start()
        self.assertNotEqual(wg("public-key"), key)
        self.assertEqual(rig.ask(rig.a, rig.far.address, TARGET_PORT).host, rig.far)

    def test_the_tunnel_also_carries_ipv6(self):
        rig.node.ip("address add fd00::1/64 dev crosslink nodad")
        rig.far.ip("address add fd00:244:0:1::2 dev lo", "route add fd00::1 dev overlay")
        rig.far.within(run, "wg", "set", "overlay", "peer", proxy.peer_key,
                       "allowed-ips", "10.244.0.0/24,192.0.2.1,fd00::1")
        NODES[1]["spec"]["podCIDRs"].append("fd00:244:0:1::/64")
        NODES[1]["status"]["addresses"].append({"type": "InternalIP", "address": "fd00::2"})
        proxy.kill()
        proxy.write()
        proxy.start("--node-ip=192.0.2.1,fd00::1", "--cluster-cidr=10.244.0.0/16,fd00:244::/48",
                    "--service-cidr=10.96.0.0/12,fd00:96::/112", "--sync-period=100ms")
        self.addCleanup(proxy.start)
        self.addCleanup(proxy.kill)
        with rig.far.within(socket.create_server, ("::", 7), family=socket.AF_INET6), \
                socket.create_connection(("fd00:244:0:1::2", 7), timeout=60):
            self.assertIn("fd00:244:0:1::/64", wg("allowed-ips"))
        # A route that is read back in another form would be rewritten at each check.
        writes = proxy.metric("kubeproxy_sync_proxy_rules_duration_seconds_count")
        until(lambda: proxy.metric("kubeproxy_sync_proxy_rules_duration_seconds_count") > writes + 2, "three checks")
        self.assertEqual(proxy.warnings(), set())

    def test_a_removed_peer_is_restored(self):
        peers = wg("peers")
        run("wg", "set", "keelson-wg", "peer", *peers, "remove")
        until(lambda: wg("peers") == peers, "the peer")


def main():
    global rig, proxy
    rig = Rig()
    with OverlayProxy("wireguard", rig.far, "nftables", "--sync-period=1s") as proxy:
        result = unittest.main(exit=False, verbosity=2).result
    return 0 if result.wasSuccessful() and result.testsRun > 0 else 1


if __name__ == "__main__":
    sys.exit(isolation.run(main))
