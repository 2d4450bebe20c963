"""Tests what is particular to IPVS; `services.py ipvs` has the rest.

    python3 second_kernel.py python3 ipvs.py [Class[.test] ...]

It needs root, and runs in namespaces without a way out, which rig.py describes. A machine whose own
kernel has IPVS can do without second_kernel.py.
"""

import itertools
import os
import socket
import sys
import unittest

import rules
from rig import (DEADLINE_SECONDS, KEELSON, NODE_ADDRESS, TARGET_PORT, TCP, UDP, Host, Proxy, Rig,
                 isolation, node, run, service, until)

# These are set before the tests run.
rig = proxy = None
numbers = itertools.count(1)


class Case(unittest.TestCase):
    """Each test has addresses of its own, since the kernel remembers flows."""

    def setUp(self):
        number = next(numbers)
        self.address, self.external = f"10.96.{number}.1", f"203.0.113.{number}"

    def tearDown(self):
        self.assertEqual(proxy.warnings(), set())

    def serve(self, *endpoints, **options):
        proxy.load(service("web", self.address, endpoints, **options))

    def weights(self, protocol="-t"):
        """Returns the weight of each endpoint's address, as ipvsadm reads it."""
        return {words[4].split(":")[0]: int(words[-1])
                for words in map(str.split, rules.ipvs_lines())
                if words[:3] == ["-a", protocol, f"{self.address}:80"]}

    def restart(self, *flags):
        proxy.kill()
        proxy.start(*flags)


class Endpoints(Case):
    def test_every_scheduler_spreads_connections_and_spares_a_draining_endpoint(self):
        sources = [f"192.0.2.{number}" for number in range(100, 140)]
        rig.outside.ip(*(f"address add {source} dev eth0" for source in sources))

        def connect(source):
            """The connection stays open, since half of the schedulers count them."""
            near = self.enterContext(rig.outside.socket(TCP))
            near.bind((source, 0))
            near.connect((self.address, 80))
            server = rig.reached_server(near, TCP)
            self.enterContext(server.accept()[0])
            return rig.servers[server][0]

        self.serve(rig.c)
        unfinished = self.enterContext(rig.connect(rig.client, self.address))
        self.serve(rig.a, rig.b)
        for scheduler in ("lc", "wlc", "sed", "nq", "sh", "mh", "rr", "wrr"):
            with self.subTest(scheduler):
                self.restart(f"--ipvs-scheduler={scheduler}")
                self.assertIn(f"-A -t {self.address}:80 -s {scheduler} ", str(rules.ipvs_lines()))
                self.assertEqual(set(map(connect, sources)), {rig.a, rig.b})
                self.assertEqual(unfinished.exchange().host, rig.c)

    def test_a_drain_outlasts_a_restart_and_ends_with_its_last_connection(self):
        a, c = rig.a.address, rig.c.address
        self.serve(rig.a)
        with rig.connect(rig.client, self.address) as connection:
            rig.ask(rig.client, self.address, 80, UDP)
            self.serve(rig.a, rig.b)
            self.serve(rig.c)
            self.assertEqual(self.weights("-u"), {c: 1})
            self.restart()
            until(lambda: self.weights() == {a: 0, c: 1}, "the idle endpoint to go")
            connection.exchange()
            # IPVS remembers a closed connection for two minutes, and an idle one as long as told.
            run("ipvsadm", "--set", "1", "0", "0")
            self.addCleanup(run, "ipvsadm", "--set", "900", "0", "0")
            connection.near.send(b"x")
            until(lambda: self.weights() == {c: 1}, "the drained endpoint to go")

    def test_affinity_is_persistence_for_the_stated_time(self):
        self.serve(rig.a, sessionAffinity="ClientIP",
                   sessionAffinityConfig={"clientIP": {"timeoutSeconds": 77}})
        self.assertIn(f"-A -t {self.address}:80 -s wrr -p 77 -b flag-3", rules.ipvs_lines())

    def test_sctp_reaches_its_endpoint(self):
        objects = service("web", self.address, [rig.a])
        for ports in (objects[0]["spec"]["ports"], objects[1]["ports"]):
            ports[0]["protocol"] = "SCTP"
        proxy.load(objects)
        server, client = (
            self.enterContext(host.within(socket.socket, proto=socket.IPPROTO_SCTP))
            for host in (rig.a, rig.client))
        server.bind((rig.a.address, TARGET_PORT))
        server.listen()
        client.settimeout(DEADLINE_SECONDS)
        client.bind((rig.client.address, 0))
        client.connect((self.address, 80))
        far, source = server.accept()
        far.close()
        self.assertEqual(source, client.getsockname())


class Neighbours(Case):
    def test_the_services_of_other_programs_are_left_alone(self):
        theirs = [f"-A -t {NODE_ADDRESS}:25 -s rr",
                  f"-a -t {NODE_ADDRESS}:25 -r 192.0.2.2:25 -g -w 0", "-A -f 9 -s rr"]
        run("ipvsadm", "--restore", input="\n".join([*theirs, "-A -t 10.97.0.1:80 -s rr\n"]))
        self.serve(rig.a, node_port=30080, externalIPs=[self.external])
        proxy.kill()
        proxy.write()
        proxy.start()
        self.assertCountEqual(rules.ipvs_lines(), theirs)
        self.assertNotIn(self.external, run("ip", "rule").stdout)
        self.serve(rig.a, node_port=30080)
        proxy.kill()
        self.addCleanup(proxy.start)
        run(KEELSON, "proxy", "--cleanup")
        self.assertCountEqual(rules.ipvs_lines(), theirs)

    def test_an_external_address_stays_with_its_owner_but_for_one_port(self):
        self.serve(rig.a, externalIPs=[self.external])
        rig.outside.ip(f"address add {self.external} dev lo")
        with rig.listen(rig.node, TCP, 22), rig.listen(rig.outside, TCP, 22):
            self.assertEqual(rig.ask(rig.client, self.external).host, rig.a)
            self.assertEqual(rig.ask(rig.client, self.external, 22).host, rig.outside)
        # The node answers ARP in order, so the second answer shows that the first is not coming.
        rig.far.ip(f"route add {self.external} dev eth0", f"route add {NODE_ADDRESS} dev eth0")
        self.addCleanup(rig.far.ip, f"route delete {NODE_ADDRESS}")
        self.enterContext(rig.far.socket(UDP)).sendto(b"x", (self.external, 80))
        rig.ask(rig.far, NODE_ADDRESS, TARGET_PORT)
        neighbour = rig.far.within(run, "ip", "neighbour", "show", self.external).stdout
        self.assertRegex(neighbour, "INCOMPLETE|FAILED")

    def test_a_host_port_does_not_take_the_same_port_of_services(self):
        rule = f"fib daddr type local tcp dport 80 dnat to {rig.b.address}:{TARGET_PORT}"
        chains = "".join(f"chain at-{hook} {{ type nat hook {hook} priority -100; {rule}; }}\n"
                         for hook in ("prerouting", "output"))
        run("nft", "-f", "-", input=f"table ip ports {{\n{chains}}}\n")
        self.addCleanup(run, "nft", "delete table ip ports")
        self.serve(rig.a)
        for client in (rig.client, rig.node):
            self.assertEqual(rig.ask(client, NODE_ADDRESS).host, rig.b)
            self.assertEqual(rig.ask(client, self.address).host, rig.a)

    def test_a_change_of_mode_leaves_nothing_of_the_other(self):
        self.serve(rig.a, externalIPs=[self.external])
        self.restart("--proxy-mode=nftables")
        self.assertNotRegex(str(rules.everything()), "flag-3|keelson-ipvs|(table|lookup) 108")
        self.assertEqual(rig.ask(rig.client, self.address).host, rig.a)
        self.restart()
        self.assertNotIn("keelson-services", run("nft", "list tables").stdout)
        self.assertEqual(rig.ask(rig.client, self.address).host, rig.a)


class TwoNodes(Case):
    """`outside` becomes a node with a proxy and a pod, so this class has to run last. It stands in
    for cluster/test_pairs.py, whose whole cluster is too much for an emulated machine."""

    # This is the gist of an agent's table.
    AGENT = """table ip agent {
        chain guard {
            type filter hook prerouting priority raw
            iifname "vethkp*" fib saddr . iif oif missing drop
        }
        chain leaving {
            type nat hook postrouting priority srcnat
            oifname != { "uplink", "eth0" } accept
            ip saddr %s/24 ip daddr != 10.244.0.0/16 masquerade fully-random
        }
    }
    """

    def test_pods_and_nodes_reach_each_other_through_either_node(self):
        peer, pod = rig.outside, Host("d", "10.244.2.2", rig.node, node="n3")
        peer.ip(f"link add vethkpd up type veth peer eth0 netns /proc/{os.getpid()}/fd/"
                f"{pod.namespace}", "address add 169.254.1.1 dev vethkpd scope link",
                f"route add {pod.address} dev vethkpd")
        pod.ip("link set lo up", "link set eth0 up", f"address add {pod.address} dev eth0",
               "route add default via 169.254.1.1 dev eth0 onlink")
        for host, pods in ((rig.node, "10.244.0.0"), (peer, "10.244.2.0")):
            host.within(run, "nft", "-f", "-", input=self.AGENT % pods)
        for kind in (TCP, UDP):
            rig.listen(pod, kind)
        for number, overlay in enumerate(("none", "vxlan")):
            other = Proxy("auto", "--node=n3", f"--node-ip={peer.address}", f"--overlay={overlay}")
            # The node as an endpoint is the API server behind the Service `kubernetes`.
            rows = [(host, f"10.97.{number}.{index}", 31000 + 10 * number + index)
                    for index, host in enumerate((rig.a, pod, rig.node), 1)]
            for each in (proxy, other):
                each.write([node("n3", peer.address, "10.244.2.0/24")],
                           *(service(host.name, at, [host], port) for host, at, port in rows))
            self.restart(f"--overlay={overlay}")
            peer.within(other.start)
            for client, row in itertools.product((rig.a, pod, rig.node, peer), rows):
                host, address, port = row
                targets = ((address, 80), (NODE_ADDRESS, port), (peer.address, port))
                for target, kind in itertools.product(targets, (TCP, UDP)):
                    with self.subTest(overlay, client=client, target=target, kind=kind):
                        self.assertEqual(rig.ask(client, *target, kind).host, host)
            other.kill()


def main():
    global rig, proxy
    rig = Rig()
    # A repair would hide a change that was written wrongly.
    with Proxy("auto", "--sync-period=1h") as proxy:
        result = unittest.main(exit=False, verbosity=2).result
    return 0 if result.wasSuccessful() and result.testsRun > 0 else 1


if __name__ == "__main__":
    sys.exit(isolation.run(main))
