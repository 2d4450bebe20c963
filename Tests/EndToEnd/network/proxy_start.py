"""Tests how `keelson proxy` starts, or refuses to: python3 proxy_start.py [Class.test]"""

import contextlib
import http.client
import json
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from rig import TCP, Proxy, Rig, isolation, run, service, until
from lab import is_listening


class Start(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.rig = Rig()

    def assert_fails(self, command, code, words):
        with self.subTest(words):
            done = run(*command, check=False)
            self.assertIn(words, done.stderr)
            self.assertEqual(done.returncode, code)

    def test_mistakes_are_named(self):
        for flag, code, words in (
                ("--proxy-mode=iptables", 2, "--proxy-mode: expected one of auto, ipvs, nftables"),
                ("--ipvs-scheduler=best", 2, "--ipvs-scheduler: expected one of rr, wrr"),
                ("--sync-period=0s", 2, "--sync-period: expected a duration from 100ms to 1h"),
                ("--node-ip=", 2, "--node-ip: expected an IPv4 address"),
                ("--node-ip=192.0.2.2", 1, "expected an address of this host"),
                ("--service-cidr=10.244.8.0/24", 1, "10.244.0.0/16 overlaps the service range"),
                ("--cluster-cidr=192.0.0.0/16", 1, "overlaps the host's network 192.0.2.0/24"),
                ("--table=/run/absent.yaml", 1, "/run/absent.yaml: No such file")):
            self.assert_fails(Proxy("auto", flag).command, code, words)

    def test_it_needs_root(self):
        self.assert_fails(["unshare", "--user", *Proxy("auto").command], 1, "requires root")

    def test_a_namespace_has_one_proxy(self):
        with Proxy("auto") as proxy:
            for flag in ("--metrics-address=127.0.0.1:0", "--cleanup"):
                self.assert_fails([*proxy.command, flag], 1, "another Service proxy is already running")

    def test_the_old_rules_serve_while_the_store_is_away(self):
        with Proxy("auto") as proxy:
            proxy.load(service("web", "10.96.0.20", [self.rig.a]))
        closed_port = self.enterContext(self.rig.node.socket(TCP))
        closed_port.bind(("127.0.0.1", 2379))
        command = [word for word in proxy.command if not word.startswith("--table")]
        proxy.process = subprocess.Popen([*command, "--endpoints=http://127.0.0.1:2379"])
        self.addCleanup(proxy.kill)
        until(lambda: is_listening("127.0.0.1:10249"), "the proxy's port")
        self.assertEqual(proxy.page("/healthz"), "ok")
        self.assertIn("Services have not been loaded yet", proxy.page("/readyz"))
        self.assertEqual(self.health(), (503, False))
        self.assertEqual(self.rig.ask(self.rig.client, "10.96.0.20").host, self.rig.a)
        self.assertEqual(proxy.stop(), 0)

    def health(self):
        until(lambda: is_listening("192.0.2.1:10256"), "the health port")
        with contextlib.closing(http.client.HTTPConnection("192.0.2.1", 10256)) as connection:
            connection.request("GET", "/healthz")
            response = connection.getresponse()
            return response.status, json.load(response)["healthy"]

    def test_it_serves_the_endpoints_of_kube_proxy(self):
        with Proxy("nftables") as proxy:
            proxy.load()
            self.assertEqual(self.health(), (200, True))
            self.assertEqual(proxy.page("/proxyMode"), "nftables")

    def test_a_busy_health_port_does_not_stop_it(self):
        with socket.create_server(("", 10256)), Proxy("auto") as proxy:
            proxy.load(service("web", "10.96.0.20", [self.rig.a]))
            self.assertEqual(self.rig.ask(self.rig.client, "10.96.0.20").host, self.rig.a)
            self.assertIn("--healthz-bind-address", "".join(proxy.warnings()))

    def test_conntrack_timeouts_are_set_unless_the_administrator_has_changed_them(self):
        files = [Path("/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_" + name)
                 for name in ("close_wait", "established")]
        for before, after in ((60, 432000), (3600, 86400)), ((90, 500000), (90, 500000)):
            for file, value in zip(files, before):
                file.write_text(str(value))
            with Proxy("auto") as proxy:
                proxy.load()
                self.health()
                self.assertEqual(tuple(int(file.read_text()) for file in files), after)


if __name__ == "__main__":
    sys.exit(isolation.run(lambda: int(not unittest.main(exit=False).result.wasSuccessful())))
