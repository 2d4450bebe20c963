"""The acme add-on, with Debian's pebble as the CA."""

import base64
import http.server
import json
import os
import signal
import ssl
import subprocess
import threading
import urllib.request
from pathlib import Path

import lab
import web
from test_gateway import GatewayCase, listener, to
from test_ingress import rule

REQUEST = {"kubernetes.io/tls-acme": "true"}


class Zone(http.server.ThreadingHTTPServer):
    """The DNS service that the provider program calls. It keeps pebble's name server up to date."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), ZoneHandler)
        self.records, self.names, self.responds = set(), set(), threading.Event()
        self.responds.set()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


class ZoneHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        password, action, name, value = self.path.split("/")[1:]
        if password == "open":
            verb, change = {"present": ("set", self.server.records.add), "cleanup": ("clear", self.server.records.discard)}[action]
            urllib.request.urlopen(f"http://127.0.0.1:8055/{verb}-txt", json.dumps({"host": name, "value": value}).encode()).close()
            change((name, value))
            self.server.names.add(name)
            if action == "present" and not self.server.responds.is_set():
                self.server.responds.wait()
                return
        self.send_response(204 if password == "open" else 403)
        self.end_headers()

    def log_message(self, *_):
        pass


class Certificates(GatewayCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        own = web.Certificate("pebble", "ec -pkeyopt ec_paramgen_curve:P-256 -addext subjectAltName=IP:127.0.0.1")
        configuration = Path(lab.SCRATCH, "pebble.json")
        configuration.write_text(json.dumps({"pebble": {
            "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80,
            "certificate": str(own.chain), "privateKey": str(own.key), "certificateValidityPeriod": 36,
            "domainBlocklist": ["blocked.test"]}}))
        for program, *arguments in (
                ["pebble-challtestsrv", "-defaultIPv4", cls.edge.address, "-defaultIPv6=", "-http01=", "-https01=",
                 "-tlsalpn01=", "-dns01=127.0.0.1:8053", "-management=127.0.0.1:8055"],
                ["pebble", "-strict", "-config", configuration, "-dnsserver", "127.0.0.1:8053"]):
            process = subprocess.Popen([lab.need(program, "pebble"), *arguments], stdout=subprocess.DEVNULL,
                                       env={"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "25"})
            cls.addClassCleanup(cls.enterClassContext(process).kill)
        lab.until(lambda: lab.is_listening("127.0.0.1:15000"), "pebble")
        cls.root = Path(lab.SCRATCH, "pebble-root.crt")
        with urllib.request.urlopen("https://127.0.0.1:15000/roots/0", context=ssl.create_default_context(cafile=own.chain)) as root:
            cls.root.write_bytes(root.read())
        cls.cluster.keelson("addon", "enable", "acme", "--set=server=https://127.0.0.1:14000/dir",
                            f"--set=ca-file={own.chain}", "--set=email=admin@shop.test")
        cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", "acme")

    def verified(self, host):
        return lab.run("curl", "-sw", "%{http_code}", "--cacert", str(self.root), "--resolve",
                       f"{host}:443:{self.edge.address}", f"https://{host}", check=False).stdout

    def await_certificate(self, host, result):
        lab.until(lambda: self.verified(host) == result, lambda: self.kubectl("get", "events").stdout)

    @lab.slow(45)
    def test_issues_for_restricted_ingresses_and_for_gateways(self):
        restrictions = {"keelson.dev/https-redirect": "true", "nginx.ingress.kubernetes.io/whitelist-source-range": "192.0.2.1"}
        for name in "one", "two":
            self.ingress(name, rule(f"{name}.test", "a"), annotations=REQUEST | restrictions, tls=[{"secretName": "shared"}])
        self.gateway(listener("tls", 443, {"name": "edge"}, hostname="edge.test"), annotations=REQUEST)
        self.route("web", to("b"))
        for host, result in {"one.test": "403", "two.test": "403", "edge.test": "b200"}.items():
            self.await_certificate(host, result)
        self.await_event("two", "CertificateIssued")

    @lab.slow(30)
    def test_issues_for_a_host_with_passthrough(self):
        annotations = {"keelson.dev/https-redirect": "true", "nginx.ingress.kubernetes.io/ssl-passthrough": "true"}
        self.ingress("pass", rule("pass.test", "a"), annotations=REQUEST | annotations, tls=[{"secretName": "pass"}])
        self.await_event("pass", "CertificateIssued")

    def test_reports_what_it_cannot_issue(self):
        own = {"note": base64.b64encode(b"keep").decode()}
        self.secret("own", own)
        self.addCleanup(self.annotate, "namespaces", "default", "hosts", None)
        self.annotate("namespaces", "default", "hosts", "bank.test")
        cases = {"own.test": "the Secret already exists", "*.wild.test": "HTTP validation needs exact",
                 "bank.test": "the host bank.test is reserved", "blocked.test": "the CA returned status 400"}
        for host, message in cases.items():
            name = host.split(".")[-2]
            self.ingress(name, rule(host, "a"), annotations=REQUEST, tls=[{"secretName": name}], waits=False)
            self.await_event(name, f"CertificateFailed: secret/{name}: {message}")
        self.assertEqual((self.get("own", "secrets")["data"], self.get("bank", "secrets")), (own, None))

    def use_dns_provider(self, reserved):
        zone = self.enterContext(Zone())
        self.addCleanup(zone.shutdown)
        self.addCleanup(zone.responds.set)
        program = Path(lab.SCRATCH, "dns-provider")
        program.write_text(f'#!/bin/sh\nexec curl -fsS "http://127.0.0.1:{zone.server_port}/$PASSWORD/$1/$2/$3"\n')
        program.chmod(0o700)
        secrets = "/api/v1/namespaces/keelson-acme/secrets"
        self.cluster.call("POST", secrets, {"metadata": {"name": "dns-provider"}, "stringData": {"PASSWORD": "open"}})
        self.addCleanup(self.cluster.call, "DELETE", f"{secrets}/dns-provider")
        self.cluster.keelson("addon", "enable", "acme", f"--set=dns-provider={program}")
        self.addCleanup(self.cluster.keelson, "addon", "enable", "acme", "--set=dns-provider=")
        for namespace, hosts in reserved.items():
            self.annotate("namespaces", namespace, "hosts", hosts)
            self.addCleanup(self.annotate, "namespaces", namespace, "hosts", None)
        return zone

    def test_refuses_a_setting_that_names_no_file(self):
        for setting in "ca-file", "dns-provider":
            for path in f"{lab.SCRATCH}/absent", lab.SCRATCH:
                done = self.cluster.keelson("addon", "enable", "acme", f"--set={setting}={path}", check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"{setting}: {path} does not exist or is not a file", done.stderr)

    def test_status_reports_a_missing_dns_provider(self):
        program = Path(lab.SCRATCH, "missing")
        program.touch(0o700)
        self.cluster.keelson("addon", "enable", "acme", f"--set=dns-provider={program}")
        self.addCleanup(self.cluster.keelson, "addon", "enable", "acme", "--set=dns-provider=")
        program.unlink()
        os.kill(self.cluster.pid("addon-acme"), signal.SIGKILL)
        lab.until(lambda: "/missing was missing" in self.cluster.keelson("status", check=False).stdout, "the problem in the status")

    def test_issues_wildcards_only_for_names_that_the_namespace_owns(self):
        zone = self.use_dns_provider({self.namespace: "team.test,*.team.test,*.mixed.test", "default": "pay.mixed.test,*.other.test"})
        for name, message in {"free": "*.free.test is not reserved", "mixed": "pay.mixed.test is reserved",
                              "other": "*.other.test is reserved"}.items():
            self.ingress(name, rule(f"*.{name}.test", "a"), annotations=REQUEST, tls=[{"secretName": f"wild-{name}"}], waits=False)
            self.await_event(name, f"CertificateFailed: secret/wild-{name}: the host {message}")
        self.ingress("team", rule("*.team.test", "a"), rule("team.test", "a"), annotations=REQUEST, tls=[{"secretName": "team"}])
        for host in "any.team.test", "team.test":
            self.await_certificate(host, "a200")
        self.assertEqual((zone.names, zone.records), ({"_acme-challenge.team.test."}, set()))

    def test_deletes_the_record_of_an_interrupted_order(self):
        zone = self.use_dns_provider({self.namespace: "*.gone.test"})
        zone.responds.clear()
        self.ingress("gone", rule("*.gone.test", "a"), annotations=REQUEST, tls=[{"secretName": "gone"}], waits=False)
        lab.until(lambda: zone.records, "the TXT record")
        self.delete("gone", "ingresses")
        os.kill(self.cluster.pid("addon-acme"), signal.SIGKILL)
        lab.until(lambda: not zone.records, "the deletion of the TXT record")
        lab.until(lambda: "record." not in str(self.cluster.call("GET", "/api/v1/namespaces/keelson-acme/secrets/account")["data"]),
                  "the account to forget the record")

    @lab.slow(40)
    def test_renews_without_a_failed_request(self):
        self.ingress("shop", rule("shop.test", "a"), annotations=REQUEST, tls=[{"secretName": "shop"}])
        self.await_certificate("shop.test", "a200")
        self.await_reload()
        first, checks = self.shown("shop.test"), []
        with web.traffic([self.browser("shop.test", tls=True)], body=b"order") as results:
            lab.until(lambda: checks.append(self.verified("shop.test")) or self.shown("shop.test") != first, "the renewal", 90)
            self.await_reload()
        print(f"renewed during {len(results)} keep-alive requests and {len(checks)} verified connections")
        self.assertEqual((set(results), {*checks, self.verified("shop.test")}), ({"a"}, {"a200"}))
