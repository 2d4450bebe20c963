"""The acme add-on, with Debian's pebble as the CA."""

import base64
import json
import ssl
import subprocess
import urllib.request
from pathlib import Path

import lab
import web
from test_gateway import GatewayCase, listener, to
from test_ingress import rule

REQUEST = {"kubernetes.io/tls-acme": "true"}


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
