"""`keelson proxy --table` keeps the routes that `ip` and `bridge` then read."""

import json
import sys
import unittest
from pathlib import Path

import isolation
import lab

sys.path.append(str(Path(__file__).resolve().parent.parent))
import rig

TUNNEL = "keelson-vxlan"


def lines(command):
    return sorted(" ".join(line.split()) for line in isolation.output(command).splitlines())


def routes():
    return lines("ip -4 route show table all proto 107")


def routed_nodes():
    return [line.split(" dev ")[0] for line in lines("ip route show proto 107") if "via" in line]


def tunnel_state():
    # A device that is made anew is missing for a moment.
    return [[line for line in lines(command) if TUNNEL in line or "107" in line.split()]
            for command in ("ip -4 route show table all", "ip -4 neighbour", "bridge fdb", "ip rule")]


class Routes(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.enterContext(isolation.another_network())
        lab.run("ip", "-batch", "-", input=f"""link add near up mtu 1400 type veth peer name far
            link set far up
            address add {rig.NODE_ADDRESS}/24 dev near
            address add {rig.SECOND_NODE_ADDRESS}/24 dev near\n""")
        self.addCleanup(lab.run, lab.KEELSON, "proxy", "--cleanup")

    def start(self, *flags):
        return self.enterContext(rig.Proxy("nftables", "--sync-period=1s", *flags))

    def test_a_node_that_is_set_up_wrongly_loses_only_its_own_route(self):
        proxy = self.start()
        proxy.load([rig.node("afar", "203.0.113.1", "10.244.3.0/24"),
                    rig.node("copy", "192.0.2.4", "10.244.1.0/24"),
                    rig.node("lodger", rig.SECOND_NODE_ADDRESS, "10.244.5.0/24"),
                    rig.node("sound", "192.0.2.6", "10.244.6.0/24")])
        self.assertEqual(routed_nodes(),
                         ["10.244.1.0/24 via 198.51.100.2", "10.244.6.0/24 via 192.0.2.6"])
        for words in "require --overlay vxlan", "overlaps 10.244.1.0/24 of node n2":
            lab.until(lambda: words in proxy.log.read_text(), words)
        lab.run(*"ip route add 203.0.113.0/24 dev near".split())
        lab.until(lambda: "10.244.3.0/24 via 203.0.113.1" in routed_nodes(), "the late route")
        proxy.load()
        self.assertEqual(routed_nodes(), ["10.244.1.0/24 via 198.51.100.2"])

    def test_with_bgp_a_node_in_another_subnet_is_reached_through_the_router(self):
        lab.run(*"ip route add default via 192.0.2.254".split())
        proxy = self.start("--bgp-peer=192.0.2.254=65000")
        proxy.load([rig.node("afar", "203.0.113.1", "10.244.3.0/24")])
        self.assertEqual(routed_nodes(),
                         ["10.244.1.0/24 via 198.51.100.2", "10.244.3.0/24 via 192.0.2.254"])

    def test_invalid_bgp_and_overlay_flags_are_refused(self):
        dual_stack = ("--node-ip=192.0.2.1,fd00::1 --cluster-cidr=10.244.0.0/16,fd00:1::/48 "
                      "--service-cidr=10.96.0.0/16,fd00:2::/112")
        for flags, words in {"--bgp-peer=192.0.2.2": "expected IP=AS",
                             "--bgp-peer=192.0.2.2=1;include": "expected IP=AS",
                             "--bgp-peer=192.0.2.2=1 --bgp-peer=192.0.2.2=2": "more than once",
                             "--bgp-peer=fd00::2=1": "the node has no IPv6 address",
                             "--bgp-as=4294967296": "expected an AS number",
                             "--overlay=wireguard --pod-routes=false": "cannot encrypt",
                             f"--overlay=ipip {dual_stack}": "does not support IPv6"}.items():
            done = lab.run(*rig.Proxy("nftables", *flags.split()).command, check=False)
            self.assertIn(words, done.stderr)
            self.assertEqual((done.returncode, routes()), (2, []))

    def test_the_tunnel_knows_each_node_and_is_mended(self):
        proxy = self.start("--overlay=vxlan")
        (link,) = json.loads(isolation.output(f"ip -json -details link show {TUNNEL}"))
        settings = link["linkinfo"]["info_data"]
        self.assertEqual([link["mtu"], *map(settings.get, ("id", "local", "port", "learning"))],
                         [1350, 107, rig.NODE_ADDRESS, 8472, False])
        self.assertEqual(lines(f"bridge fdb show dev {TUNNEL}"),
                         ["02:6b:c6:33:64:02 dst 198.51.100.2 self permanent"])
        whole = tunnel_state()
        proxy.load([rig.node("afar", "203.0.113.1", "10.244.3.0/24")])
        self.assertIn("10.244.3.0/24 via 203.0.113.1", routed_nodes())
        proxy.load()
        self.assertEqual(tunnel_state(), whole)
        lab.run("ip", "-batch", "-", input=f"rule delete table 107\nlink set {TUNNEL} down\n")
        lab.until(lambda: tunnel_state() == whole, "the repair")

    def test_a_proxy_removes_what_one_with_other_flags_has_left(self):
        proxy = self.start("--overlay=vxlan")
        proxy.kill()
        proxy.start("--pod-routes=false")
        self.assertEqual(routes(), [
            "10.96.0.0/12 dev lo scope link src 192.0.2.1 metric 107",
            "local 10.96.0.10 dev lo table local scope host src 192.0.2.1 metric 107",
            "unreachable 10.96.0.0/12 metric 536870912"])
        self.assertEqual(tunnel_state()[1:], [[], [], []])

    def test_addresses_that_do_not_fit_are_refused_before_any_change(self):
        for flag, words in {"--service-cidr=10.244.8.0/24": "overlaps the service range",
                            "--cluster-cidr=192.0.0.0/16": "overlaps the host's network 192.0.2.",
                            "--node-ip=192.0.2.9": "an address of this host"}.items():
            done = lab.run(*rig.Proxy("nftables", flag).command, check=False)
            self.assertIn(words, done.stderr)
            self.assertEqual(routes(), [])
