"""The black-box suite of `keelson proxy`, the same for both back ends.

    python3 services.py nftables|ipvs [--ipv6 | --overlay=ipip|wireguard] [Class[.test] ...]

It needs root, and runs in namespaces without a way out, which rig.py describes. The program is
$KEELSON, or .build/release/keelson.
"""

import contextlib
import ipaddress
import itertools
import math
import select
import sys
import unittest

import rules
from overlays import OverlayProxy
from rig import (KEELSON, LOOPBACK, NODE_ADDRESS, SECOND_NODE_ADDRESS, TARGET_PORT, TCP, UDP,
                 Proxy, Rig, endpoint, isolation, own, run, service, until)

# These are set before the tests run.
mode = overlay = rig = proxy = untouched = None
numbers = itertools.count(1)


class Case(unittest.TestCase):
    """Each test has addresses and a node port of its own, since the kernel remembers flows."""

    maxDiff = None
    expects_warnings = False

    def setUp(self):
        number = next(numbers)
        self.address, self.external = own(f"10.96.{number}.1"), own(f"203.0.113.{number}")
        self.node_port = 30000 + number
        self.clients = (rig.client, rig.node, rig.outside)
        self.warnings = proxy.warnings()

    def tearDown(self):
        # The repair of drift would else hide a change that was written wrongly.
        if not self.expects_warnings:
            self.assertEqual(proxy.warnings() - self.warnings, set())

    def service(self, *endpoints, **options):
        return service("web", self.address, endpoints, self.node_port,
                       externalIPs=[self.external], **options)

    def serve(self, *endpoints, **options):
        proxy.load(self.service(*endpoints, **options))

    def targets(self):
        return [(self.address, 80), (NODE_ADDRESS, self.node_port), (self.external, 80)]

    def reached(self, client, *target):
        """Returns the hosts of 40 connections. One of two is missed once in 10^12 times."""
        return {rig.ask(client, *target).host for _ in range(40)}

    def assert_arrives(self, client, target, host, source=None):
        for kind in (TCP, UDP):
            with self.subTest(client=client, target=target, kind=kind):
                arrival = rig.ask(client, *target, kind)
                self.assertEqual(arrival, (host, source or arrival.source, TARGET_PORT))

    def assert_refused(self, client, target):
        """The first packet must be answered: no clock could tell that on a busy machine."""
        with self.subTest(client=client, target=target):
            with self.assertRaises(ConnectionRefusedError) as refusal:
                rig.ask(client, *target)
            self.assertEqual(refusal.exception.repetitions, 0)
            # A host's own rules fail the sending itself.
            with self.assertRaises((ConnectionRefusedError, PermissionError)):
                rig.ask(client, *target, UDP)


class Paths(Case):
    def test_every_client_reaches_a_pod_here_a_pod_elsewhere_and_the_host(self):
        for host in (rig.a, rig.far, rig.node):
            self.serve(host)
            for client, target in itertools.product(self.clients, self.targets()):
                keeps_address = (client, target[0]) == (rig.client, self.address)
                source = client.address if keeps_address else NODE_ADDRESS
                self.assert_arrives(client, target, host, None if host is rig.node else source)

    def test_a_pod_reaches_itself(self):
        self.serve(rig.a)
        for target in self.targets():
            self.assert_arrives(rig.a, target, rig.a, NODE_ADDRESS)

    def test_a_node_port_is_at_every_address_of_the_host_but_loopback(self):
        self.serve(rig.a)
        self.assert_arrives(rig.outside, (SECOND_NODE_ADDRESS, self.node_port), rig.a)
        self.assert_refused(rig.node, (LOOPBACK, self.node_port))
        added = (own("192.0.2.7"), self.node_port)
        rig.node.add_address(own("192.0.2.7/24"), "uplink")
        until(lambda: rules.endpoints(mode).get(("udp", *added)), "the new address")
        # The rules that hide the client may follow those that pick the endpoint.
        self.serve(rig.b)
        self.assert_arrives(rig.outside, added, rig.b)
        rig.node.ip(f"address delete {own('192.0.2.7/24')} dev uplink")
        until(lambda: ("udp", *added) not in rules.endpoints(mode), "the address to go")


class Refusals(Case):
    def test_a_service_without_ready_endpoints_refuses_at_once(self):
        self.serve(rig.a)
        with rig.connect(rig.client, self.address) as open_connection:
            self.serve(endpoint(rig.a, serving=False))
            for client, target in itertools.product(self.clients, self.targets()):
                self.assert_refused(client, target)
            open_connection.exchange()

    def test_unknown_ports_and_addresses_refuse_at_once(self):
        self.serve(rig.a)
        for client in self.clients:
            self.assert_refused(client, (self.address, 81))
            self.assert_refused(client, (own("10.97.0.1"), 80))

    def test_a_listener_of_the_host_is_not_reached_at_a_service_address(self):
        proxy.load(service("kubernetes", own("10.96.0.1"), [rig.node]))
        with rig.listen(rig.node, TCP, 22), rig.listen(rig.node, UDP, 22):
            for client in self.clients:
                self.assertEqual(rig.ask(client, NODE_ADDRESS, 22).host, rig.node)
                self.assert_refused(client, (own("10.96.0.1"), 22))
                self.assert_refused(client, (own("10.96.0.10"), 22))

    def test_the_name_server_is_let_through(self):
        for kind in (TCP, UDP):
            with rig.listen(rig.node, kind, 53, own("10.96.0.10")):
                self.assertEqual(rig.ask(rig.a, own("10.96.0.10"), 53, kind),
                                 (rig.node, rig.a.address, 53))
                self.assertEqual(rig.ask(rig.node, own("10.96.0.10"), 53, kind).host, rig.node)


class Neighbors(Case):
    def test_an_untrusted_machine_reaches_only_published_ports(self):
        source = own("198.18.0.2")
        rig.outside.add_address(source, "lo")
        self.addCleanup(rig.outside.ip, f"address flush dev lo to {source}")
        for host in rig.a, rig.far:
            self.serve(host)
            private, *published = self.targets()
            server, = (each for each in rig.open_servers(UDP) if rig.servers[each][0] is host)
            with rig.outside.socket(UDP) as client:
                client.bind((source, 0))
                for target in published:
                    for closed in private, (host.address, TARGET_PORT):
                        client.sendto(b"private", closed)
                    client.sendto(b"published", target)
                    self.assertEqual(server.recv(100), b"published")


class SourceRanges(Case):
    def balance(self, *ranges, pod=None, **spec):
        objects = service("web", self.address, [pod or rig.a], self.node_port, type="LoadBalancer",
                          loadBalancerSourceRanges=ranges, **spec)
        objects[0]["status"] = {"loadBalancer": {"ingress": [{"ip": self.external}]}}
        proxy.load(objects)

    def assert_dropped(self, client, pod):
        """A datagram that got through would reach the pod before the one that follows it."""
        with rig.connect(client, self.external, 80, UDP) as flow:
            with contextlib.suppress(PermissionError):
                flow.near.send(b"!")
            self.assert_arrives(client, (self.address, 80), pod)
            self.assertEqual(select.select([flow.near], [], [], 0)[0], [])

    def test_a_balancer_takes_only_the_clients_of_its_ranges(self):
        outside, pods = own("192.0.2.2/31"), own("10.244.0.0/16")
        for ranges, admitted in (([outside], [rig.outside]),
                                 ([outside, f" {pods}"], [rig.outside, rig.client]),
                                 ([pods], [rig.client]), (["2001:db8::/32"], []),
                                 ([], self.clients)):
            self.balance(*ranges)
            for client in self.clients:
                if client in admitted:
                    self.assert_arrives(client, (self.external, 80), rig.a)
                else:
                    self.assert_dropped(client, rig.a)

    def test_pods_and_the_host_reach_a_local_balancer_whose_pod_is_elsewhere(self):
        self.balance(pod=rig.far, externalTrafficPolicy="Local")
        for client in rig.client, rig.node:
            self.assert_arrives(client, (self.external, 80), rig.far)
        self.assert_dropped(rig.outside, rig.far)
        self.balance(own("192.0.2.0/24"), pod=rig.far, externalTrafficPolicy="Local")
        self.assert_arrives(rig.node, (self.external, 80), rig.far)
        for client in rig.client, rig.outside:
            self.assert_dropped(client, rig.far)

    def test_the_saved_ruleset_loads_and_needs_no_repair(self):
        self.balance(own("192.0.2.2/31"))
        proxy.kill()
        run("nft", "-f", "-", input="flush ruleset\n" + run("nft", "-s", "list ruleset").stdout)
        loaded = run("nft", "--handle", "--terse", "list ruleset").stdout
        proxy.start()
        self.assertIn("open-to-", loaded)
        self.assertEqual(run("nft", "--handle", "--terse", "list ruleset").stdout, loaded)


class Choice(Case):
    def test_ten_thousand_connections_spread_as_chance_allows(self):
        pods, count = (rig.a, rig.b, rig.c), 10_000
        self.serve(*pods)

        def chance():
            """Pearson's test; with two degrees of freedom its tail is e^(-x/2)."""
            tally = rig.tally(rig.client, (self.address, 80), hundreds=count // 100)
            return math.exp(-sum((tally[pod] - count / 3) ** 2 / (count / 3) for pod in pods) / 2)

        # A fair choice fails one sample in 10,000, and an unfair one fails the second too.
        self.assertTrue(chance() > 1e-4 or chance() > 1e-4)

    def test_affinity_keeps_a_client_until_its_endpoint_leaves(self):
        pods = [rig.a, rig.b, rig.c]
        self.serve(*pods, sessionAffinity="ClientIP")
        for client, target in zip(self.clients, self.targets()):
            self.assertEqual(len(self.reached(client, *target)), 1)
        pods.remove(first := rig.ask(rig.client, self.address).host)
        self.serve(*pods, sessionAffinity="ClientIP")
        self.assertIn(second := rig.ask(rig.client, self.address).host, pods)
        self.serve(first, second, sessionAffinity="ClientIP")
        self.assertEqual(self.reached(rig.client, self.address), {second})
        self.serve(first, second)
        self.assertEqual(self.reached(rig.client, self.address), {first, second})

    def test_the_local_internal_policy_keeps_traffic_on_the_node(self):
        inner, outer, _ = self.targets()
        self.serve(rig.a, rig.far, internalTrafficPolicy="Local")
        self.assertEqual(self.reached(rig.client, *inner), {rig.a})
        self.assertEqual(self.reached(rig.outside, *outer), {rig.a, rig.far})
        self.serve(rig.far, internalTrafficPolicy="Local")
        self.assert_refused(rig.client, inner)

    def test_the_local_external_policy_keeps_the_address_of_the_client(self):
        inner, *outer = self.targets()
        self.serve(rig.a, rig.far, externalTrafficPolicy="Local")
        self.assertEqual(self.reached(rig.client, *inner), {rig.a, rig.far})
        for target in outer:
            self.assertEqual(self.reached(rig.outside, *target), {rig.a})
            self.assert_arrives(rig.outside, target, rig.a, rig.outside.address)
        self.assert_arrives(rig.a, outer[0], rig.a, NODE_ADDRESS)
        self.serve(rig.a, externalTrafficPolicy="Local")
        self.assert_arrives(rig.a, outer[1], rig.a, NODE_ADDRESS)
        self.serve(rig.far, externalTrafficPolicy="Local")
        self.assert_refused(rig.outside, outer[0])

    def test_the_local_external_policy_does_not_restrict_the_node_and_its_pods(self):
        # As with kube-proxy, an IPVS service has the same endpoints for all clients.
        expected = {rig.a} if mode == "ipvs" else {rig.a, rig.far}
        self.serve(rig.a, rig.far, externalTrafficPolicy="Local")
        for client in rig.node, rig.client:
            self.assertEqual(self.reached(client, self.external, 80), expected)
        self.assertEqual({rig.ask(rig.client, self.external, 80).source for _ in range(40)}, {rig.client.address})
        self.serve(rig.a, rig.far, externalTrafficPolicy="Local", sessionAffinity="ClientIP")
        for client in rig.node, rig.client:
            self.assertEqual(len(self.reached(client, self.external, 80)), 1)
        self.assertEqual(self.reached(rig.outside, self.external, 80), {rig.a})

    def test_a_terminating_endpoint_is_the_last_resort(self):
        self.serve(endpoint(rig.a, terminating=True), rig.b)
        self.assertEqual(self.reached(rig.client, self.address), {rig.b})
        self.serve(endpoint(rig.a, terminating=True), endpoint(rig.b, serving=False))
        self.assertEqual(self.reached(rig.client, self.address), {rig.a})


class Weights(Case):
    def weigh(self, stable, canary):
        front, pods = self.service(rig.a, rig.b, rig.c)
        weights = f"track: stable={stable}, canary={canary}"
        front["metadata"]["annotations"] = {"keelson.dev/weights": weights}
        pods["metadata"]["annotations"] = {"keelson.dev/endpoint-groups": "stable,stable,canary"}
        proxy.load([front, pods])

    def test_a_group_gets_the_share_of_its_weight(self):
        self.weigh(stable=20, canary=80)
        hosts = [rig.ask(rig.client, self.address, 80).host for _ in range(300)]
        # Random draws miss this bound once in 10^7 times.
        self.assertAlmostEqual(hosts.count(rig.c), 240, delta=39)
        self.assertEqual(set(hosts), {rig.a, rig.b, rig.c})

    def test_a_group_of_weight_0_gets_no_new_connection_and_keeps_its_old_ones(self):
        self.weigh(stable=0, canary=100)
        with rig.connect(rig.client, self.address) as connection:
            self.weigh(stable=100, canary=0)
            self.assertEqual(self.reached(rig.client, self.address, 80), {rig.a, rig.b})
            self.assertEqual(connection.exchange().host, rig.c)


class Changes(Case):
    def test_no_connection_fails_while_a_deployment_rolls(self):
        # The tables are those of `maxSurge: 1`. A pod listens only while it may get traffic.
        port, pods = 9090, {rig.a: rig.a, rig.b: rig.b}
        servers = {pod: self.enterContext(rig.listen(pod, TCP, port)) for pod in pods}
        paths = itertools.cycle(itertools.product(self.clients, self.targets()))

        def connect(count):
            for client, target in itertools.islice(paths, count):
                rig.ask(client, *target)

        def publish(pod, state):
            pods[pod] = state
            proxy.write(self.service(*filter(None, pods.values()), target_port=port))
            proxy.wait(meanwhile=lambda: connect(3))
            connect(9)

        self.serve(*pods, target_port=port)
        for old, new in ((rig.a, rig.c), (rig.b, rig.far)):
            opened = (self.enterContext(rig.connect(rig.client, self.address)) for _ in range(40))
            unfinished = next(each for each in opened if each.arrival.host is old)
            publish(new, endpoint(new, serving=False))
            self.enterContext(rig.listen(new, TCP, port))
            publish(new, new)
            publish(old, endpoint(old, terminating=True))
            servers[old].close()
            connect(18)
            unfinished.exchange()
            publish(old, None)
        self.assertEqual(self.reached(rig.client, self.address), {rig.c, rig.far})

    def test_ten_services_changed_at_once_leave_exactly_the_planned_rules(self):
        # Each letter is a pod. None stands for a Service that does not exist.
        before = ["a", "ab", "abc", "abc", "abc", "", "bc", None, "ac", "c"]
        after = ["b", "abc", "bc", "ac", "a", "ab", "", "bc", None, "abc"]
        for plan in (before, after):
            table = {str(ipaddress.ip_address(self.address) + index):
                     [getattr(rig, name) for name in names]
                     for index, names in enumerate(plan) if names is not None}
            proxy.load(*(service(f"web-{int(ipaddress.ip_address(address))}", address, pods)
                         for address, pods in table.items()))
            rows = {(protocol, address, 80): [(pod.address, TARGET_PORT) for pod in pods]
                    for address, pods in table.items() for protocol in ("tcp", "udp")}
            self.assertEqual(rules.endpoints(mode), {key: row for key, row in rows.items() if row})
            self.assertEqual(rules.refused(), {key for key, row in rows.items() if not row})

    def test_a_udp_flow_follows_the_endpoints(self):
        # The address's owner refuses for as long as no Service takes its traffic.
        rig.outside.add_address(self.external, "lo")
        flows = [self.enterContext(rig.connect(rig.client, *target, UDP))
                 for target in self.targets()]
        for flow in flows:
            self.assertRaises(ConnectionRefusedError, flow.exchange)
        for pod in (rig.a, rig.b):
            self.serve(pod)
            self.assertEqual([flow.exchange().host for flow in flows], [pod] * 3)
        proxy.load()
        for flow in flows:
            self.assertRaises(ConnectionRefusedError, flow.exchange)

    def test_a_udp_flow_stays_with_an_endpoint_that_stays(self):
        self.serve(rig.a)
        flows = [self.enterContext(rig.connect(rig.client, self.address, 80, UDP))
                 for _ in range(20)]
        for pods in ([rig.a], [rig.a, rig.b, rig.c], [rig.a, rig.b]):
            self.serve(*pods)
            self.assertEqual({flow.exchange().host for flow in flows}, {rig.a})


class Upkeep(Case):
    def test_a_restart_breaks_no_connection_and_catches_up(self):
        self.serve(rig.a)
        connection = self.enterContext(rig.connect(rig.outside, NODE_ADDRESS, self.node_port))
        flow = self.enterContext(rig.connect(rig.client, self.address, 80, UDP))
        proxy.kill()
        self.assertEqual(flow.exchange().host, rig.a)
        proxy.write(self.service(rig.b))
        proxy.start(meanwhile=lambda: (connection.exchange(), rig.ask(rig.client, self.address)))
        self.assertEqual((connection.exchange().host, flow.exchange().host), (rig.a, rig.b))

    def test_drift_is_repaired_and_counted(self):
        self.expects_warnings = True
        self.serve(rig.far)
        planned = rules.endpoints(mode)
        for command in (rules.stray_endpoint(mode, self.address, rig.b.address),
                        "nft flush ruleset", f"ip route delete {own('10.244.1.0/24')}"):
            repairs = proxy.metric("keelson_proxy_drift_repairs_total")
            run(*command.split())
            until(lambda: proxy.metric("keelson_proxy_drift_repairs_total") > repairs, command)
            self.assertEqual(rules.endpoints(mode), planned)
            self.assert_arrives(rig.outside, (self.address, 80), rig.far, NODE_ADDRESS)

    def test_a_file_with_a_mistake_leaves_the_table(self):
        self.expects_warnings = True
        self.serve(rig.a)
        for text in "{", "":
            earlier = proxy.warnings()
            proxy.write_text(text)
            warning, = until(lambda: proxy.warnings() - earlier, "a warning")
            self.assertIn(str(proxy.table), warning)
            self.assert_arrives(rig.client, (self.address, 80), rig.a)
        self.assertEqual(proxy.page("/readyz"), "ok")

    def test_the_rules_outlast_the_proxy_until_cleanup(self):
        self.serve(rig.far)
        self.addCleanup(proxy.start)
        self.assertEqual(proxy.stop(), 0)
        self.assert_arrives(rig.client, (self.address, 80), rig.far)
        run(KEELSON, "proxy", "--cleanup")
        self.assertEqual(rules.everything(), untouched)


def main():
    global rig, proxy, untouched
    rig, untouched = Rig(), rules.everything()
    flags = (mode, "--sync-period=1s")
    with OverlayProxy(overlay, rig.far, *flags) if overlay else Proxy(*flags) as proxy:
        result = unittest.main(argv=sys.argv[1:], exit=False, verbosity=2).result
        if not result.wasSuccessful():
            print(proxy.log.read_text(), file=sys.stderr)
    return 0 if result.wasSuccessful() and result.testsRun > 0 else 1


if __name__ == "__main__":
    if sys.argv[1:2] not in (["nftables"], ["ipvs"]):
        sys.exit(__doc__)
    mode = sys.argv[1]
    if sys.argv[2:] and sys.argv[2].startswith("--overlay="):
        overlay = sys.argv.pop(2).removeprefix("--overlay=")
    sys.exit(isolation.run(main))
