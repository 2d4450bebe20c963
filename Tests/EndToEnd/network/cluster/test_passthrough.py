"""The annotation ssl-passthrough. The expected results are from the source of ingress-nginx."""

import json
import os
import re
import socket
import ssl

import lab
import web
from test_annotations import NGINX, AnnotationCase
from test_ingress import OUTSIDE, rule


class Passthrough(AnnotationCase):
    """The Service `mutual` has its own certificate, and requires that of the client. `tls` does not."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.keelson("up", "--ingress", cls.EDGE, "--ingress-class", "nginx")
        cls.addClassCleanup(cls.cluster.keelson, "up", "--ingress", "off", "--ingress-class", "nginx")
        cls.server, cls.client = web.Certificate("pass.test"), web.Certificate("client")
        cls.tls_ports = {}
        for name, mode in ("mutual", ssl.CERT_REQUIRED), ("tls", ssl.CERT_NONE):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(cls.server.chain, cls.server.key)
            context.verify_mode = mode
            context.load_verify_locations(cls.client.chain)
            cls.tls_ports[name] = cls.enterClassContext(web.server(name, OUTSIDE, OUTSIDE.address, tls=context))
            cls.service(name, cls.tls_ports[name])

    def ingress(self, name, *rules, **options):
        super().ingress(name, *rules, **{"ingressClassName": "nginx"} | options)

    def connect(self, preamble=b""):
        connection = self.enterContext(socket.create_connection((self.edge.address, 443), timeout=30))
        connection.sendall(preamble)
        return connection

    def visit(self, host, connection=None, protocol="http/1.1"):
        """Returns a browser that has completed the handshake with the client's certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(self.client.chain, self.client.key)
        context.set_alpn_protocols([protocol])
        browser = self.browser(host, tls=True)
        browser.sock = context.wrap_socket(connection or self.connect(), server_hostname=host)
        browser.certificate = browser.sock.getpeercert(binary_form=True)
        return browser

    def result(self, host, path="/"):
        """Returns the response, and whether the backend itself ended the TLS connection."""
        with self.visit(host) as browser:
            return browser.ask(path), browser.certificate == self.server.der

    def test_the_backend_gets_the_connection_and_its_endpoints_change_without_a_reload(self):
        self.service("moving", self.tls_ports["mutual"])
        self.annotated("pass", rule("pass.test", "a", "/a"), rule("pass.test", "moving"), ssl_passthrough="true")
        self.assertEqual([self.result("pass.test", "/a"), self.result("PASS.test")], [("mutual", True)] * 2)
        self.assertNotEqual(self.ask("pass.test", tls=True), "mutual")
        self.assertEqual(self.result("sub.pass.test"), (404, False))
        self.assertIn("with TLS passthrough", self.why("pass"))
        pid = self.pid()
        self.patch("moving", {"ports": [{"name": "web", "port": self.tls_ports["tls"]}]}, "endpointslices")
        self.await_answer("tls", "pass.test", tls=True)
        # Port 80 uses the rules, and TLS for the Service of the root path.
        self.await_answer("tls", "pass.test")
        self.assertEqual(self.ask("pass.test", "/a"), "a")
        self.delete("moving", "endpointslices")
        lab.until(lambda: not isinstance(self.ask("pass.test", tls=True), (str, int)), "closed connections")
        self.assertIn("closes the TLS connections for pass.test", self.why("pass"))
        self.assertEqual(self.pid(), pid)

    def test_other_hosts_keep_the_address_the_protocols_and_the_certificate_of_the_client(self):
        client = self.nodes["n1"].address
        self.secret("ca", {"ca.crt": self.client.data["tls.crt"]})
        self.annotated("shop", rule("shop.test", "a"), auth_tls_secret="ca")
        self.annotated("pass", rule("pass.test", "mutual"), ssl_passthrough="true")
        with self.visit("shop.test") as browser:
            self.assertEqual(browser.ask(), "a")
        self.assertEqual([browser.seen[name] for name in ("x-real-ip", "x-forwarded-port", "x-scheme", "ssl-client-verify")],
                         [client, "443", "https", "SUCCESS"])
        self.assertEqual(self.ask("shop.test", tls=True), 400)
        with self.visit("shop.test", protocol="h2") as browser:
            self.assertEqual(browser.sock.selected_alpn_protocol(), "h2")

        def proxied(host):
            try:
                with self.visit(host, self.connect(b"PROXY TCP4 192.0.2.7 192.0.2.8 1 443\r\n")) as browser:
                    return browser.ask(), getattr(browser, "seen", {}).get("x-real-ip")
            except OSError:
                return None
        self.assertIsNone(proxied("shop.test"))
        self.addCleanup(self.annotate, "ingressclasses", "nginx", "proxy-protocol", None)
        self.annotate("ingressclasses", "nginx", "proxy-protocol", client)
        lab.until(lambda: [proxied("shop.test"), proxied("pass.test")] == [("a", "192.0.2.7"), ("mutual", None)], "the PROXY protocol")

    def test_no_connection_fails_when_passthrough_is_added_or_removed(self):
        self.ingress("shop", rule("shop.test", "a"))
        with web.traffic([self.browser("shop.test", tls=True) for _ in range(2)]) as outcomes:
            self.annotated("pass", rule("pass.test", "tls"), ssl_passthrough="true")
            # The old process has accepted this connection, but gets its server name only after the reload.
            pending, tunnel = self.connect(), self.visit("pass.test")
            self.assertEqual(tunnel.ask(), "tls")
            self.delete("pass", "ingresses")
            self.await_answer(404, "pass.test", tls=True)
            lab.until(self.has_one_listener, "the old haproxy to stop listening")
            with tunnel, self.visit("shop.test", pending) as late:
                self.assertEqual([tunnel.ask(), late.ask()], ["tls", "a"])
            self.await_reload()
        self.assertEqual(set(outcomes), {"a"})

    def has_one_listener(self):
        """Returns whether only the newest haproxy accepts connections."""
        with self.edge.entered():
            listeners = lab.run(lab.need("ss", "iproute2"), "-Hltnp", "sport = :443").stdout
        return all(line.count("pid=") == 1 for line in listeners.splitlines())

    def test_a_restriction_of_any_ingress_of_the_host_prevents_passthrough(self):
        self.annotated("own", rule("own.test", "tls"), ssl_passthrough="true", allowlist_source_range="192.0.2.0/24", waits=False)
        self.await_event("own", "would bypass")
        own = self.get("own", "ingresses")
        manifest = json.dumps({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "spec": own["spec"],
                               "metadata": {"name": "new", "annotations": own["metadata"]["annotations"]}})
        self.assertIn("would bypass", self.cluster.keelson("plan", "-f", "-", "-n", self.namespace, input=manifest).stdout)
        self.annotated("pass", rule("pass.test", "tls"), ssl_passthrough="true")
        self.await_answer(503, "own.test", tls=True)
        # cert-manager creates such an Ingress for each challenge.
        challenge = "/.well-known/acme-challenge/token"
        self.annotated("solver", rule("pass.test", "b", challenge, "Exact"), whitelist_source_range="0.0.0.0/0,::/0")
        self.assertEqual([self.ask("pass.test", challenge), self.result("pass.test")], ["b", ("tls", True)])
        self.annotated("admin", rule("pass.test", "tls", "/admin"), allowlist_source_range="192.0.2.0/24")
        self.assertEqual([self.result("pass.test", path) for path in ("/", "/admin")], [(503, False), (403, False)])
        self.await_event("pass", "would bypass a rule of ingress/admin")
        self.delete("admin", "ingresses")
        self.await_answer("tls", "pass.test", tls=True)

    def test_another_namespace_cannot_take_over_a_host(self):
        self.ingress("shop", rule("shop.test", "a", "/cart"))
        self.addCleanup(self.annotate, "namespaces", self.namespace, "hosts", None)
        self.annotate("namespaces", self.namespace, "hosts", "reserved.test")
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "other"},
                   "spec": {"type": "ExternalName", "externalName": f"tls.{self.namespace}.svc.cluster.local"}}
        ingress = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
                   "metadata": {"name": "other", "annotations": {NGINX + "ssl-passthrough": "true"}},
                   "spec": {"ingressClassName": "nginx", "rules": [rule(f"{name}.test", "other") for name in ("shop", "reserved", "free")]}}
        for path, item in ("/api/v1/namespaces/default/services", service), ("/apis/networking.k8s.io/v1/namespaces/default/ingresses", ingress):
            self.cluster.call("POST", path, item)
            self.addCleanup(self.cluster.ask, "DELETE", path + "/other")
        lab.until(lambda: "the older ingress/shop" in self.cluster.keelson("why", "ingress/other", "-n", "default").stdout, "the conflict")
        self.await_answer("tls", "free.test", tls=True)
        self.await_reload()
        self.assertEqual([self.result("shop.test", "/cart"), self.result("shop.test"), self.result("reserved.test"), self.result("free.test")],
                         [("a", False), (503, False), (404, False), ("tls", True)])
        self.cluster.call("DELETE", path + "/other")

    def connection_count(self):
        with socket.socket(socket.AF_UNIX) as admin:
            admin.connect(f"/run/keelson-ingress-{os.stat(self.edge.path).st_ino}/admin.sock")
            admin.sendall(b"show info\n")
            with admin.makefile() as response:
                return int(re.search(r"CumConns: (\d+)", response.read())[1])

    def test_an_endpoint_on_the_https_port_of_the_node_causes_no_loop(self):
        self.service("node", 443, self.edge.address)
        self.annotated("pass", rule("pass.test", "node"), ssl_passthrough="true")
        before = self.connection_count()
        self.assertIn(self.ask("pass.test", tls=True), (ssl.SSLEOFError, ssl.SSLZeroReturnError, ConnectionResetError))
        self.assertLess(self.connection_count() - before, 100)

    def test_an_external_host_is_refused(self):
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "external"},
                     "spec": {"type": "ExternalName", "externalName": OUTSIDE.address}})
        self.annotated("pass", rule("pass.test", "external", port=self.tls_ports["tls"]), ssl_passthrough="true")
        self.assertEqual(self.result("pass.test"), (503, False))
        self.await_event("pass", "names an external host")
