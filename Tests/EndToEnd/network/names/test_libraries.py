"""glibc, musl and Python find the same addresses, with and without search expansion."""

import socket
import tempfile
import unittest
from pathlib import Path

from name_rig import HERE, POD, SERVER, TABLE, UPSTREAM, Server, Upstream, lab

RESOLVER = f"""search default.svc.cluster.local svc.cluster.local cluster.local lan
nameserver {SERVER}
options ndots:5 timeout:30
"""
HOSTS = {
    "www.example.test": ["192.0.2.53", "2001:db8::53"], "only.four.test": ["192.0.2.4"],
    "in.both.test": ["192.0.2.5"], "in.both.test.lan": ["192.0.2.6"],
    "six.first.test": ["192.0.2.7"], "six.first.test.lan": ["2001:db8::7"],
    "db-0.test": ["192.0.2.8"],
}
WEB = ["web.shop.svc.cluster.local", "10.96.0.80"]
# The canonical name and the addresses.
FINDINGS = {
    "kubernetes": ["kubernetes.default.svc.cluster.local", "10.96.0.1"],
    "web.shop": WEB, "web.shop.svc": WEB, "web.shop.svc.cluster.local": WEB, "inner": WEB,
    "my-pet.headless": ["my-pet.headless.default.svc.cluster.local", "10.244.0.100", "2001:db8::1"],
    "foo": ["www.example.test", "192.0.2.53", "2001:db8::53"],
    "www.example.test": ["www.example.test", "192.0.2.53", "2001:db8::53"],
    "only.four.test": ["only.four.test", "192.0.2.4"],
    "in.both.test": ["in.both.test.lan", "192.0.2.6"],
    "six.first.test": ["six.first.test.lan", "2001:db8::7"],
    "db-0.test": ["db-0.test", "192.0.2.8"],
    "db-0.test.default.svc.cluster.local": [], "in.both.test.default": [], "web": [], "empty": [],
}


class Libraries(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(tempfile.mkdtemp(dir="/run"))
        (cls.folder / "resolvers").mkdir()
        # The isolation's mounts are its own.
        for name, text in {"resolv.conf": RESOLVER, "nsswitch.conf": "hosts: dns\n"}.items():
            (cls.folder / name).write_text(text)
            lab.run("mount", "--bind", f"{cls.folder}/{name}", f"/etc/{name}")
            cls.addClassCleanup(lab.run, "umount", f"/etc/{name}")
        for library, compiler in {"glibc": "gcc", "musl": "musl-gcc"}.items():
            lab.run(compiler, f"{HERE}/lookup.c", "-o", f"{cls.folder}/{library}")
        cls.enterClassContext(Upstream(HOSTS))

    def setUp(self):
        flags = TABLE, f"--forward={UPSTREAM}", f"--agent-dir={self.folder}"
        self.server = self.enterContext(Server(*flags))

    def find(self, library, name):
        if library != "python":
            return lab.run(f"{self.folder}/{library}", name).stdout.split()
        try:
            found = socket.getaddrinfo(name, 0, type=socket.SOCK_STREAM, flags=socket.AI_CANONNAME)
        except socket.gaierror:
            return []
        return [found[0][3], *(each[4][0] for each in found)]

    def check(self, questions_per_search):
        series = 'coredns_dns_requests_total{proto="udp",type="A"}'
        for library in "glibc", "musl", "python":
            for name, expected in FINDINGS.items():
                with self.subTest(name, library=library):
                    self.assertCountEqual(self.find(library, name), expected)
            for name in "only.four.test", "web.shop.svc.cluster.local":
                before = self.server.metric(series)
                self.find(library, name)
                self.assertEqual(self.server.metric(series) - before, questions_per_search, library)

    def test_an_unknown_client_searches_by_itself(self):
        self.check(questions_per_search=5)

    def test_the_server_searches_for_a_pod(self):
        link = self.folder / "resolvers" / POD
        link.symlink_to(self.folder / "resolv.conf")
        self.addCleanup(link.unlink)
        self.check(questions_per_search=1)

    def test_an_address_has_its_name(self):
        self.assertEqual(socket.gethostbyaddr("10.96.0.80")[0], "web.shop.svc.cluster.local")
