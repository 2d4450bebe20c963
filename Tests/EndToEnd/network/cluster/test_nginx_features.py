"""Snippets, limits and other features of ingress-nginx. The expected results are from its user guide."""

import http.client
import re
import ssl

import lab
import web
from test_annotations import NGINX, AnnotationCase, Authenticator, encoded, login
from test_ingress import OUTSIDE, rule


class LargeHeader(web.Echo):
    """Responds with a header that has as many bytes as the request's `Size`."""

    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nA: %s\r\nContent-Length: 2\r\n\r\nok" % (b"a" * int(self.headers["Size"] or 1)))


class NginxFeatures(AnnotationCase):
    def serve(self, name, handler):
        self.service(name, self.enterContext(web.server(name, OUTSIDE, OUTSIDE.address, handler)))

    def test_snippets_and_config_maps_change_headers(self):
        self.serve("login", Authenticator)
        self.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "headers"}, "data": {"X-Map": "$1"}})
        snippet = r"""
            more_set_headers "X-Host: $host" 'X-Text: %[src]';  # A comment.
            add_header Cache-Control no-store;
            proxy_set_header X-Trace "${arg_t}-$remote_addr";
            if ($uri ~ ^/old/(.*)) { return 301 https://new.test/$1; }
            rewrite ^/v1/(.*)$ /$1 break;"""
        self.annotated("shop", rule("shop.test", "a", "/(?!private)", "ImplementationSpecific"), use_regex="true",
                       configuration_snippet=snippet, custom_headers="headers", auth_url="http://login/",
                       auth_snippet="proxy_set_header Cookie $arg_status;")
        response = self.request("shop.test", "/v1/a?status=200&t=7")
        self.assertEqual([response.answer.getheader(name) for name in ("X-Host", "X-Text", "Cache-Control", "X-Map")],
                         ["shop.test", "%[src]", "no-store", "$1"])
        self.assertEqual((response.seen["path"], response.seen["x-trace"]), ("/a?status=200&t=7", "7-" + self.nodes["n1"].address))
        denied = self.request("shop.test", "/?status=403")
        self.assertEqual([denied.result, *map(denied.answer.getheader, ("X-Host", "Cache-Control"))], [403, "shop.test", None])
        self.assertEqual(self.request("shop.test", "/old/a%20b").answer.getheader("Location"), "https://new.test/a%20b")
        self.assertEqual(self.ask("shop.test", "/private"), 404)
        self.patch("headers", {"data": {"X-Map": "2"}}, "configmaps")
        lab.until(lambda: self.request("shop.test").answer.getheader("X-Map") == "2", "the new header")

    def test_other_spellings_do_not_avoid_a_snippet(self):
        snippet = """
            set $path $uri;
            if ($path ~ ^/private) { return 403; }
            if ($path ~ ^/old/(.*)) { return 301 https://new.test/$1; }
            proxy_set_header X-User "";"""
        self.annotated("shop", rule("shop.test", "a"), configuration_snippet=snippet)
        self.assertEqual([self.ask("shop.test", path) for path in ("/private", "/%70rivate", "//private")], [403] * 3)
        self.assertEqual(self.request("shop.test", "/old/%2561%3F").answer.getheader("Location"), "https://new.test/%2561%3F")
        seen = self.request("shop.test", headers={"X-User": "root", "X_User": "root", "X_Other": "1"}).seen
        self.assertEqual([seen.get(name) for name in ("x-user", "x_user", "x_other")], [None, None, "1"])

    def test_the_work_of_a_request_is_limited(self):
        self.annotated("usual", rule("usual", "a"), configuration_snippet="set $a $arg_a$cookie_a;" * 200)
        self.annotated("costly", rule("costly", "a"), configuration_snippet=f"set $a {'$arg_a' * 600};" * 40)
        self.assertEqual([self.ask("usual", "/?a=1"), self.ask("costly", "/?" + "b&" * 4000)], ["a", 500])
        self.await_event("costly", "Overloaded")

    def test_a_snippet_that_redirects_is_a_restriction(self):
        self.ingress("open", rule("shop.test", "a"), waits=False)
        self.annotated("admin", rule("shop.test", "a", "/admin", "ImplementationSpecific"),
                       configuration_snippet="if ($cookie_key != secret) { return 302 /login; }")
        self.assertEqual([self.ask("shop.test", path) for path in ("/", "/admin", "/admin.php", "/%61dmin")], ["a", 302, 302, 400])

    def test_the_limit_of_another_ingress_does_not_replace_that_of_the_route(self):
        self.annotated("wide", rule("shop.test", "b", "/admin", "ImplementationSpecific"), limit_rps="1000", waits=False)
        self.annotated("shop", rule("shop.test", "a"), limit_rpm="1", limit_burst_multiplier="1")
        self.assertEqual([self.ask("shop.test", "/admin.php") for _ in range(3)], ["a", "a", 503])

    def test_a_client_cannot_claim_a_certificate_while_verification_is_off(self):
        self.annotated("shop", rule("shop.test", "a"), auth_tls_secret="absent", auth_tls_verify_client="off")
        seen = self.request("shop.test", headers={"Ssl-Client-Verify": "SUCCESS", "Ssl-Client-Subject-Dn": "CN=root"}).seen
        self.assertEqual([seen["ssl-client-verify"], seen.get("ssl-client-subject-dn")], ["NONE", None])

    def test_a_trusted_proxy_names_the_client_and_the_scheme(self):
        self.annotated("shop", rule("shop.test", "a"), force_ssl_redirect="true", allowlist_source_range="192.0.2.0/24",
                       limit_rpm="1", limit_burst_multiplier="2", limit_whitelist="192.0.2.9")

        def results(client, count=1):
            headers = {"X-Forwarded-For": client, "X-Forwarded-Proto": "https"}
            return [self.request("shop.test", headers=headers).result for _ in range(count)]
        self.assertEqual(results("192.0.2.9"), [308])
        self.addCleanup(self.annotate, "ingressclasses", "keelson", "trusted-proxies", None)
        self.annotate("ingressclasses", "keelson", "trusted-proxies", self.nodes["n1"].address)
        lab.until(lambda: results("192.0.2.9") == ["a"], "the trusted proxy")
        self.await_reload()
        self.assertEqual(results("192.0.2.1, 198.51.100.1"), [403])
        self.assertEqual([results(f"192.0.2.{each}", 4) for each in (1, 2, 9)], [["a", "a", "a", 503]] * 2 + [["a"] * 4])

    def test_connection_limit_and_send_timeout(self):
        self.serve("stream", web.Stream)
        self.annotated("slow", rule("slow", "stream"), limit_connections="1", proxy_send_timeout="1")
        self.assertEqual(self.ask("slow", "/late"), "x" * 8)
        first = self.browser("slow")
        first.request("GET", "/", headers={"Host": "slow"})
        response = first.getresponse()
        self.assertEqual((response.status, self.ask("slow"), response.read()), (200, 503, b"x" * 8))

    def test_large_headers(self):
        self.serve("large", LargeHeader)
        self.ingress("plain", rule("plain", "large"))
        self.assertEqual(self.request("plain", headers={name: "a" * 7900 for name in "ABCD"}).result, "ok")
        self.annotated("sso", rule("sso", "large"), auth_url="http://large/?u=$request_uri", proxy_buffer_size="128k")
        self.assertEqual(self.request("sso", "/" + "a" * 8000, headers={"Size": "60000"}).result, "ok")

    def test_external_names(self):
        targets = {"outside": OUTSIDE.address, "inside": f"b.{self.namespace}.svc.cluster.local", "loopback": "127.0.0.1"}
        local = self.enterContext(web.server("local", self.edge, "127.0.0.1"))
        for name, target in targets.items():
            self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                         "spec": {"type": "ExternalName", "externalName": target}})
        self.ingress("names", rule("outside", "outside", port=self.ports["a"]), rule("inside", "inside"),
                     rule("loopback", "loopback", port=local))
        self.assertEqual([self.ask(name) for name in targets], ["a", "b", 502])

    def external_name(self, name, target):
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                     "spec": {"type": "ExternalName", "externalName": target}})

    def test_external_destinations_exclude_the_nodes(self):
        for name in "n2", "n3":
            node = self.nodes[name]
            port = self.enterContext(web.server(name, node, node.address))
            self.external_name(name, node.address)
            self.ingress(name, rule(name, name, port=port), waits=False)
            self.annotated(f"auth-{name}", rule(f"auth-{name}", "a"), auth_url=f"http://{node.address}:{port}/")
            self.await_nodes(name, "n2")
            self.assertEqual([self.ask(name), self.ask(f"auth-{name}")], [502, 500])
            for ingress in name, f"auth-{name}":
                self.await_event(ingress, f"names the internal address {node.address}")
                self.assertIn("names the internal address", self.why(ingress))

    def test_an_unreachable_auth_service_is_reported(self):
        self.annotated("short", rule("short", "a"), auth_url=f"http://b.{self.namespace}/")
        self.await_event("short", f"write b.{self.namespace}.svc")
        self.assertIn(f"write b.{self.namespace}.svc", self.why("short"))
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "unnamed"}, "spec": {"ports": [{"port": 80}]}})
        self.slice("unnamed", "unnamed", self.ports["a"])
        self.annotated("auth", rule("auth", "a"), auth_url="http://unnamed/")
        self.ingress("plain", rule("plain", "unnamed"))
        self.assertEqual([self.ask("auth"), self.ask("plain")], [500, 503])
        self.await_event("auth", "no ready endpoints for the port of auth-url")
        for name in "auth", "plain":
            self.assertIn("no ready endpoints for its unnamed port", self.why(name))

    def test_a_new_external_ip_is_refused_without_a_reload(self):
        self.external_name("far", OUTSIDE.address)
        self.ingress("far", rule("far", "far", port=self.ports["a"]))
        pid = self.pid()
        self.assertEqual(self.ask("far"), "a")
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "published"},
                     "spec": {"externalIPs": [OUTSIDE.address], "ports": [{"port": 8098}]}})
        try:
            self.await_answer(502, "far")
        finally:
            self.kubectl("delete", "service/published")
        self.await_answer("a", "far")
        self.assertEqual(self.pid(), pid)

    def test_an_auth_url_can_lead_to_another_ingress(self):
        self.serve("gate", Authenticator)
        self.ingress("gate", rule("", "gate"))
        self.annotated("shop", rule("shop.test", "a"), auth_url=f"http://{self.edge.address}/")
        self.assertEqual([self.request("shop.test", headers={"Cookie": status}).result for status in ("200", "401")], ["a", 401])

    def test_an_auth_url_can_name_an_external_name_service(self):
        port = self.enterContext(web.server("sso", OUTSIDE, OUTSIDE.address, Authenticator))
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "sso"},
                     "spec": {"type": "ExternalName", "externalName": OUTSIDE.address}})
        self.annotated("shop", rule("shop.test", "a"), auth_url=f"http://sso:{port}/")
        self.assertEqual([self.request("shop.test", headers={"Cookie": status}).result for status in ("200", "401")], ["a", 401])

    def test_client_certificates(self):
        clients = {name: web.Certificate(name) for name in ("one", "two")}
        for name, client in clients.items():
            self.secret(name, {"ca.crt": client.data["tls.crt"]})
            self.annotated(name, rule(name, "a"), auth_tls_secret=name)

        def ask(host, server_name, client=None):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            if client:
                context.load_cert_chain(clients[client].chain, clients[client].key)
            session, results = None, []
            # The second connection offers the session of the first.
            for name in server_name, host:
                with self.browser(host, port=443) as browser:
                    http.client.HTTPConnection.connect(browser)
                    secure = browser.sock = context.wrap_socket(browser.sock, server_hostname=name, session=session)
                    results.append((browser.ask(headers={"Ssl-Client-Subject-Dn": "CN=root"}), browser.seen.get("ssl-client-subject-dn")))
                    session = secure.session
            return results
        self.assertEqual(ask("one", "one", "one"), [("a", "CN=one")] * 2)
        self.assertEqual(ask("one", "one"), [(400, None)] * 2)
        self.assertEqual(ask("one", "two", "two"), [(421, None), (400, None)])
        self.assertEqual(self.ask("one"), 308)

    def test_satisfy_any_aliases_and_hashing(self):
        self.secret("ann", {"auth": encoded(lab.run(lab.need("htpasswd", "apache2-utils"), "-nbs", "ann", "x").stdout)})
        basic = {"auth_type": "basic", "auth_secret": "ann", "satisfy": "any"}
        self.annotated("far", rule("shop.test", "b", "/far"), allowlist_source_range="192.0.2.0/24", **basic)
        self.annotated("near", rule("shop.test", "c", "/near"), allowlist_source_range=self.nodes["n1"].address, **basic)
        self.service("pair", self.ports["a"])
        self.slice("second", "pair", self.ports["d"])
        self.annotated("shop", rule("shop.test", "pair"), server_alias="alias.test", upstream_hash_by="$arg_key")
        for host in "shop.test", "alias.test":
            results = [self.request(host, "/far", headers=headers).result for headers in ({}, login("ann", "x"))]
            self.assertEqual([*results, self.ask(host, "/near")], [401, "b", "c"])
        lab.until(lambda: {self.ask("shop.test", f"/?key={key}") for key in range(30)} == {"a", "d"}, "both endpoints")
        self.assertEqual([len({self.ask("shop.test", f"/?key={key}") for _ in range(4)}) for key in range(5)], [1] * 5)

    def test_a_reserved_alias_needs_a_reserved_host(self):
        self.addCleanup(self.annotate, "namespaces", self.namespace, "hosts", None)
        self.annotate("namespaces", self.namespace, "hosts", "bank.test, pay.bank.example")
        self.annotated("shop", rule("shop.test", "a"), server_alias="bank.test, *.bank.example, open.test")
        self.await_event("shop", "bank.test is reserved for fewer namespaces than shop.test")
        hosts = "bank.test", "pay.bank.example", "open.test"
        self.assertEqual([self.ask(host) for host in hosts], [404, 404, "a"])
        self.annotate("namespaces", self.namespace, "hosts", "bank.test, pay.bank.example, shop.test")
        lab.until(lambda: [self.ask(host) for host in hosts] == ["a"] * 3, "the aliases")

    def test_the_alias_of_a_blocked_ingress_is_blocked(self):
        self.ingress("any", rule("", "a"))
        self.annotated("shop", rule("shop.test", "a"), waits=False, server_alias="alias.test", auth_type="basic", auth_secret="absent")
        self.await_answer(503, "alias.test")

    def test_canaries_and_default_backends(self):
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "empty"}, "spec": {"ports": [{"port": 80}]}})
        self.annotated("main", rule("shop.test", "a"), rule("down.test", "empty"), default_backend="c")
        self.annotated("canary", rule("shop.test", "b"), canary="true", canary_by_header="X-Canary")
        results = [self.request("shop.test", headers=headers).result for headers in ({}, {"X-Canary": "always"})]
        self.assertEqual([*results, self.ask("down.test")], ["a", "b", "c"])
        self.kubectl("annotate", "ingress/canary", NGINX + "canary-weight=100")
        self.await_answer("b", "shop.test")

    def test_request_metrics(self):
        self.ingress("shop", rule("shop.test", "a"), rule("api.test", "absent", "/v1"))
        self.assertEqual([self.ask("shop.test"), self.ask("shop.test"), self.ask("api.test", "/v1/a")], ["a", "a", 503])

        def counts():
            page = self.kubectl("get", "--raw", "/api/v1/nodes/n2/proxy/metrics/proxy").stdout
            return re.findall(r'^nginx_ingress_controller_(requests|request_duration_seconds_count){.*ingress="shop",.*'
                              r'path="(.*)",service=".*",status="(\d+)"} (\d+)$', page, re.MULTILINE)
        expected = [(name, *rest) for name in ("requests", "request_duration_seconds_count")
                    for rest in (("/v1", "503", "1"), ("/", "200", "2"))]
        lab.until(lambda: counts() == expected, counts)
        self.assertNotIn("shop", self.ask("proxy", "/metrics", port=10249))
