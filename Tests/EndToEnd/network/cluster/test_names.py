"""Names in a real cluster. Tests/EndToEnd/network/names tests the name server alone."""

import os
import signal
import statistics
import sys
import time
from pathlib import Path

import lab
from places import UDP, Place

sys.path.append(str(Path(__file__).resolve().parents[1] / "names"))
from name_rig import SERVER, dig, query


def service(name, **spec):
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"ports": [{"name": "http", "port": 80}], **spec}}


def witness(name, **spec):
    return lab.pod(name, "cat /etc/resolv.conf; echo told; exec sleep 3600", nodeName="n2", **spec)


class Names(lab.Case):
    @classmethod
    def setUpClass(cls):
        lab.need("dig", "bind9-dnsutils")
        super().setUpClass()
        cls.domain = f"{cls.namespace}.svc.cluster.local"
        cls.create(
            service("pets", clusterIP="None", selector={"app": "pet"}),
            witness("first", hostname="rex", subdomain="pets", metadata={"labels": {"app": "pet"}}),
            witness("first-on-host", hostNetwork=True, dnsPolicy="ClusterFirstWithHostNet"),
            witness("on-host", hostNetwork=True), witness("default", dnsPolicy="Default"),
            witness("none", dnsPolicy="None", dnsConfig={
                "nameservers": [SERVER], "searches": [cls.domain, "default.svc.cluster.local"],
                "options": [{"name": "ndots", "value": "2"}]}))
        cls.pod = Place.of_pod(cls, "first")

    def test_each_policy_has_its_resolv_conf(self):
        for name in "first", "first-on-host":
            self.assertRegex(self.wait_log(name, "told"),
                             f"^search {self.domain} svc.cluster.local cluster.local.*\n"
                             f"nameserver {SERVER}\noptions ndots:5\ntold")
        for name in "on-host", "default":
            self.assertNotIn(self.domain, self.wait_log(name, "told"))
        self.assertEqual(self.wait_log("none", "told\n"),
                         f"search {self.domain} default.svc.cluster.local\n"
                         f"nameserver {SERVER}\noptions ndots:2\ntold\n")

    def test_a_pod_has_its_name_on_every_node(self):
        name = f"rex.pets.{self.domain}."
        for place in self.pod, *(Place.of_node(self.cluster, f"n{n}") for n in (1, 2, 3)):
            with place.entered():
                lab.until(lambda: dig(name).answer == [f"A {self.pod.address}"], name)
                self.assertEqual(dig("+tcp", "-x", self.pod.address).answer, [f"PTR {name}"])

    def test_the_server_searches_by_each_pods_own_list(self):
        first_step = f"kube-dns.kube-system.svc.{self.domain}"
        expanded = ["CNAME kube-dns.kube-system.svc.cluster.local.", f"A {SERVER}"]
        with self.pod.entered():
            lab.until(lambda: dig(first_step).answer == expanded, lambda: dig(first_step).text)
        with Place.of_pod(self, "none").entered():
            self.assertEqual(dig(first_step).status, "NXDOMAIN")

    def test_names_follow_a_service(self):
        def seconds_until(name, code):
            def has_code():
                client.sendto(query(f"{name}.{self.domain}"), (SERVER, 53))
                return client.recv(512)[3] & 15 == code
            start = time.monotonic()
            lab.until(has_code, f"RCODE {code} for {name}")
            return time.monotonic() - start

        client, coming, going = self.enterContext(self.pod.socket(UDP)), [], []
        for name in (f"brief-{number}" for number in range(7)):
            self.create(service(name))
            coming.append(seconds_until(name, 0))
            self.delete(name, "services")
            going.append(seconds_until(name, 3))
        # The median, since a busy machine can stall any process for a second.
        lab.measured("dns-update", max(map(statistics.median, (coming, going))))


class WithoutTheStore(lab.Case):
    flags, own_host = (), True

    def test_names_outlive_the_store_and_a_crash_of_their_server(self):
        address = self.create(service("lasting"))["spec"]["clusterIP"]
        name = f"lasting.{self.namespace}.svc.cluster.local"
        copy = Path(self.cluster.folder, "nodes/n1/dns/names")
        lab.until(lambda: copy.exists() and b"services/%s/lasting" % self.namespace.encode()
                  in copy.read_bytes(), "the copy")
        os.kill(self.cluster.pid("s1"), signal.SIGSTOP)
        self.addCleanup(os.kill, self.cluster.pid("s1"), signal.SIGCONT)
        self.assertEqual(dig(name).answer, [f"A {address}"])
        os.kill(self.cluster.pid("n1-dns"), signal.SIGKILL)
        lab.until(lambda: "loaded DNS records from the disk cache" in self.cluster.log("n1-dns"), "the server's next start")
        self.assertEqual(dig(name).answer, [f"A {address}"])
