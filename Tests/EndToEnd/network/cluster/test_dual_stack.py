"""Nodes, pods, Services and names of a cluster with both families, by host routes and VXLAN."""

import contextlib
import ipaddress
import itertools
import json
import socket

import lab
import test_pairs
from places import TCP, UDP, Place
from test_names import dig
from test_pairs import HOST_PORT, NODES, mtu, pod, reaches

IPV6_AND_UDP_HEADER_BYTES = 48
IPV6_FIRST = {"ipFamilyPolicy": "RequireDualStack", "ipFamilies": ["IPv6", "IPv4"]}


def service(name, target=None, **spec):
    made = test_pairs.service(name)
    made["spec"] |= {"selector": {"name": target or name}, **spec}
    return made


def addresses(pod, field="podIPs"):
    return [each["ip"] for each in pod["status"][field]]


def wait_records(*question, are):
    lab.until(lambda: sorted(dig(*question).answer) == sorted(are), lambda: dig(*question).text)


class Pairs:
    """Each node has a pod, and a Service with one endpoint. Places go by their IPv6 addresses."""

    own_host = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = {name: Place.of_node(cls.cluster, name, version=6) for name in NODES}
        cls.services = {name: cls.create(service(f"endpoint-{name}", **IPV6_FIRST))["spec"]
                        for name in NODES}
        ports = [{"containerPort": 7, "hostPort": HOST_PORT}]
        for name in NODES:
            cls.create(pod(f"pod-{name}", name), pod(f"endpoint-{name}", name, ports=ports))
        cls.pods, cls.endpoints = (
            {name: Place.of_pod(cls, f"{role}-{name}", version=6) for name in NODES}
            for role in ("pod", "endpoint"))
        for near, far in itertools.product(NODES, NODES):
            lab.until(lambda: reaches(cls.pods[near], cls.endpoints[far], cls.cluster_ip(far)),
                      f"the Service of {far} on {near}")

    @classmethod
    def cluster_ip(cls, node):
        return cls.services[node]["clusterIP"], 80

    def test_nine_pairs_meet_under_their_own_addresses(self):
        places = {"node": self.nodes, "pod": self.pods, "service": self.endpoints}
        for source, target, near, far in itertools.product(places, places, NODES, NODES):
            client, server = places[source][near], places[target][far]
            at = self.cluster_ip(far) if target == "service" else (server.address, 7)
            is_hairpin = near == far and source == target == "service"
            seen_as = (self.nodes[near] if is_hairpin else client).address
            with self.subTest(f"{source} on {near} to {target} on {far}"):
                self.assertEqual([client.reach(server, at, kind) for kind in (TCP, UDP)],
                                 [seen_as, seen_as])

    def test_the_same_services_answer_over_ipv4(self):
        for near, far in itertools.product(NODES, NODES):
            client, server = Place.of_pod(self, f"pod-{near}"), Place.of_pod(self, f"endpoint-{far}")
            at = self.services[far]["clusterIPs"][1], 80
            lab.until(lambda: reaches(client, server, at) == client.address, f"{at} on {near}")

    def test_a_node_port_leads_from_every_node_to_every_node(self):
        for near, entry, far in itertools.product(NODES, repeat=3):
            at = self.nodes[entry].address, self.services[far]["ports"][0]["nodePort"]
            for client in self.nodes[near], self.pods[near]:
                with self.subTest(f"{client.address} by {entry} to {far}"):
                    client.reach(self.endpoints[far], at)

    @lab.slow(25)
    def test_a_host_port_is_reached_from_everywhere(self):
        for near, far in itertools.product(NODES, NODES):
            for client in self.nodes[near], self.pods[near], self.endpoints[near]:
                with self.subTest(f"{client.address} to {far}"):
                    client.reach(self.endpoints[far], (self.nodes[far].address, HOST_PORT))

    def test_a_packet_as_large_as_a_pod_may_send_arrives_whole(self):
        for near, far in itertools.product(NODES, NODES):
            data = bytes(mtu(self.pods[near]) - IPV6_AND_UDP_HEADER_BYTES)
            with self.endpoints[far].socket(UDP, 7) as server, self.pods[near].socket(UDP) as client:
                for end in server, client:
                    end.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_DONTFRAG, 1)
                client.sendto(data, self.cluster_ip(far))
                server.sendto(*server.recvfrom(65536))
                self.assertEqual(client.recv(65536), data)


class HostRoutes(Pairs, lab.Case):
    flags = ("--nodes", "3", "--dual-stack")

    def test_the_objects_name_both_families(self):
        self.assertEqual(self.get("n2", "nodes")["spec"]["podCIDRs"],
                         ["10.244.1.0/24", "fd00:10:244:1::/64"])
        found = self.get("endpoint-n2")
        self.assertEqual(addresses(found, "hostIPs"), ["10.243.0.2", "fd00:10:243::2"])
        path = f"/apis/networking.k8s.io/v1/ipaddresses/{self.cluster_ip('n2')[0]}"
        lab.until(lambda: '"name":"endpoint-n2"' in self.cluster.ask("GET", path)[1], path)
        # Endpoints know one family only: the Service's first.
        subsets = lab.until(lambda: self.get("endpoint-n2", "endpoints").get("subsets"), "Endpoints")
        self.assertEqual([address in json.dumps(subsets) for address in addresses(found)],
                         [False, True])

    def test_a_pod_is_told_its_addresses(self):
        variables = [{"name": name, "valueFrom": {"fieldRef": {"fieldPath": f"status.{name}"}}}
                     for name in ("podIP", "podIPs", "hostIP", "hostIPs")]
        for name in "own", "shared":
            self.create(lab.pod(name, "env; cat /etc/hosts; echo told; exec sleep 3600",
                                main={"env": variables}, nodeName="n3", hostNetwork=name == "shared"))
        node, own = ["10.243.0.3", "fd00:10:243::3"], addresses(self.wait("own"))
        self.assertEqual(addresses(self.wait("shared")), node)
        for name, (four, six) in ("own", own), ("shared", node):
            told = self.wait_log(name, "told").splitlines()
            for line in (f"podIP={four}", f"podIPs={four},{six}", f"hostIP={node[0]}",
                         f"hostIPs={','.join(node)}",
                         f"ENDPOINT_N1_PORT=tcp://[{self.cluster_ip('n1')[0]}]:80"):
                self.assertIn(line, told)
        self.assertIn(f"{own[0]}\town\n{own[1]}\town\n", self.logs("own"))

    def test_services_and_their_pods_have_names_in_both_families(self):
        domain = f"{self.namespace}.svc.cluster.local."
        self.create(service("all", "endpoint-n1", type="ClusterIP", clusterIP="None", **IPV6_FIRST))
        named = {"endpoint-n1": self.services["n1"]["clusterIPs"][::-1],
                 "all": addresses(self.get("endpoint-n1"))}
        with self.pods["n2"].entered():
            for name, (four, six) in named.items():
                wait_records(f"{name}.{domain}", "A", are=[f"A {four}"])
                wait_records(f"{name}.{domain}", "AAAA", are=[f"AAAA {six}"])
            wait_records("-x", self.cluster_ip("n1")[0], are=[f"PTR endpoint-n1.{domain}"])
            self.assertEqual(dig("-x", "fd00:10:244:99::1").status, "NXDOMAIN")

    def test_a_program_reaches_an_ipv6_service_by_its_name(self):
        # `keelson apply` writes to the store by itself, and is told no range.
        manifest = service("web", ipFamilies=["IPv6"])
        manifest["metadata"]["namespace"] = self.namespace
        self.cluster.keelson("apply", "-f", "-", input=json.dumps(manifest))
        self.create(
            lab.pod("web", "echo served >/tmp/index.html; exec httpd -f -v -p 7 -h /tmp",
                    nodeName="n1", metadata={"labels": {"name": "web"}}),
            lab.pod("client", "until wget -qO- http://web; do sleep 0.1; done; exec sleep 3600",
                    nodeName="n2"))
        self.wait_log("client", "served")
        self.wait_log("web", f"[{addresses(self.wait('client'))[1]}]")
        path = self.path("services", "web:tcp/proxy/index.html")
        lab.until(lambda: self.cluster.ask("GET", path) == (200, "served\n"), path)

    def test_a_service_gains_and_loses_ipv6(self):
        def addresses_under(policy):
            changed = self.patch("fickle", {"spec": {"ipFamilyPolicy": policy}}, "services")
            return changed["spec"]["clusterIPs"]

        client, server = self.pods["n1"], self.endpoints["n2"]
        before = self.create(service("fickle", "endpoint-n2"))["spec"]["clusterIPs"]
        _, six = addresses_under("PreferDualStack")
        lab.until(lambda: reaches(client, server, (six, 80)), six)
        self.assertEqual(addresses_under("SingleStack"), before)
        lab.until(lambda: not reaches(client, server, (six, 80)), f"the end of {six}")
        lab.until(lambda: ["IPv4"] == [
            each["addressType"] for each in self.get("", "endpointslices")["items"]
            if each["metadata"]["name"].startswith("fickle")], "the end of the IPv6 slice")

    def test_hand_written_endpoints_are_served_in_their_family(self):
        server = self.pods["n3"]
        made = self.create(service("manual", selector=None, **IPV6_FIRST))
        self.cluster.call("POST", self.path("endpoints"), {
            "apiVersion": "v1", "kind": "Endpoints", "metadata": {"name": "manual"},
            "subsets": [{"addresses": [{"ip": server.address}],
                         "ports": [{"name": "tcp", "port": 7}]}]})
        at = made["spec"]["clusterIP"], 80
        lab.until(lambda: reaches(self.pods["n1"], server, at), "the mirrored endpoint")

    def test_the_outside_sees_the_host_and_reaches_its_ports(self):
        host = Place(self.nodes["n1"].path, "2001:db8::1")
        outside = self.enterContext(neighbour(host, "2001:db8::2"))
        for name in NODES:
            self.assertEqual(self.pods[name].reach(outside), host.address)
            at = host.address, self.services[name]["ports"][0]["nodePort"]
            lab.until(lambda: reaches(outside, self.endpoints[name], at), f"the node port {at}")
        self.assertEqual(outside.reach(self.endpoints["n1"], (host.address, HOST_PORT)),
                         outside.address)


@contextlib.contextmanager
def neighbour(host, address):
    """Yields a namespace that has a link to the host, and no route beyond it."""
    place = Place(f"{lab.SCRATCH}/neighbour", address)
    lab.run("touch", place.path)
    lab.run("unshare", f"--net={place.path}", "true")
    host.ip(f"link add uplink type veth peer name eth0 netns {place.path}")
    try:
        for end, device in (host, "uplink"), (place, "eth0"):
            end.ip(f"address add {end.address}/64 dev {device} nodad")
            end.ip(f"link set {device} up")
        yield place
    finally:
        host.ip("link delete uplink")
        lab.run("umount", place.path)


class VXLAN(Pairs, lab.Case):
    flags = ("--nodes", "3", "--overlay", "vxlan", "--cluster-cidr", "10.244.0.0/16,fd00:77::/48")

    @classmethod
    def setUpClass(cls):
        """Gives the nodes a network like a cloud's, which carries only their own addresses."""
        super().setUpClass()
        for name in NODES[1:]:
            with cls.nodes[name].entered():
                lab.run("nft", "-f", "-", input="""table inet cloud {
                    chain arriving {
                        type filter hook prerouting priority -500
                        iifname != eth0 accept
                        ip6 saddr fd00:77::/48 drop
                        ip6 daddr fd00:77::/48 drop
                        ip frag-off & 0x3fff != 0 drop
                    }
                }""")

    def test_each_node_has_a_part_of_the_chosen_range(self):
        for number, name in enumerate(NODES):
            self.assertIn(ipaddress.ip_address(self.pods[name].address),
                          ipaddress.ip_network(f"fd00:77:0:{number}::/64"))


class Conversion(lab.Case):
    flags, own_host = ("--nodes", "2"), True

    @lab.slow(15)
    def test_a_cluster_gains_ipv6(self):
        (four,) = self.create(service("server"))["spec"]["clusterIPs"]
        self.create(pod("server", "n2"))
        self.wait("server")
        self.cluster.down()
        self.cluster.up("--dual-stack")
        change = {"spec": {"ipFamilyPolicy": "RequireDualStack"}}
        kept, six = self.patch("server", change, "services")["spec"]["clusterIPs"]
        self.assertEqual(kept, four)
        self.create(pod("client", "n1"))
        self.wait("server", lambda found: len(addresses(found)) == 2)
        client, server = (Place.of_pod(self, name, version=6) for name in ("client", "server"))
        lab.until(lambda: reaches(client, server, (six, 80)), six)
        self.assertEqual(self.get("n2", "nodes")["metadata"]["annotations"]["keelson.dev/pod-cidr"],
                         "10.244.1.0/24,fd00:10:244:1::/64")
