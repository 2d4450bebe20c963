"""Holds the proxy's nftables table against the program `nft`: python3 ruleset.py [Class.test]"""

import json
import socket
import sys
import unittest
from pathlib import Path

from rig import (DEADLINE_SECONDS, NODE_ADDRESS, TARGET_PORT, TCP, UDP, Proxy, Rig, endpoint,
                 isolation, need, run, service)

TABLE = "ip keelson-services"
BY_HAND = (Path(__file__).resolve().parents[3] / "Fixtures/network/ruleset.nft").read_text()
WEB, NAME_SERVER = "10.96.0.20", "10.96.0.10"


def setUpModule():
    global rig
    need("nft", "nftables")
    rig = Rig()


def nft(script):
    run("nft", "-f", "-", input=script + "\n")


def contents(handles=False):
    """Returns all that `nft` lists, in a fixed order. A handle changes when its rule is written."""
    found = {}
    for entry in json.loads(run("nft", "--json", "list ruleset").stdout)["nftables"][1:]:
        (kind, fields), = entry.items()
        if not handles:
            del fields["handle"]
        fields.get("elem", []).sort(key=str)
        found.setdefault((kind, fields.get("chain") or fields["name"]), []).append(fields)
    return found


def instructions():
    listing = run("nft", "--debug=netlink", "list ruleset").stdout
    return [line for line in listing.splitlines() if line.startswith("  [ ")]


def sticky(*hosts):
    return service("web", WEB, hosts, sessionAffinity="ClientIP")


class Ruleset(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        nft("flush ruleset")
        self.proxy = Proxy("nftables")
        self.proxy.write(
            sticky(rig.a, rig.b), service("idle", "10.96.0.21", [], externalIPs=["203.0.113.1"]))
        self.enterContext(self.proxy)

    def restart_after(self, script):
        """Returns the ruleset, with its handles, as the new proxy has found it."""
        self.proxy.kill()
        nft(script)
        found = contents(handles=True)
        self.proxy.start()
        return found

    def test_the_table_is_the_one_that_nft_makes(self):
        self.proxy.kill()
        ours, our_instructions = contents(), instructions()
        nft("flush ruleset\n" + BY_HAND)
        self.assertEqual(ours, contents())
        self.assertEqual(our_instructions, instructions())
        self.assertIn("  [ numgen reg 11 = random mod 2 ]", our_instructions)

    def test_a_saved_ruleset_loads_and_needs_no_repair(self):
        found = self.restart_after("flush ruleset\n" + run("nft", "list ruleset").stdout)
        self.assertEqual(contents(handles=True), found)

    def test_damage_is_repaired_without_touching_the_rest(self):
        planned = contents()
        found = self.restart_after(f"""
            delete element {TABLE} services {{ {WEB} . tcp . 80 }}
            add element {TABLE} no-endpoints {{ {WEB} . udp . 80 }}
            flush map {TABLE} affinity-endpoints
            add element {TABLE} affinity-endpoints {{ {WEB} . tcp . 80 . 10.244.0.2 : 10.0.0.1 . 1 }}
            delete chain {TABLE} nat-output
            add chain {TABLE} stranger
            add set {TABLE} strangers {{ type ether_addr; }}
            insert rule {TABLE} guard ether saddr @strangers tcp dport {{ 1, 2 }} jump stranger
            flush chain {TABLE} filter-input
            add rule {TABLE} filter-input \
                ct state new ip daddr . meta l4proto . th dport != @no-endpoints goto refuse""")
        self.assertEqual(contents(), planned)
        for part in (("table", "keelson-services"), ("rule", "pick-endpoint")):
            self.assertEqual(contents(handles=True)[part], found[part])

    def test_a_table_beyond_repair_is_replaced(self):
        planned = contents()
        for damage in (f"add table {TABLE} {{ flags dormant; }}",
                       f"add chain {TABLE} filter-forward {{ policy drop; }}",
                       f"add element {TABLE} no-endpoints {{ * }}",
                       f"flush ruleset; table {TABLE} {{ set services {{ type mark; }}; }}"):
            with self.subTest(damage):
                self.proxy.kill()
                nft(damage)
                self.proxy.start()
                self.assertEqual(contents(), planned)

    def test_elements_may_fill_many_messages(self):
        crowd = [endpoint(rig.a) | {"addresses": [f"10.244.{9 + number // 250}.{1 + number % 250}"]}
                 for number in range(900)]
        self.proxy.load(service("web", WEB, crowd))
        found = self.restart_after("")
        self.assertEqual(len(found["map", "endpoints"][0]["elem"]), 2 * len(crowd))
        self.assertEqual(contents(handles=True), found)

    def test_affinity_outlasts_all_but_its_endpoint(self):
        def reached():
            return {rig.ask(client, WEB, kind=kind).host for _ in range(5)
                    for client in (rig.client, rig.node, rig.outside, rig.b) for kind in (TCP, UDP)}

        for chosen, others in ((rig.b, (rig.a, rig.c)), (rig.node, (rig.a, rig.b))):
            self.proxy.load(sticky(chosen))
            self.assertEqual(reached(), {chosen})
            self.proxy.load(sticky(chosen, *others))
            self.restart_after(f"flush chain {TABLE} pick-endpoint")
            self.assertEqual(reached(), {chosen})

    def test_a_ping_is_refused(self):
        echo_request, destination_unreachable = bytes.fromhex("0800f7ff00000000"), 3
        with rig.client.within(
                socket.socket, type=socket.SOCK_RAW, proto=socket.IPPROTO_ICMP) as icmp:
            icmp.settimeout(DEADLINE_SECONDS)
            icmp.sendto(echo_request, (WEB, 0))
            self.assertEqual(icmp.recv(100)[20], destination_unreachable)

    def test_a_host_port_does_not_take_the_name_server(self):
        nft(f"""table ip other {{ chain ports {{
            type nat hook prerouting priority dstnat
            fib daddr type local tcp dport 53 dnat to {rig.c.address}:{TARGET_PORT}; }}; }}""")
        with rig.listen(rig.node, port=53, address=NAME_SERVER):
            self.assertEqual(rig.ask(rig.client, NODE_ADDRESS, 53).host, rig.c)
            self.assertEqual(rig.ask(rig.client, NAME_SERVER, 53).host, rig.node)

    def test_the_marks_of_other_programs_stay(self):
        nft("""table ip other {
            chain first { type filter hook prerouting priority -150; mark set 7; ct mark set 9; }
            chain last {
                type filter hook postrouting priority 200; policy drop; mark 7 ct mark 9 accept; }
            }""")
        self.assertEqual(rig.ask(rig.outside, WEB), rig.ask(rig.outside, WEB))


if __name__ == "__main__":
    sys.exit(isolation.run(lambda: int(not unittest.main(exit=False).result.wasSuccessful())))
