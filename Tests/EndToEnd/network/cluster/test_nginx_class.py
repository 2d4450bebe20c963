"""The class with the defaults of ingress-nginx. The expected results are from its template and from nginx."""

import json
import random
import re

import lab
import nginx_peer
import web
from test_annotations import NGINX, AnnotationCase, encoded
from test_ingress import OUTSIDE, backend, rule
from test_restrictions import LITERALS, PATTERNS, SEGMENTS, STRING


class Login(web.Echo):
    """Responds with the status in the cookie, and keeps the headers of the last request."""

    def do_GET(self):
        Login.received = {name.lower(): self.headers.get_all(name) for name in self.headers}
        self.wfile.write(f"HTTP/1.1 {self.headers['Cookie'] or 401} X\r\nContent-Length: 0\r\n"
                         "WWW-Authenticate: Bearer\r\nSet-Cookie: s=1\r\n\r\n".encode())


class TwoCookies(web.Echo):
    """Allows every request, and keeps the headers of the last one."""

    def do_GET(self):
        TwoCookies.received = self.headers
        self.wfile.write(b"HTTP/1.1 200 X\r\nContent-Length: 0\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\n\r\n")


class Failing(web.Echo):
    """Responds with the status in the path, and counts the requests."""

    count = 0

    def do_GET(self):
        Failing.count += 1
        self.wfile.write(f"HTTP/1.1 {self.path[1:]} X\r\nContent-Length: 0\r\nX-Backend: 1\r\n\r\n".encode())

    do_patch = do_PATCH = do_POST = do_PUT = do_GET


class Chunks(web.Echo):
    """Responds once it has read a complete chunked body."""

    def do_POST(self):
        if b"0\r\n" in self.rfile and self.rfile.readline():
            self.do_GET()


class NginxClass(AnnotationCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.keelson("up", "--ingress", cls.EDGE, "--ingress-class", "nginx")
        cls.addClassCleanup(cls.cluster.keelson, "up", "--ingress", "off", "--ingress-class", "nginx")

    def ingress(self, name, *rules, **options):
        super().ingress(name, *rules, **{"ingressClassName": "nginx"} | options)

    def outcome(self, host, path="/", **options):
        response = self.request(host, path, **options)
        return response.result, response.answer.getheader("Location")

    def test_tls_hosts_redirect_and_have_hsts(self):
        self.secret("shop", web.Certificate("shop.test").data)
        self.ingress("sibling", rule("shop.test", "b", "/b"), rule("shop.test", "c", "/.well-known/acme-challenge/x", STRING),
                     rule("plain.test", "b"), waits=False)
        self.ingress("own", rule("own.test", "a"), tls=[{"secretName": "shop"}], ingressClassName="keelson", waits=False)
        self.ingress("shop", rule("shop.test", "a"), tls=[{"hosts": ["shop.test"], "secretName": "shop"}])
        self.await_answer("a", "own.test")
        self.await_answer("b", "plain.test")
        self.await_reload()
        self.assertEqual([self.outcome("shop.test", path) for path in ("/a?b", "/b/", "/.well-known/acme-challenge/x")],
                         [(308, "https://shop.test/a?b"), (308, "https://shop.test/b"), ("c", None)])
        secure, own = (self.request(host, tls=True, headers={"A_B": "1"}) for host in ("shop.test", "own.test"))
        self.assertEqual([each.answer.getheader("Strict-Transport-Security") for each in (secure, own)],
                         ["max-age=31536000; includeSubDomains", None])
        self.assertEqual([secure.seen.get(name) for name in ("x-scheme", "x-forwarded-scheme", "a_b")], ["https", "https", None])
        self.assertRegex(secure.seen["x-request-id"], "^[0-9a-f]{32}$")
        self.assertEqual(self.request("plain.test", method="POST", headers={"Content-Length": str(2**20 + 1)}).result, 413)
        self.assertIn("HTTP is not redirected to HTTPS", self.why("own"))
        self.assertNotIn("Unlike", self.why("shop"))

    def headers(self, names, host, path="/", **options):
        response = self.request(host, path, **options)
        return [response.result, *map(response.answer.getheader, names)]

    def test_the_body_size_and_redirects_have_the_order_of_nginx(self):
        self.secret("ca", {"ca.crt": web.Certificate("ca").data["tls.crt"]})
        self.annotated("moved", rule("old.test", "a", "/(.*)", STRING), force_ssl_redirect="true", rewrite_target="https://new.test/$1",
                       allowlist_source_range="192.0.2.0/24")
        self.annotated("mutual", rule("mutual.test", "a"), auth_tls_secret="ca")
        self.assertEqual([self.outcome("old.test", "/k?a"), self.outcome("mutual.test")],
                         [(302, "https://new.test/k?a"), (308, "https://mutual.test")])
        self.assertEqual(self.request("old.test", method="POST", headers={"Content-Length": str(2**20 + 1)}).result, 413)

    def test_a_request_that_matches_no_rule_has_the_body_limit_of_the_class(self):
        self.kubectl("annotate", "ingressclass/nginx", NGINX + "proxy-body-size=1k")
        self.addCleanup(self.kubectl, "annotate", "ingressclass/nginx", NGINX + "proxy-body-size-")
        self.annotated("any", rule("", "a", "/a"), waits=False, proxy_body_size="8m")
        self.await_answer("a", "other.test", path="/a")
        self.await_reload()
        self.assertEqual([self.request("other.test", method="POST", headers={"Content-Length": size}).result for size in ("1024", "1025")],
                         [404, 413])

    def test_only_locations_send_hsts(self):
        self.ingress("any", rule("", "a", "/a"), waits=False)
        self.annotated("shop", rule("shop.test", "a"), app_root="/app", server_snippet="location ~ /purge(/.*) { proxy_cache_purge a $1; }")
        self.await_answer("a", "other.test", path="/a")
        hsts = "max-age=31536000; includeSubDomains"
        requests = ("shop.test", "/app"), ("shop.test", "/"), ("shop.test", "/purge/a"), ("other.test", "/")
        self.assertEqual([self.headers(["Strict-Transport-Security"], *each, tls=True) for each in requests],
                         [["a", hsts], [302, None], [404, None], [404, hsts]])

    def test_authentication_has_the_headers_of_nginx(self):
        url = f"http://{OUTSIDE.address}:{self.enterContext(web.server('login', OUTSIDE, OUTSIDE.address, Login))}/"
        self.secret("ann", {"auth": encoded("ann:{SHA}" + encoded("a" * 20))})
        self.annotated("basic", rule("basic", "a"), auth_type="basic", auth_secret="ann")
        self.annotated("page", rule("page", "a"), auth_url=url, auth_signin="https://login.test/", configuration_snippet="more_set_headers 'A: 1';")
        self.annotated("always", rule("always", "a"), auth_url=url, auth_always_set_cookie="true", auth_method="GET")
        self.assertEqual(self.headers(["WWW-Authenticate"], "basic"), [401, 'Basic realm=""'])
        names = "Set-Cookie", "WWW-Authenticate", "A"
        self.assertEqual([self.headers(names, "page", headers={"Cookie": status, "X-Forwarded-Uri": "/a"}) for status in ("200", "401", "403")],
                         [["a", "s=1", None, "1"], [302, "s=1", "Bearer", None], [403, None, None, "1"]])
        self.assertEqual({name for name in Login.received if name.startswith("x-")},
                         {"x-request-id", "x-original-url", "x-original-method", "x-sent-from", "x-real-ip", "x-forwarded-for",
                          "x-auth-request-redirect"})
        self.assertEqual(self.headers(names, "always", "/b"), [401, "s=1", "Bearer", None])
        self.assertEqual([Login.received[name] for name in ("host", "x-original-uri", "x-scheme")], [[OUTSIDE.address], ["/b"], ["http"]])
        self.assertNotIn("keelson-subrequest", Login.received)
        self.assertIn("a client's own X-Forwarded-*", self.why("page"))

    def test_authentication_repeats_and_joins_headers_as_nginx_does(self):
        url = f"http://{OUTSIDE.address}:{self.enterContext(web.server('login', OUTSIDE, OUTSIDE.address, TwoCookies))}/"
        self.annotated("shop", rule("shop.test", "a"), auth_url=url, auth_response_headers="Set-Cookie", auth_snippet="""
            proxy_set_header X-Original-URL $request_uri; proxy_set_header X-Real-IP 192.0.2.1;
            proxy_set_header X-Forwarded-Host $host; proxy_set_header X-Team "";""")
        names = "X-Original-URL", "X-Real-IP", "X-Forwarded-Host", "X-Team", "X-Forwarded-User", "X-Original-Host"
        response = self.request("shop.test", "/a", headers=dict.fromkeys(names, "client"))
        self.assertEqual([TwoCookies.received.get_all(name) for name in names],
                         [["http://shop.test/a", "/a"], [self.nodes["n1"].address, "192.0.2.1"], ["shop.test"], None, None, None])
        # Since nginx 1.23, $upstream_http_set_cookie has all values. Earlier versions use the first.
        self.assertEqual([response.answer.headers.get_all("Set-Cookie"), response.seen["set-cookie"]], [["a=1, b=2"], "a=1, b=2"])

    def test_an_auth_url_that_leads_to_its_own_ingress_ends(self):
        self.annotated("circle", rule("", "a"), auth_url=f"http://{self.edge.address}/",
                       configuration_snippet="more_clear_input_headers X-Sent-From;")
        self.assertEqual(self.ask("any"), 500)

    def test_redirects_and_the_affinity_cookie_are_those_of_nginx(self):
        self.annotated("moved", rule("old.test", "a"), permanent_redirect="/new")
        self.annotated("shop", rule("shop.test", "a"), from_to_www_redirect="true", affinity="cookie", session_cookie_expires="60",
                       session_cookie_max_age="90", session_cookie_samesite="Lax", session_cookie_secure="true")
        self.assertEqual([self.outcome("old.test"), self.outcome("www.shop.test", "/a/")],
                         [(301, "http://old.test/new"), (308, "http://shop.test:80/a")])
        self.assertRegex(self.headers(["Set-Cookie"], "shop.test", tls=True)[1],
                         r"^INGRESSCOOKIE=\w+; Expires=\w+, \d+-\w+-\d+ [\d:]+ GMT; Max-Age=90; Path=/; Secure; HttpOnly; SameSite=Lax$")

    def test_the_affinity_cookie_has_the_path_of_the_rule(self):
        self.annotated("plain", rule("plain.test", "a", "/a/"), affinity="cookie")
        self.annotated("shop", rule("shop.test", "a", "/a"), rule("shop.test", "b", "/b/(.*)", STRING), affinity="cookie", rewrite_target="/")
        cookies = [self.headers(["Set-Cookie"], *target)[1] for target in (("plain.test", "/a/x"), ("shop.test", "/a"), ("shop.test", "/b/x"))]
        self.assertEqual([re.search("Path=([^;]*)", cookie)[1] for cookie in cookies], ["/a/", "/a", "/"])
        self.assertIn("instead of a regular expression", self.why("shop"))

    def test_a_snippet_adds_to_the_default_headers(self):
        self.annotated("shop", rule("shop.test", "a"),
                       configuration_snippet="proxy_set_header X-Forwarded-Proto https; proxy_set_header X-Scheme '';")
        seen = self.request("shop.test", headers={"X-Forwarded-Proto": "ftp"}).seen
        self.assertEqual([seen["x-forwarded-proto"], seen["x-scheme"]], ["http,https", "http"])

    def test_the_default_backend_of_a_host_gets_the_rewritten_path(self):
        self.ingress("shop", rule("shop.test", "a", "/a"), defaultBackend=backend("b"), annotations={NGINX + "rewrite-target": "/new"})
        response = self.request("shop.test", "/other")
        self.assertEqual((response.result, response.seen["path"]), ("b", "/new"))

    def test_cors_and_the_prefix_have_the_headers_of_nginx(self):
        self.annotated("shop", rule("shop.test", "a"), enable_cors="true", cors_allow_origin="https://a.test", cors_allow_methods="GET,PUT",
                       x_forwarded_prefix="/shop")
        self.assertEqual(self.headers(["Access-Control-Allow-Methods", "Vary"], "shop.test", headers={"Origin": "https://a.test"}),
                         ["a", "GET,PUT", None])
        self.assertNotIn("x-forwarded-prefix", self.request("shop.test").seen)

    def test_invalid_cors_origins_are_skipped(self):
        self.annotated("any", rule("any", "a"), enable_cors="true", cors_allow_origin="$http_origin")
        self.annotated("some", rule("some", "a"), enable_cors="true", cors_allow_origin="a.test, https://b.test")
        self.annotated("none", rule("none", "a"), enable_cors="true", cors_allow_origin="https://a.test/app")
        requests = ("any", "https://a.test"), ("some", "https://a.test"), ("some", "https://b.test"), ("none", "https://a.test")
        self.assertEqual([self.headers(["Access-Control-Allow-Origin"], host, headers={"Origin": origin})[1] for host, origin in requests],
                         ["*", None, "https://b.test", None])
        self.await_event("any", "allows every origin")
        self.await_event("none", "allow all origins")
        self.assertIn("allow all origins", self.why("none"))

    def test_requests_are_retried_as_in_nginx(self):
        self.service("failing", self.enterContext(web.server("failing", OUTSIDE, OUTSIDE.address, Failing)))
        self.service("closed", 1)
        self.annotated("closed", rule("closed", "closed"), proxy_next_upstream="off")
        self.annotated("safe", rule("safe", "failing"), proxy_next_upstream="error http_503")
        self.annotated("sticky", rule("sticky", "failing"), proxy_next_upstream="http_503", affinity="cookie")
        self.annotated("all", rule("all", "failing"), proxy_next_upstream="http_503 non_idempotent", proxy_next_upstream_tries="2")

        def attempts(host, method, path="/503"):
            Failing.count = 0
            return self.request(host, path, method=method).result, Failing.count
        self.assertEqual([attempts("safe", method) for method in ("GET", "PUT", "POST", "PATCH")], [(503, 3)] * 2 + [(503, 1)] * 2)
        # nginx rejects this method, and many backends read it as PATCH.
        self.assertEqual(attempts("safe", "patch"), (503, 1))
        self.assertEqual([attempts("safe", "GET", "/500"), attempts("all", "POST")], [(500, 1), (503, 2)])
        self.assertEqual([self.ask("sticky", "/503"), self.ask("closed")], [502, 502])

    def test_custom_errors_come_from_the_default_backend_of_nginx(self):
        self.service("errors", self.enterContext(web.server("failing", OUTSIDE, OUTSIDE.address, Failing)))
        self.annotated("shop", rule("shop.test", "errors"), custom_http_errors="403, 500", server_snippet="more_set_headers 'Of-Server: 1';",
                       configuration_snippet="more_set_headers 'Of-Location: 1'; if ($uri = /deny) { return 403; }")
        self.assertEqual([self.headers(["X-Backend", "Of-Location", "Of-Server"], "shop.test", path) for path in ("/500", "/deny", "/400")],
                         [[404, None, None, "1"]] * 2 + [[400, "1", "1", "1"]])

    def test_a_location_can_have_proxy_pass(self):
        local = self.enterContext(web.server("local", self.edge, "127.0.0.1"))
        snippet = f"""
            location /api/ {{ proxy_pass http://b.{self.namespace}.svc.cluster.local/v1/; proxy_set_header X-Real-IP $remote_addr; }}
            location /api/far {{ proxy_pass http://{OUTSIDE.address}:{self.ports["c"]}; }}
            location /local {{ proxy_pass http://127.0.0.1:{local}; }}"""
        self.annotated("private", rule("shop.test", "a", "/api"), allowlist_source_range="192.0.2.0/24")
        self.annotated("shop", rule("shop.test", "a"), rule("open.test", "a"), server_snippet=snippet, upstream_vhost="a.test")
        seen = self.request("open.test", "/api/a%20b?c").seen
        self.assertEqual([seen.get(name) for name in ("path", "host", "x-real-ip", "x-forwarded-for")],
                         ["/v1/a%20b?c", f"b.{self.namespace}.svc.cluster.local", self.nodes["n1"].address, None])
        self.assertEqual([self.ask("open.test", path) for path in ("/", "/api/", "/api/far")], ["a", "b", "c"])
        # nginx would serve both.
        self.assertEqual([self.ask("open.test", "/local"), self.ask("shop.test", "/api/far")], [502, 403])

    def test_a_location_with_proxy_pass_limits_a_chunked_body(self):
        port = self.enterContext(web.server("chunks", OUTSIDE, OUTSIDE.address, Chunks))
        self.annotated("shop", rule("shop.test", "a"),
                       server_snippet=f"location /up {{ client_max_body_size 64k; proxy_pass http://{OUTSIDE.address}:{port}; }}")
        self.assertEqual([self.request("shop.test", "/up", body=iter([b"x" * 1024] * count)).result for count in (64, 65)], ["chunks", 413])

    def test_a_host_has_its_own_default_location(self):
        self.ingress("any", rule("", "d"), waits=False)
        self.annotated("moved", {"host": "old.test"}, waits=False, permanent_redirect="https://new.test")
        self.ingress("shop", rule("shop.test", "a", "/docs/"), rule("shop.test", "b", "/admin", STRING))
        self.await_answer(301, "old.test")
        self.await_answer("d", "other.test")
        expected = {"/docs?a": (301, "http://shop.test/docs/?a"), "/docs/../admin/a": ("b", None), "/": (404, None),
                    "/admin.php": (404, None), "/../a": (400, None)}
        self.assertEqual({path: self.outcome("shop.test", path) for path in expected}, expected)

    def test_paths_match_as_in_nginx(self):
        choose, rules = random.Random(2), []
        hosts = [f"h{index}" for index in range(100 if lab.WHOLE else 12)]
        # nginx_peer has no proxy_pass, so it would not redirect to a trailing slash.
        literals = [each for each in LITERALS if each == "/" or not each.endswith("/")]
        for host in hosts:
            for service, path in zip("abcd", choose.sample(literals + list(PATTERNS[:8]), 4), strict=True):
                kind = STRING if path in PATTERNS else choose.choice(["Exact", "Prefix", STRING])
                # The controller converts ImplementationSpecific to Prefix before it writes the locations.
                converted = "Prefix" if kind == STRING else kind
                rules.append(nginx_peer.Rule(service, host, path, converted, path in PATTERNS and choose.random() < 0.5))
                self.ingress(f"{service}-{host}", rule(host, service, path, kind), waits=False,
                             annotations={NGINX + "use-regex": str(rules[-1].uses_regex).lower()})
        lab.until(lambda: self.stored_keys().count("/desired/ingress/") == len(rules), "the records of all Ingresses")
        self.ingress("last", rule("last", "a"))
        self.enterContext(nginx_peer.serving(rules, 8099))
        for host in hosts:
            paths = ["/" + "/".join(choose.choices(SEGMENTS[:-1], k=choose.randint(1, 3))) for _ in range(40)]
            with web.Browser("127.0.0.1", host, port=8099) as nginx, self.browser(host) as keelson:
                self.assertEqual({path: keelson.ask(path) for path in paths}, {path: nginx.ask(path) for path in paths},
                                 [each for each in rules if each.host == host])

    def test_a_server_snippet_applies_to_the_whole_host(self):
        self.ingress("api", rule("shop.test", "b", "/api"))
        self.annotated("shop", rule("shop.test", "a"), server_snippet="location ~* /metrics$ { deny all; }")
        self.assertEqual([self.ask("shop.test", path) for path in ("/api/x", "/api/%4detrics")], ["b", 403])
        self.kubectl("annotate", "--overwrite", "ingress/shop", NGINX + "server-snippet=auth_request /a;")
        self.await_answer(503, "shop.test", path="/api/x")
        self.await_event("api", "shop.test returns 503 because of the server-snippet or auth-tls-secret of ingress/shop")

    def test_an_ingress_never_accepts_the_client_ca_of_another(self):
        for name in "one", "two":
            self.secret(name, {"ca.crt": web.Certificate(name).data["tls.crt"]})
        self.annotated("one", rule("shop.test", "a"), auth_tls_secret="one", auth_tls_verify_client="optional")
        self.assertEqual(self.ask("shop.test", tls=True), "a")
        self.annotated("two", rule("shop.test", "b", "/b"), auth_tls_secret="two", auth_tls_verify_client="optional")
        self.assertEqual(self.ask("shop.test", "/b", tls=True), 503)

    def test_the_certificate_of_a_wildcard_does_not_redirect_another_host(self):
        self.secret("wild", web.Certificate("*.shop.test").data)
        self.ingress("wild", rule("*.shop.test", "a"), tls=[{"secretName": "wild"}], waits=False)
        self.ingress("plain", rule("plain.shop.test", "b"))
        self.assertEqual([self.ask(host) for host in ("other.shop.test", "plain.shop.test")], [308, "b"])

    def test_an_unsupported_restriction_of_the_class_blocks_its_ingresses(self):
        self.ingress("shop", rule("shop.test", "a"))
        self.kubectl("annotate", "ingressclass/nginx", NGINX + "block-user-agents=curl")
        self.addCleanup(self.kubectl, "annotate", "ingressclass/nginx", NGINX + "block-user-agents-")
        self.await_answer(503, "shop.test")

    def test_plan_reports_the_differences_of_exported_ingresses(self):
        def warnings(**annotations):
            manifest = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
                        "metadata": {"name": "web", "annotations": {NGINX + key.replace("_", "-"): value for key, value in annotations.items()}},
                        "spec": {"ingressClassName": "nginx", "defaultBackend": backend("absent")}}
            output = self.cluster.keelson("plan", "-f", "-", "-n", self.namespace, input=json.dumps(manifest)).stdout
            return re.findall("unlike in ingress-nginx, (.*)", output)
        self.assertEqual(warnings(limit_rps="5", proxy_buffering="on", rate_limit="1"), [])
        self.assertRegex("".join(warnings(mirror_target="http://a/")), "not mirrored")
        self.assertRegex("".join(warnings(configuration_snippet="sub_filter a b;")), "not served.*sub_filter")
