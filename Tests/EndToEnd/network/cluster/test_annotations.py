"""The ingress-nginx annotations. The expected results are from the ingress-nginx user guide."""

import base64
import os
import socket
import ssl
import threading
from pathlib import Path

import lab
import web
from test_ingress import OUTSIDE, IngressCase, backend, rule

NGINX = "nginx.ingress.kubernetes.io/"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def login(user, password):
    return {"Authorization": "Basic " + encoded(f"{user}:{password}")}


class Authenticator(web.Echo):
    """Responds with the status in the cookie, and reports the original URL as the user."""

    def do_GET(self):
        self.wfile.write(f"HTTP/1.1 {self.headers['Cookie'] or 401} X\r\nContent-Length: 0\r\n"
                         f"X-User: {self.path} {self.headers['X-Original-URL']}\r\nSet-Cookie: s=1\r\n\r\n".encode())


class Upload(web.Echo):
    """Records the size of each complete chunked body. Never responds to GET."""

    sizes = ()

    def do_POST(self):
        total = 0
        while (line := self.rfile.readline()) and (size := int(line, 16)):
            total += len(self.rfile.read(size + 2)) - 2
        if line and self.rfile.readline():
            Upload.sizes += (total,)
            web.Echo.do_GET(self)

    def do_GET(self):
        self.rfile.read()


class AnnotationCase(IngressCase):
    def annotated(self, name, *rules, waits=True, **annotations):
        self.ingress(name, *rules, waits=waits,
                     annotations={NGINX + key.replace("_", "-"): value for key, value in annotations.items()})

    def request(self, host, path="/", tls=False, **options):
        with self.browser(host, tls=tls) as browser:
            browser.result = browser.ask(path, **options)
            return browser


class Annotations(AnnotationCase):
    def redirect(self, host, path="/"):
        response = self.request(host, path)
        return response.result, response.answer.getheader("Location")

    def test_basic_auth_accepts_each_htpasswd_format(self):
        htpasswd = lab.need("htpasswd", "apache2-utils")
        users = {f"üser {flag}": f"{flag}: päss{'word' * index}" for index, flag in enumerate("Bs25m")}
        lines = [lab.run(htpasswd, "-nb" + user[-1], user, password).stdout.strip() for user, password in users.items()]
        self.secret("users", {"auth": encoded("# staff\r\n" + "\r\n".join(lines))})
        self.ingress("open", rule("shop.test", "a"))
        self.annotated("admin", rule("shop.test", "a", "/admin"), auth_type="basic", auth_secret="users", auth_realm='The "shop"')
        browser = self.browser("shop.test")
        for user, password in users.items():
            attempts = [password + "x", password, password, "", password + "\0", password[:-1]]
            self.assertEqual([browser.ask("/admin", headers=login(user, each)) for each in attempts],
                             [401, "a", "a", 401, 401, 401], user)
        for headers in {}, login("nobody", password), {"Authorization": "Basic ="}, {"Authorization": "Bearer x"}:
            self.assertEqual(browser.ask("/admin", headers=headers), 401)
        self.assertEqual(browser.answer.getheader("WWW-Authenticate"), r'Basic realm="The \"shop\""')
        self.assertEqual(browser.ask("/admin/a%20b", headers=login(user, password)), "a")
        self.assertNotIn("authorization", browser.seen)
        for path in "//admin", "/%61dmin", "/admin;x", "/admin%2fa", "/\\admin", "/x/../admin", "/admin#x":
            self.assertEqual(self.ask("shop.test", path), 400, path)
        self.patch("users", {"data": {"auth": encoded(lines[0])}}, "secrets")
        lab.until(lambda: browser.ask("/admin", headers=login(user, password)) == 401, "the user's removal")
        self.delete("users", "secrets")
        self.await_answer(503, "shop.test", path="/admin")

    def test_a_password_is_not_requested_over_http_on_a_host_with_tls(self):
        self.secret("logins", {"auth": encoded(lab.run(lab.need("htpasswd", "apache2-utils"), "-nbs", "ann", "a").stdout)})
        self.secret("wild", web.Certificate("*.shop.test").data)
        basic = {NGINX + "auth-type": "basic", NGINX + "auth-secret": "logins"}
        self.ingress("own", rule("own.shop.test", "a"), annotations=basic, tls=[{"hosts": ["*.shop.test"], "secretName": "wild"}])
        self.ingress("other", rule("other.shop.test", "a"), rule("plain.test", "a"), annotations=basic)
        for host in "own.shop.test", "other.shop.test":
            self.assertEqual(self.redirect(host, "/a/"), (308, f"https://{host}/a/"))
            self.assertEqual(self.request(host, tls=True).result, 401)
        self.assertEqual(self.ask("plain.test"), 401)

    def test_an_invalid_restriction_blocks_the_ingress(self):
        self.secret("plain", {"auth": encoded("ann:secret")})
        cases = [
            ("must be set together", {"auth_type": "basic"}),
            ("one of basic", {"auth_type": "digest", "auth_secret": "plain"}),
            ("no supported password hash", {"auth_type": "basic", "auth_secret": "plain"}),
            ("in the namespace of the Ingress", {"auth_type": "basic", "auth_secret": "default/users"}),
            ("CIDRs", {"whitelist_source_range": "0.0.0.0/0, office"}),
            ("only supported variables", {"auth_url": "http://a/$geoip_city"}),
            ("exact host", {"auth_url": "http://$host/auth"}),
            ("service/absent does not exist", {"auth_url": "http://absent.default.svc/"}),
            ("cannot enforce", {"auth_url": "http://a/", "auth_snippet": "deny all;"}),
            ("requires proxy-ssl-secret", {"backend_protocol": "HTTPS", "proxy_ssl_verify": "on"})]
        for index, (message, annotations) in enumerate(cases):
            self.annotated(f"bad{index}", rule(f"*.bad{index}.test", "a"), waits=False, **annotations)
            self.await_event(f"bad{index}", message)
            self.await_answer(503, f"x.bad{index}.test")

    def test_a_canary_does_not_replace_a_restricted_ingress(self):
        self.annotated("canary", rule("shop.test", "b"), waits=False, canary="true", canary_weight="0")
        self.await_event("canary", "a canary needs an Ingress")
        self.annotated("main", rule("shop.test", "a"), allowlist_source_range="192.0.2.0/24")
        self.assertEqual(self.ask("shop.test"), 403)

    def test_external_auth(self):
        port = self.enterContext(web.server("", OUTSIDE, OUTSIDE.address, Authenticator))
        self.service("login", port)
        servers = {"service": f"login.{self.namespace}.svc.cluster.local", "address": f"{OUTSIDE.address}:{port}"}
        for name, server in servers.items():
            self.annotated(name, rule(name, "a"), auth_url=f"http://{server}/check?h=$host", auth_response_headers="X-User, X-Role")
            self.assertEqual([self.request(name, headers={"Cookie": str(code)}).result for code in (202, 401, 403, 302, 404)],
                             ["a", 401, 403, 500, 500])
            forged = {"X-User": "root", "X_Role": "admin", "X-Original-URL": "/", "Keelson-Backend": "failed"}
            response = self.request(name, "/a?b", body=b"data", headers={"Cookie": "200", **forged})
            self.assertEqual(response.seen["x-user"], f"/check?h={name} http://{name}/a?b")
            self.assertEqual((response.seen.get("x_role"), response.answer.getheader("Set-Cookie")), (None, "s=1"))
        self.annotated("page", rule("page", "a"), auth_url="http://login/", auth_signin="https://$host/start")
        self.assertEqual(self.redirect("page", "/a?b=c"), (302, "https://page/start?rd=http://page%2Fa%3Fb%3Dc"))
        local = self.enterContext(web.server("local", self.edge, "127.0.0.1"))
        untrusted = self.tls_server(web.Certificate(OUTSIDE.address))
        urls = {"loopback": f"http://127.0.0.1:{local}/", "untrusted": f"https://{OUTSIDE.address}:{untrusted}/",
                "down": f"http://{OUTSIDE.address}:1/", "": f"http://{self.edge.address}/"}
        for host, url in urls.items():
            self.annotated(host or "circle", rule(host, "a"), auth_url=url)
            self.assertEqual(self.ask(host or "any"), 500, url)

    def test_source_ranges_use_the_connection_or_a_trusted_proxy_header(self):
        client = self.nodes["n1"].address
        self.annotated("near", rule("near", "a"), whitelist_source_range=f"2001:db8::/32,\n{client}")
        self.annotated("far", rule("far", "a"), allowlist_source_range="192.0.2.0/24", denylist_source_range="192.0.2.9")
        forged = {"X-Real-IP": "192.0.2.1", "X-Forwarded-For": "192.0.2.1"}
        self.assertEqual([self.request(host, headers=forged).result for host in ("near", "far")], ["a", 403])

        def proxied(host, source):
            with self.browser(host) as browser:
                browser.connect()
                browser.send(f"PROXY TCP{6 if ':' in source else 4} {source} {source} 1 80\r\n".encode())
                return browser.ask()
        self.assertNotEqual(proxied("far", "192.0.2.1"), "a")
        self.addCleanup(self.annotate, "ingressclasses", "keelson", "proxy-protocol", None)
        self.annotate("ingressclasses", "keelson", "proxy-protocol", client)
        lab.until(lambda: proxied("far", "192.0.2.1") == "a", "the PROXY protocol")
        self.await_reload()
        sources = "192.0.2.9", "::ffff:192.0.2.9", "192.0.3.1", "2001:db8::1"
        self.assertEqual([proxied("far", each) for each in sources], [403] * 4)
        self.assertEqual([proxied("near", each) for each in ("2001:db8:1::1", "2001:db9::1")], ["a", 403])

    def test_rewrites_and_patterns(self):
        pattern = "ImplementationSpecific"
        self.annotated("root", rule("r", "b"), rewrite_target="/")
        self.annotated("strip", rule("r", "a", "/api(/|$)(.*)", pattern), rewrite_target="/$2",
                       upstream_vhost="inner:81", x_forwarded_prefix="/api")
        self.annotated("files", rule("r", "c", "/files(x)?(.*)", pattern), rewrite_target="/public/$1$2?v=1")
        self.annotated("digits", rule("r", "d", "/n/[0-9]+$", pattern), rule("r", "d", "/bad/(", pattern), use_regex="true")
        expected = {"/api": "a /", "/API/x%20y?q=$1": "a /x%20y?q=$1", "/apis": "b /apis", "/n/12": "d /n/12",
                    "/n/1x": "b /n/1x", "/files$1?w": "c /public/$1?v=1&w", "/filesa": "c /public/a?v=1",
                    "/files../secret": "400 None", "/bad/x": "503 None"}
        responses = {path: self.request("r", path) for path in expected}
        self.assertEqual({path: f"{each.result} {each.seen.get('path')}" for path, each in responses.items()}, expected)
        self.assertEqual([responses["/api"].seen[name] for name in ("host", "x-forwarded-prefix")], ["inner:81", "/api"])

    def test_redirects(self):
        self.annotated("moved", rule("moved", "absent"), permanent_redirect="https://new.test$request_uri")
        self.annotated("away", rule("away", "a"), temporal_redirect="https://new.test/%41", temporal_redirect_code="307")
        self.annotated("app", rule("app.test", "a"), app_root="/start", from_to_www_redirect="true")
        expected = {"moved /a?b": (301, "https://new.test/a?b"), "away /a": (307, "https://new.test/%41"),
                    "app.test /": (302, "http://app.test/start"), "app.test /start": ("a", None),
                    "www.app.test /a": (308, "http://app.test/a")}
        self.assertEqual({each: self.redirect(*each.split()) for each in expected}, expected)

    def test_cors(self):
        self.annotated("any", rule("any", "a"), enable_cors="true", auth_url=f"http://{OUTSIDE.address}:1/")
        self.annotated("some", rule("some", "a"), enable_cors="true", cors_allow_origin="https://a.test, https://*.b.test",
                       cors_allow_methods="GET,PUT", cors_allow_headers="X-A", cors_expose_headers="X-B",
                       cors_allow_credentials="false", cors_max_age="60")

        def access(host, origin, method=None):
            response = self.request(host, headers={"Origin": origin}, method=method)
            return response.result, {name.removeprefix("access-control-"): value
                                     for name, value in response.answer.getheaders() if name.startswith("access-")}
        status, headers = access("any", "https://c.test", "OPTIONS")
        self.assertEqual((status, headers["allow-origin"], headers["max-age"]), (204, "*", "1728000"))
        for origin in "https://a.test", "https://x.b.test":
            self.assertEqual(access("some", origin), ("a", {
                "allow-origin": origin, "allow-methods": "GET, PUT", "allow-headers": "X-A", "expose-headers": "X-B", "max-age": "60"}))
        for origin in "http://a.test", "https://a.test.c.test", "https://xb.test", "https://b.test", "null":
            self.assertEqual(access("some", origin), ("a", {}))

    def test_a_cookie_keeps_its_endpoint_until_that_is_removed(self):
        self.service("pair", self.ports["a"])
        self.annotated("sticky", rule("sticky", "pair", "/app"), affinity="cookie", session_cookie_name="route",
                       session_cookie_max_age="60", session_cookie_samesite="Lax")
        self.slice("later", "pair", self.ports["b"])
        first = lab.until(lambda: (each := self.request("sticky", "/app")).result == "b" and each, "the second endpoint")
        cookie, attributes = first.answer.getheader("Set-Cookie").split("; ", 1)
        self.assertRegex(cookie, "^route=[0-9a-f]+$")
        self.assertEqual(attributes, "Path=/app; Max-Age=60; SameSite=Lax; HttpOnly")

        def visit():
            response = self.request("sticky", "/app", headers={"Cookie": "a=b; " + cookie})
            return response.result, "Set-Cookie" in response.answer.headers
        self.assertEqual({visit() for _ in range(6)}, {("b", False)})
        self.ingress("reload", rule("other", "a"))
        self.assertEqual({visit() for _ in range(6)}, {("b", False)})
        self.delete("later", "endpointslices")
        lab.until(lambda: visit() == ("a", True), "a new cookie")

    def test_body_size_and_timeouts(self):
        self.service("upload", self.enterContext(web.server("upload", OUTSIDE, OUTSIDE.address, Upload)))
        self.annotated("limits", rule("sized", "a"), rule("chunked", "upload"), proxy_body_size="64k",
                       proxy_read_timeout="2", proxy_connect_timeout="10")
        self.assertEqual(self.request("sized", body=b"x" * 65536).result, "a")
        self.assertEqual(self.request("sized", method="POST", headers={"Content-Length": "65537"}).result, 413)
        self.assertEqual([self.request("chunked", body=iter([b"x" * 1024] * count)).result for count in (65, 900, 64)],
                         [413, 413, "upload"])
        self.assertEqual((Upload.sizes, self.ask("chunked")), ((65536,), 504))

    def tls_server(self, certificate, client=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.chain, certificate.key)
        if client:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(client.chain)
        return self.enterContext(web.server("tls", OUTSIDE, OUTSIDE.address, tls=context))

    def test_tls_backends(self):
        server, client = web.Certificate("inner.test"), web.Certificate("client")
        self.service("tls", self.tls_server(server))
        self.service("mutual", 1)
        self.secret("right", client.data | {"ca.crt": server.data["tls.crt"]})
        self.secret("wrong", {"ca.crt": client.data["tls.crt"]})
        self.secret("junk", {"ca.crt": encoded("junk")})
        self.annotated("unverified", rule("unverified", "tls"), backend_protocol="HTTPS")
        cases = {"verified": ("mutual", "right", "inner.test"), "name": ("tls", "right", "other.test"),
                 "issuer": ("tls", "wrong", "inner.test"), "junk": ("tls", "junk", "inner.test")}
        for name, (service, secret, host) in cases.items():
            self.annotated(name, rule(name, service), backend_protocol="HTTPS", proxy_ssl_verify="on",
                           proxy_ssl_secret=f"{self.namespace}/{secret}", proxy_ssl_name=host)
        self.patch("mutual", {"ports": [{"name": "web", "port": self.tls_server(server, client)}]}, "endpointslices")
        self.await_answer("tls", "verified")
        results = {}
        threads = [threading.Thread(target=lambda host=host: results.update({host: self.ask(host)})) for host in ("unverified", *cases)]
        for action in threading.Thread.start, threading.Thread.join:
            for thread in threads:
                action(thread)
        self.assertEqual(results, {"unverified": "tls", "verified": "tls", "name": 503, "issuer": 503, "junk": 503})

    def test_access_log(self):
        self.addCleanup(self.annotate, "ingressclasses", "keelson", "access-log", None)
        self.annotate("ingressclasses", "keelson", "access-log", "true")
        self.annotated("quiet", rule("quiet", "a"), enable_access_log="false")
        self.ingress("logged", rule("logged", "a"))
        socket.create_connection((self.edge.address, 443)).close()
        self.ask("quiet", "/unlogged")
        self.request("logged", "/a?b", headers={"User-Agent": 'x" status=500'})
        line = (f'access client={self.nodes["n1"].address} route={self.namespace}.logged method=GET '
                'host="logged" target="/a?b" agent="x%22 status=500" status=200 ')
        lab.until(lambda: line in self.cluster.log("n2-proxy"), lambda: self.cluster.log("n2-proxy"))
        self.assertEqual(self.cluster.log("n2-proxy").count(" status=200 "), 1)

    def test_text_stays_text(self):
        text = "MARK\"'\\]]--%[src]#{}"
        self.annotated("text", rule("text", "a"), x_forwarded_prefix=text, affinity="cookie", session_cookie_domain=text,
                       session_cookie_path="/\nMARK", upstream_vhost="MARK\n  http-request deny", app_root="/" + text)
        response = self.request("text", "/a")
        self.assertEqual((response.seen["x-forwarded-prefix"], response.seen["host"]), (text, "text"))
        self.assertIn("Path=/; Domain=" + text, response.answer.getheader("Set-Cookie"))
        self.assertEqual(self.redirect("text"), (302, "http://text/" + text))
        self.await_event("text", "upstream-vhost must be a host name")
        self.assertNotIn("MARK", Path(f"/run/keelson-ingress-{os.stat(self.edge.path).st_ino}/haproxy.cfg").read_text())

    def test_a_reserved_host_is_out_of_reach_for_other_namespaces(self):
        certificate = web.Certificate("bank.test")
        self.secret("bank", certificate.data)
        self.ingress("named", rule("bank.test", "a"), tls=[{"secretName": "bank"}])
        self.ingress("wide", rule("*.test", "b", "/b"), rule("", "c", "/c"), defaultBackend=backend("d"))
        self.addCleanup(self.annotate, "namespaces", "default", "hosts", None)
        self.annotate("namespaces", "default", "hosts", "Bank.test, *.bank.test")
        self.await_event("named", "reserved for the namespace default")
        self.await_nodes("named")
        self.await_answer(404, "bank.test")
        self.await_reload()
        for host, results in {"bank.test": [404] * 3, "a.b.bank.test": [404] * 3, "shop.test": list("bcd")}.items():
            self.assertEqual([self.ask(host, path) for path in ("/b", "/c", "/d")], results)
        self.assertNotEqual(self.shown("bank.test"), certificate.der)
        self.annotate("namespaces", self.namespace, "hosts", "bank.test")
        self.await_answer("a", "bank.test")
