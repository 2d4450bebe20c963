"""The records of Kubernetes' DNS specification 1.1.0, and the protocol around them, by dig."""

import socket
import unittest

from name_rig import NODE, SERVER, STRANGER, TABLE, UPSTREAM
from name_rig import Server, Upstream, dig, framed, lab, query

NS = "default.svc.cluster.local."
SOA = "SOA ns.dns.cluster.local. hostmaster.cluster.local. 1 7200 1800 86400 5"
PETS = [f"SRV 0 100 443 my-pet.headless.{NS}", f"SRV 0 100 443 10-244-0-101.headless.{NS}"]
RECORDS = {
    # Section 2.2.
    "dns-version.cluster.local TXT": ['TXT "1.1.0"'],
    # Section 2.3.
    f"kubernetes.{NS} A": ["A 10.96.0.1"],
    f"_https._tcp.kubernetes.{NS} SRV": [f"SRV 0 100 443 kubernetes.{NS}"],
    "-x 10.96.0.1": [f"PTR kubernetes.{NS}"],
    f"dual.{NS} A": ["A 10.96.0.82"],
    f"dual.{NS} AAAA": ["AAAA fd00:96::2"],
    f"six.{NS} AAAA": ["AAAA fd00:96::6"],
    "-x fd00:96::2": [f"PTR dual.{NS}"],
    # Section 2.4.
    f"headless.{NS} A": ["A 10.244.0.100", "A 10.244.0.101"],
    f"headless.{NS} AAAA": ["AAAA 2001:db8::1"],
    f"my-pet.headless.{NS} A": ["A 10.244.0.100"],
    f"my-pet.headless.{NS} AAAA": ["AAAA 2001:db8::1"],
    f"10-244-0-101.headless.{NS} A": ["A 10.244.0.101"],
    f"_https._tcp.headless.{NS} SRV": PETS,
    "-x 10.244.0.100": [f"PTR my-pet.headless.{NS}"],
    "-x 10.244.0.101": [f"PTR 10-244-0-101.headless.{NS}"],
    "-x 2001:db8::1": [f"PTR my-pet.headless.{NS}"],
    # Section 2.5.
    f"foo.{NS} A": ["CNAME www.example.test.", "A 192.0.2.53"],
    f"foo.{NS} AAAA": ["CNAME www.example.test.", "AAAA 2001:db8::53"],
    f"foo.{NS} CNAME": ["CNAME www.example.test."],
    f"inner.{NS} A": ["CNAME web.shop.svc.cluster.local.", "A 10.96.0.80"],
    # Beyond the specification.
    f"headless.{NS} SRV": PETS,
    "10-244-7-8.shop.pod.cluster.local A": ["A 10.244.7.8"],
    "2001-db8--9.shop.pod.cluster.local AAAA": ["AAAA 2001:db8::9"],
    "cluster.local SOA": [SOA],
    "cluster.local NS": ["NS ns.dns.cluster.local."],
    "ns.dns.cluster.local A": [f"A {SERVER}"],
}
ABSENCES = {
    "NOERROR": [f"kubernetes.{NS} AAAA", f"_tcp.kubernetes.{NS} SRV", NS, "svc.cluster.local",
                f"_https._tcp.kubernetes.{NS} A", "shop.pod.cluster.local", "cluster.local",
                f"six.{NS} A", "4.4.2.0.0.0.D.f.ip6.arpa"],
    "NXDOMAIN": [f"none.{NS}", f"empty.{NS}", f"unready.headless.{NS}", f"leaving.headless.{NS}",
                 f"_https._udp.kubernetes.{NS} SRV", f"_http._tcp.kubernetes.{NS} SRV",
                 "_tcp.web.shop.svc.cluster.local SRV", "none.svc.cluster.local", "x.cluster.local",
                 "10-244-7-256.shop.pod.cluster.local", "-x 10.96.0.2", "-x 10.244.0.103",
                 f"x.foo.{NS}", "-x fd00:96::3", "-x fd00:244::3"],
}


class Specification(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(Upstream({"www.example.test": ["192.0.2.53", "2001:db8::53"]}))
        cls.enterClassContext(Server(TABLE, f"--forward={UPSTREAM}",
                                     "--cluster-cidr=10.244.0.0/16,fd00:244::/32",
                                     "--service-cidr=10.96.0.0/16,fd00:96::/112"))

    def test_records(self):
        for question, records in RECORDS.items():
            for transport in "+notcp", "+tcp":
                with self.subTest(question, transport=transport):
                    response = dig(transport, *question.split())
                    self.assertEqual(response[:2], ("NOERROR", ["qr", "aa", "rd", "ra"]))
                    self.assertCountEqual(response.answer, records)

    def test_a_missing_name_differs_from_a_missing_record(self):
        for status, questions in ABSENCES.items():
            for question in questions:
                with self.subTest(question):
                    response = dig(*question.split())
                    self.assertEqual((response.status, response.answer, response.authority),
                                     (status, [], [SOA]))

    def test_srv_records_bring_their_addresses(self):
        self.assertCountEqual(dig(f"_http._tcp.dual.{NS}", "SRV").additional,
                              ["A 10.96.0.82", "AAAA fd00:96::2"])
        self.assertCountEqual(dig(f"_https._tcp.headless.{NS}", "SRV").additional,
                              ["A 10.244.0.100", "A 10.244.0.101", "AAAA 2001:db8::1"])

    def test_each_address_comes_first_in_turn(self):
        self.assertEqual(len({dig(f"+qid={n}", f"headless.{NS}").answer[0] for n in (1, 2)}), 2)

    def test_case_is_ignored_and_kept(self):
        name = "WeB.sHop.SVC.cluster.Local."
        self.assertRegex(dig(name).text, rf"\n{name}\s+5\s+IN\s+A\s+10.96.0.80")

    def test_refusals(self):
        for words, status in {
                f"-b {STRANGER} www.example.test": "REFUSED", f"-b {STRANGER} {NS}": "REFUSED",
                f"-b {NODE} www.example.test": "NOERROR", "version.bind CH TXT": "REFUSED",
                f"+edns=1 +noednsnegotiation {NS}": "BADVERS", f"+opcode=update {NS}": "NOTIMP",
                "+header-only": "FORMERR", f"circle.{NS}": "SERVFAIL"}.items():
            self.assertEqual(dig(*words.split()).status, status, words)
        self.assertIn("OPT PSEUDOSECTION", dig("+opcode=notify", NS).text)
        with socket.create_connection((SERVER, 53), lab.DEADLINE_SECONDS, (STRANGER, 0)) as stream:
            self.assertEqual(stream.recv(1), b"")

    def test_scraps_and_responses_get_no_response(self):
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(lab.DEADLINE_SECONDS)
            for message in b"", b"short", b"\0\1\x80" + query("a")[3:], query("a", 2)[:-1]:
                client.sendto(message, (SERVER, 53))
            self.assertEqual(client.recv(512), b"\0\2\x81\x81" + bytes(8))

    def test_a_connection_carries_many_queries_and_outlives_their_end(self):
        names = ["web.shop.svc.cluster.local"] * 299 + ["forwarded.test"]
        with socket.create_connection((SERVER, 53), lab.DEADLINE_SECONDS) as connection:
            connection.sendall(b"".join(framed(query(name, n)) for n, name in enumerate(names)))
            connection.shutdown(socket.SHUT_WR)
            with connection.makefile("rb") as stream:
                responses = list(iter(lambda: stream.read(int.from_bytes(stream.read(2))), b""))
        self.assertCountEqual([int.from_bytes(each[:2]) for each in responses], range(300))
