"""`keelson net check` names in its first line each fault that is put into a sound cluster.

The pod `client` on n2 asks for the Service `web`, whose port 80 leads to port 8080 of a pod on n3.
"""

import contextlib
import os
import re
import signal

import lab
from places import TCP, UDP, Place
from policy_cases import labels, spec
from policy_scene import POLICIES, V4, V6, by_family, open_socket, pod


class Faults:
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.found = 0
        cls.addClassCleanup(lambda: print(f"net check has named {cls.found} faults first"))
        cls.nodes = {name: Place.of_node(cls.cluster, name) for name in ("n2", "n3")}
        aliases = [{"ip": address, "hostnames": ["shadowed"]} for address in ("10.244.9.9", "fd00:10:244:9::9")]
        cls.create(pod("client", "n2", hostAliases=aliases), pod("web", "n3"),
                   pod("unready", "n3", readinessGates=[{"conditionType": "example.com/never"}]),
                   pod("deaf", "n2", dnsPolicy="None", dnsConfig={"nameservers": ["127.0.0.1"]}))
        cls.cluster_ip = by_family(cls.expose("web")["clusterIPs"])[cls.family]
        cls.client, cls.web = Place.of_pod(cls, "client"), Place.of_pod(cls, "web")
        cls.address = by_family(each["ip"] for each in cls.get("web")["status"]["podIPs"])[cls.family]
        for kind in TCP, UDP:
            cls.enterClassContext(open_socket(cls.web, cls.family, kind, 8080))

    def setUp(self):
        self.expect("client web", "OPEN")

    @classmethod
    def expose(cls, name, selected="web", target=8080, **more):
        return cls.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
            "selector": {"pod": selected}, "ports": [{"port": 80, "targetPort": target}],
            "ipFamilyPolicy": "PreferDualStack", **more}})["spec"]

    def check(self, words):
        family = ["--family=IPv6"] if self.family == V6 else []
        return self.cluster.keelson("net", "check", "-n", self.namespace, *family, *words.split(), check=False)

    def expect(self, words, pattern, fault=contextlib.nullcontext):
        """Waits for a first line that matches, because nodes apply changes after a delay. Each check runs inside `fault()`."""
        runs = []

        def matches():
            with fault():
                runs.append(self.check(words))
            return re.match(pattern, runs[-1].stdout)

        lab.until(matches, lambda: f"{pattern!r} of {words}, not:\n{runs[-1].stdout}{runs[-1].stderr}")
        self.assertEqual(runs[-1].returncode, 0 if pattern == "OPEN" else 1)
        return runs[-1].stdout

    def ends(self, words, stage, pattern, fault=contextlib.nullcontext):
        output = self.expect(words, f"ENDS at {stage}: .*{pattern}", fault)
        type(self).found += 1
        return output

    @contextlib.contextmanager
    def stopped(self, process):
        """A proxy that ran would mend what a test breaks."""
        os.kill(pid := self.cluster.pid(process), signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    @contextlib.contextmanager
    def broken(self, place, command, undoing):
        with place.entered():
            lab.run("sh", "-ec", command)
        try:
            yield
        finally:
            with place.entered():
                lab.run("sh", "-ec", undoing)

    def without_route(self, place, target):
        ip = f"ip -{6 if self.family == V6 else 4} route"
        with place.entered():
            route = lab.run(*ip.split(), "show", target).stdout
        return self.broken(place, f"{ip} delete {target}", f"{ip} replace {route}")

    def firewall(self, node, hook, match):
        chain = f"type filter hook {hook} priority -250; {match} reject with tcp reset;"
        return self.broken(self.nodes[node], f"nft 'table inet wall {{ chain c {{ {chain} }}; }}'",
                           "nft delete table inet wall")

    @contextlib.contextmanager
    def policy(self, selected, direction, *rules):
        path = POLICIES.format(self.namespace)
        self.cluster.call("POST", path, {
            "metadata": {"name": "wall"}, "spec": spec(direction, *rules, pods=labels(pod=selected))})
        try:
            yield
        finally:
            self.cluster.call("DELETE", path)

    def test_a_sound_way_passes_every_stage(self):
        print(output := self.expect("client web:80", "OPEN"))
        self.assertEqual(re.findall(r"^ok +(\w+)", output, re.MULTILINE),
                         ["name", "service", "policy", "rule", "route", "process", "packets"])
        self.expose("door", type="NodePort")
        self.expose("headless", clusterIP="None")
        for words in ("client pod/web:8080 --protocol=udp", f"client {self.cluster_ip}", "outside svc/door",
                      "web svc/web", "client headless:8080"):
            self.expect(words, "OPEN")

    def test_pods(self):
        self.create(lab.pod("homeless", nodeSelector={"no": "where"}))
        self.ends("client pod/nobody", "pod", "pod nobody not found")
        self.assertIn("because", self.ends("homeless web", "pod", "homeless is not running"))

    def test_names(self):
        self.expose("shadowed")
        self.ends("client webb", "name", "did you mean the Service web")
        self.ends("client kubernetes", "name", "use kubernetes.default")
        self.ends("client shadowed", "name", "hostAliases")
        self.ends("deaf web", "name", "dnsPolicy None")
        with self.stopped("n2-dns"):
            self.ends("client web", "name", "the DNS server 10.96.0.10 is not responding")

    def test_services(self):
        self.expose("empty", selected="wbe")
        self.expose("unready", selected="unready")
        self.expose("local", internalTrafficPolicy="Local")
        self.ends("client svc/gone", "service", "Service gone not found")
        self.ends("client web:81", "service", "no TCP port 81, only 80/TCP")
        self.ends("client web:80 --protocol=UDP", "service", "no UDP port 80")
        self.assertIn("wbe", self.ends("client empty", "service", "no ready endpoint"))
        self.ends("client unready", "service", "no ready endpoint")
        self.ends("client local", "service", "internalTrafficPolicy: Local, but no endpoint on n2")
        self.ends("outside svc/web", "service", "only from pods and nodes")
        self.ends("outside pod/web:8080", "route", "only from pods, nodes and the networks in --trusted-cidr")
        node = "[fd00:10:243::2]" if self.family == V6 else "10.243.0.2"
        self.ends(f"outside {node}:81", "process", "nothing in node/n2 listens")

    def test_policies(self):
        with self.policy("web", "Ingress", {"from": [{"podSelector": labels(pod="other")}]}):
            self.ends("client web", "policy", "web is isolated by wall, and no ingress rule .*client")
        # A policy must name the pod's port, not the Service's.
        with self.policy("client", "Egress", {"ports": [{"port": 80}, {"protocol": "UDP", "port": 53}]}):
            self.ends("client web", "policy", "no egress rule allows TCP port 8080")
        with self.policy("client", "Egress", {"ports": [{"port": 8080}]}):
            self.assertIn("wall allows the egress", self.expect("client svc/web", "OPEN"))
            self.ends("client web", "policy", "UDP port 53 to the DNS server")

    def test_rules(self):
        if "keelson-ipvs" in lab.run("nft", "list tables").stdout:
            service, server = (f"[{each}]" if ":" in each else each for each in (self.cluster_ip, self.address))
            rule = f"-t {service}:80 -r {server}:8080"
            commands = f"ipvsadm -d {rule}", f"ipvsadm -a {rule} -m"
        else:
            table = f"{'ip6' if self.family == V6 else 'ip'} keelson-services"
            rule = f"element {table} services '{{ {self.cluster_ip} . tcp . 80 }}'"
            commands = f"nft delete {rule}", f"nft add {rule}"
        with self.stopped("n2-proxy"), self.broken(self.nodes["n2"], *commands):
            self.ends("client web", "rule", f"the Service rules on n2 do not forward .*{self.address}")
        with self.firewall("n2", "prerouting", "tcp dport 80"):
            self.ends("client web", "rule", "on n2, a forwarding rule is missing or a firewall")
        with self.firewall("n3", "forward", "tcp dport 8080"):
            self.ends("client web", "packets", "check for a firewall .* on n2 and n3")

    def test_routes(self):
        for node, other, lost in ("n2", "n3", "web"), ("n3", "n2", "client"):
            pods = by_family(self.get(other, "nodes")["spec"]["podCIDRs"])[self.family]
            with self.stopped(f"{node}-proxy"), self.without_route(self.nodes[node], pods):
                self.ends("client web", "route", f"{node} has no route to .*/{lost}")
        # The node agent restores this route periodically. It cannot be stopped, because it performs the check.
        self.ends("client web", "route", f"n3 has no route to {self.address}",
                  lambda: self.without_route(self.nodes["n3"], self.address))
        with self.without_route(self.client, "default"):
            self.ends("client web", "route", "client has no route")
        switch = "/proc/sys/net/" + ("ipv6/conf/all/forwarding" if self.family == V6 else "ipv4/ip_forward")
        with self.stopped("n3-proxy"), self.broken(self.nodes["n3"], f"echo 0 >{switch}", f"echo 1 >{switch}"):
            self.ends("client web", "route", f"n3 does not forward.*{switch}")

    def test_processes(self):
        self.expose("astray", target=9090)
        self.ends("client astray", "process", "port 9090, only on 8080; correct the Service's targetPort")
        self.ends("web pod/client", "process", "nothing in .*client listens on TCP port 81")
        with open_socket(self.web, self.family, TCP, 9090, "::1" if self.family == V6 else "127.0.0.1"):
            self.ends("client astray", "process", "listens only on")


class IPv4(Faults, lab.Case):
    family = V4

    def test_the_clusters_own_services_are_open(self):
        for words in "client kubernetes.default", "client 10.96.0.10:53":
            self.expect(words, "OPEN")

    def test_bad_operands_are_explained(self):
        for words, advice in {"client": "specify a source and a destination", "client web:0": "a port from 1 to 65535",
                              "client web --family=7": "IPv4 or IPv6"}.items():
            self.assertIn(advice, self.check(words).stderr)


@lab.slow(20)
class IPv6(Faults, lab.Case):
    flags = ("--nodes", "3", "--dual-stack")
    own_host, family = True, V6
