"""Ingresses, served by the real haproxy. Most backends are servers of this process, outside."""

import base64
import collections
import json
import os
import signal
import socket
import subprocess
import time
from pathlib import Path

import isolation
import lab
import three_nodes
import web
from places import HOST, TCP, Place

REFUSED = ConnectionRefusedError
OUTSIDE = three_nodes.OUTSIDE


def backend(service, port=80):
    return {"service": {"name": service, "port": {"name" if isinstance(port, str) else "number": port}}}


def rule(host, service, path="/", kind="Prefix", port=80):
    return {"host": host, "http": {"paths": [{"path": path, "pathType": kind, "backend": backend(service, port)}]}}


def haproxies():
    return [pid for pid, command in isolation.processes().items() if "/run/keelson-ingress-" in command]


class IngressCase(lab.Case):
    """The node n2 serves, unless a test says otherwise."""

    GROUPS = lab.Case.GROUPS | dict.fromkeys(["ingresses", "ingressclasses"], "networking.k8s.io")
    CLUSTER_WIDE = lab.Case.CLUSTER_WIDE | {"ingressclasses"}
    EDGE = "kubernetes.io/hostname=n2"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        lab.need("haproxy", "haproxy")
        cls.nodes = {name: Place.of_node(cls.cluster, name) for name in ("n1", "n2", "n3")}
        cls.edge = cls.nodes["n2"]
        cls.ports = {name: cls.enterClassContext(web.server(name, OUTSIDE, OUTSIDE.address)) for name in "abcd"}
        for name, port in cls.ports.items():
            cls.service(name, port)
        cls.cluster.keelson("up", "--ingress", cls.EDGE)
        cls.addClassCleanup(cls.cluster.keelson, "up", "--ingress", "off")

    def tearDown(self):
        self.delete("", "ingresses")
        lab.until(lambda: not haproxies() and "/ingress" not in self.stored_keys(), "haproxy and its keys to go")

    @classmethod
    def service(cls, name, port, address=None, **fields):
        cls.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                    "spec": {"ports": [{"name": "web", "port": 80, **fields}]}})
        cls.slice(name, name, port, address)

    @classmethod
    def slice(cls, name, service, port, address=None):
        address = address or OUTSIDE.address
        cls.create({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
                    "metadata": {"name": name, "labels": {"kubernetes.io/service-name": service}},
                    "addressType": "IPv6" if ":" in address else "IPv4",
                    "ports": [{"name": "web", "port": port}], "endpoints": [{"addresses": [address]}]})

    def secret(self, name, data):
        self.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data})

    def ingress(self, name, *rules, annotations=None, waits=True, **spec):
        self.create({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "spec": {"rules": rules, **spec},
                     "metadata": {"name": name, "annotations": annotations or {}}})
        if waits:
            self.await_nodes(name, "n2")
            self.await_reload()

    def await_nodes(self, name, *nodes):
        def addresses():
            entries = self.get(name, "ingresses")["status"]["loadBalancer"].get("ingress", [])
            return [each["ip"] for each in entries if "." in each["ip"]]
        lab.until(lambda: addresses() == [self.nodes[node].address for node in nodes], lambda: self.why(name))

    def await_event(self, name, text):
        def messages():
            return [f"{event['reason']}: {event['message']}" for event in self.events(name)]
        lab.until(lambda: any(text in each for each in messages()), lambda: f"{text} in {messages()}")

    def await_answer(self, expected, host, **options):
        lab.until(lambda: self.ask(host, **options) == expected,
                  lambda: f"{expected}, not {self.ask(host, **options)}")

    def await_reload(self):
        """Waits for the old haproxy to exit. It accepts connections for a moment beside the new one."""
        lab.until(lambda: len(haproxies()) == 1, "the old haproxy to exit")

    def browser(self, host, node="n2", **options):
        return self.enterContext(web.Browser(self.nodes[node].address, host, **options))

    def ask(self, host, path="/", **options):
        with self.browser(host, **options) as browser:
            return browser.ask(path)

    def shown(self, host):
        with self.browser(host, tls=True) as browser:
            browser.connect()
            return browser.certificate

    def lead(self, name, host, service):
        self.patch(name, {"spec": {"rules": [rule(host, service)]}}, "ingresses")
        self.await_answer(service, host)

    def annotate(self, resource, name, key, value):
        self.patch(name, {"metadata": {"annotations": {f"keelson.dev/{key}": value}}}, resource)

    def why(self, name):
        return self.cluster.keelson("why", f"ingress/{name}", "-n", self.namespace).stdout

    def stored_keys(self):
        return self.cluster.keelson("store", "get", "/nodes/", "--prefix", "--keys-only").stdout

    def pid(self):
        path = Path(f"/run/keelson-ingress-{os.stat(self.edge.path).st_ino}/haproxy.pid")
        return int(lab.until(lambda: lab.run("cat", str(path), check=False).stdout, path))


class Ingresses(IngressCase):
    def test_hosts_and_paths_match_as_kubernetes_defines(self):
        self.ingress(
            "shop", rule("shop.test", "a", "/cart"), rule("shop.test", "b", "/cart/items/", port="web"),
            rule("shop.test", "c", "/cart", "Exact"), rule("shop.test", "d", "/help/", "Exact"),
            rule("shop.test", "d", "/old", "ImplementationSpecific"), rule("shop.test", "b", "/é x"),
            rule("*.shop.test", "b"), rule("eu.shop.test", "c", "/vat"), rule("", "d", "/any"))
        expected = {
            "shop.test /cart": "c", "shop.test /cart?x=/": "c", "shop.test /cart/": "a", "shop.test /cart/1": "a",
            "shop.test /carts": 404, "shop.test /CART": 404, "shop.test /": 404, "shop.test /cart/items": "b",
            "shop.test /cart/items/1": "b", "shop.test /cart/itemsx": "a", "shop.test /help/": "d",
            "shop.test /help": 404, "shop.test /help/x": 404, "shop.test /old/x": "d", "shop.test /older": 404,
            "shop.test /%C3%A9%20x": "b", "SHOP.test:80 /cart": "c", "shop.test. /cart": "c",
            "shop.tests /cart": 404, "us.shop.test /cart": "b", "a.us.shop.test /": 404, ".shop.test /": 404,
            "eu.shop.test /vat": "c", "eu.shop.test /": "b", "us.shop.test /any": "b", "shop.test /any": "d",
            "[::1]:80 /any/x": "d", "shop.test /cart/..x": "a", "shop.test /cart/../x": 400,
            "shop.test /cart/%2E%2e/x": 400, "shop.test/cart /": 400}
        self.assertEqual({each: self.ask(*each.split()) for each in expected}, expected)

        self.ingress("own-default", rule("blog.test", "a", "/posts"), defaultBackend=backend("b"))
        self.assertEqual(self.ask("other.test"), "b")
        self.ingress("default", defaultBackend=backend("c"))
        expected = {"blog.test /posts": "a", "blog.test /": "b", "other.test /": "c", "shop.test /": "c"}
        self.assertEqual({each: self.ask(*each.split()) for each in expected}, expected)

    def test_backends_learn_who_asked_and_how_in_both_families(self):
        HOST.ip("link add ingress6 up type veth peer name ingress6 netns " + self.edge.path)
        self.addCleanup(HOST.ip, "link delete ingress6")
        self.edge.ip("link set ingress6 up")
        for number, place in (1, HOST), (2, self.edge):
            place.ip(f"address add fd00:80::{number}/64 dev ingress6 nodad")
        self.service("six", self.enterContext(web.server("six", HOST, "fd00:80::1")), "fd00:80::1")
        self.ingress("who", rule("who.test", "six"))
        self.await_answer("six", "who.test")
        for address, tls in (self.edge.address, False), ("fd00:80::2", False), ("fd00:80::2", True):
            with web.Browser(address, "who.test", tls) as browser:
                claims = {"X-Forwarded-For": "192.0.2.9", "X-Forwarded-Proto": "gopher"}
                self.assertEqual(browser.ask("/a%2Fb?c", headers=claims), "six")
                self.assertEqual(browser.seen, browser.seen | {
                    "path": "/a%2Fb?c", "host": "who.test", "x-forwarded-host": "who.test",
                    "x-forwarded-for": browser.sock.getsockname()[0], "x-forwarded-port": str(browser.port),
                    "x-forwarded-proto": "https" if tls else "http"})

    def test_an_endpoint_on_the_http_port_of_the_node_causes_no_loop(self):
        self.service("node", 80, self.edge.address)
        self.ingress("loop", rule("loop.test", "node"))
        self.await_answer(508, "loop.test")

    def test_certificates_are_chosen_by_name_and_follow_their_secrets(self):
        wild, precise = web.Certificate("*.tls.test"), web.Certificate("www.tls.test", "rsa:2048")
        self.secret("wild", wild.data)
        self.secret("precise", precise.data)
        self.ingress("tls", rule("www.tls.test", "a"), annotations={"keelson.dev/https-redirect": "true"},
                     tls=[{"hosts": ["*.tls.test"], "secretName": "wild"}, {"secretName": "precise"}])
        self.assertEqual([self.shown("www.tls.test"), self.shown("x.tls.test")], [precise.der, wild.der])
        self.assertIn(b"Keelson ingress fallback", self.shown("other.test"))
        plain = self.browser("www.tls.test")
        self.assertEqual((plain.ask("/a?b"), plain.answer.getheader("Location")), (308, "https://www.tls.test/a?b"))
        plain.close()
        renewed = web.Certificate("www.tls.test")
        self.patch("precise", {"data": renewed.data}, "secrets")
        lab.until(lambda: self.shown("www.tls.test") == renewed.der, "the new certificate")
        self.await_reload()
        self.assertEqual("a 2", lab.run(
            lab.need("curl", "curl"), "--cacert", str(renewed.chain), "--write-out", " %{http_version}",
            "--resolve", f"www.tls.test:443:{self.edge.address}", "https://www.tls.test").stdout)
        self.assertEqual([key for key in self.stored_keys().split() if "desired/ingress" in key or "precise" in key],
                         [f"/nodes/n2/desired/ingress/{self.namespace}.tls"])

    def test_a_port_s_app_protocol_chooses_http_2_and_never_unverified_tls(self):
        # The endpoints come later, so that they are added by commands.
        self.service("sealed", 1, appProtocol="https")
        self.service("h2c", 1, appProtocol="kubernetes.io/h2c")
        configuration = Path(lab.SCRATCH, "h2c.cfg")
        configuration.write_text(f"frontend h2c\n mode http\n bind {OUTSIDE.address}:8082 proto h2\n"
                                 " http-request return content-type text/plain lf-string %HV\n")
        with OUTSIDE.entered():
            self.addCleanup(self.enterContext(subprocess.Popen(["haproxy", "-q", "-f", configuration])).kill)
        self.ingress("protocols", rule("sealed.test", "sealed"), rule("h2c.test", "h2c"))
        pid = self.pid()
        self.patch("h2c", {"ports": [{"name": "web", "port": 8082}]}, "endpointslices")
        self.await_answer("HTTP/2.0", "h2c.test")
        self.assertIn("uses TLS on that port", self.why("protocols"))
        self.assertEqual(self.pid(), pid)

    def test_what_is_wrong_is_told_and_breaks_nothing_else(self):
        good = web.Certificate("good.test")
        secrets = {"junk": good.data | {"tls.crt": base64.b64encode(b"junk").decode()}, "empty": {},
                   "mixed": good.data | {"tls.key": web.Certificate("other").data["tls.key"]},
                   "weak": web.Certificate("bad.test", "rsa:512").data, "good": good.data}
        for name, data in secrets.items():
            self.secret(name, data)
        self.ingress("keys", rule("bad.test", "a"),
                     tls=[{"secretName": name} for name in ("junk", "empty", "mixed", "weak", "absent")])
        self.ingress("good", rule("good.test", "a"), tls=[{"secretName": "good"}])
        self.ingress("rules", rule("good.test", "b"), rule("late.test", "late"), rule("port.test", "a", port=81),
                     rule("odd.test", "b", "/x unavailable\ngood.test/y/ unavailable\n#\"'${HOME}%[src]\\\0"),
                     annotations={"nginx.ingress.kubernetes.io/proxy-buffering": "on"})
        for text in "junk is unusable: tls.crt", "empty must contain", "tls.key does not match", "too weak", "absent does not":
            self.await_event("keys", text)
        for text in "Conflict", "service/late does not", "no TCP port 81; it has 80", "proxy-buffering":
            self.await_event("rules", text)
        self.assertEqual([self.ask(f"{host}.test", "/y", tls=True) for host in ("good", "bad", "late", "port")],
                         ["a", "a", 503, 503])
        self.assertEqual((self.shown("good.test"), self.events("good")), (good.der, []))
        self.assertIn(f"is served at {self.edge.address}", self.why("good"))
        self.assertIn("only partly served because an older Ingress", self.why("rules"))
        self.service("late", self.ports["c"])
        self.await_answer("c", "late.test")
        self.delete("good", "ingresses")
        self.await_answer("b", "good.test")

    def test_an_access_restriction_is_never_ignored(self):
        nginx = "nginx.ingress.kubernetes.io/"
        self.ingress("open", rule("shop.test", "a"))
        self.ingress("admin", rule("shop.test", "b", "/admin"))
        for name, value in {nginx + "enable-modsecurity": "true", nginx + "configuration-snippet": "auth_request /a;",
                            "traefik.ingress.kubernetes.io/router.middlewares": "login@file"}.items():
            self.await_answer("b", "shop.test", path="/admin")
            self.await_reload()
            self.assertIn("not served", self.kubectl("annotate", "ingress/admin", f"{name}={value}").stderr)
            self.await_answer(503, "shop.test", path="/admin")
            self.await_reload()
            spellings = "//admin/", "/%61dmin", "/%61dmin/%zz", "/admin;a/b", "/admin%2fb"
            self.assertEqual([self.ask("shop.test", path) for path in spellings], [503] * 5)
            self.await_nodes("admin")
            self.await_event("admin", f"cannot enforce {name}")
            self.assertIn(name, self.why("admin"))
            self.assertEqual(self.ask("shop.test"), "a")
            self.kubectl("annotate", "ingress/admin", f"{name}-")
        self.await_answer("b", "shop.test", path="/admin")
        self.kubectl("annotate", "service/b", "haproxy.org/allow-list=192.0.2.1")
        self.addCleanup(self.kubectl, "annotate", "service/b", "haproxy.org/allow-list-")
        self.await_answer(503, "shop.test", path="/admin")
        self.kubectl("annotate", "ingress/admin", nginx + "force-ssl-redirect=true")
        self.await_answer(308, "shop.test", path="/admin")

    def test_the_class_chooses_the_nodes_and_a_taken_port_is_left_to_its_owner(self):
        self.ingress("foreign", rule("foreign.test", "a"), ingressClassName="nginx", waits=False)
        self.await_event("foreign", "the IngressClass nginx does not exist")
        self.assertEqual(haproxies(), [])
        self.ingress("legacy", rule("legacy.test", "a"), annotations={"kubernetes.io/ingress.class": "keelson"})
        self.assertEqual([self.ask("foreign.test"), self.ask("legacy.test", node="n1")], [404, REFUSED])
        self.addCleanup(self.annotate, "ingressclasses", "keelson", "node-selector", self.EDGE)
        self.addCleanup(self.annotate, "nodes", "n3", "ingress-ports", None)
        with self.nodes["n3"].entered():
            self.enterContext(socket.create_server(("", 80), reuse_port=True))
        self.cluster.keelson("up", "--ingress", "all")
        self.await_event("legacy", "Address already in use")
        self.await_nodes("legacy", "n1", "n2")
        self.annotate("nodes", "n3", "ingress-ports", "8080,8443")
        self.await_nodes("legacy", "n1", "n2", "n3")
        self.assertEqual([self.ask("legacy.test", node="n1"), self.ask("legacy.test", node="n3", port=8080)], ["a"] * 2)
        self.patch("legacy", {"metadata": {"annotations": {"kubernetes.io/ingress.class": "nginx"}}}, "ingresses")
        self.await_nodes("legacy")
        self.await_answer(REFUSED, "legacy.test")

    def test_endpoints_change_without_a_reload_and_a_dead_one_is_passed_over(self):
        self.service("moving", self.ports["a"])
        self.ingress("moving", rule("moving.test", "moving"))
        pid, browser = self.pid(), self.browser("moving.test")

        def await_servers(names):
            lab.until(lambda: {browser.ask() for _ in range(6)} == set(names), f"answers of {names}")
        for name, port in ("dead", 1), ("second", self.ports["b"]):
            self.slice(name, "moving", port)
        await_servers("ab")
        for name in "dead", "moving":
            self.delete(name, "endpointslices")
        for name in "cac":
            self.patch("second", {"ports": [{"name": "web", "port": self.ports[name]}]}, "endpointslices")
            await_servers(name)
        self.assertLess(len({browser.ask() and browser.seen["peer"] for _ in range(10)}), 5)
        self.delete("second", "endpointslices")
        await_servers([503])
        self.assertIn("returns 503 because service/moving has no ready endpoints", self.why("moving"))
        self.assertEqual(self.pid(), pid)

    def test_a_deleted_pod_is_stopped_only_once_haproxy_has_dropped_it(self):
        script = "hostname > /tmp/index.html; trap exit TERM; httpd -f -p 8080 -h /tmp & wait"
        for name in "one", "two":
            self.create(lab.pod(name, script, metadata={"labels": {"app": "pods"}}, terminationGracePeriodSeconds=30,
                                main={"ports": [{"name": "http", "containerPort": 8080}]}, nodeName="n3"))
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "pods"},
                     "spec": {"selector": {"app": "pods"}, "ports": [{"port": 80, "targetPort": "http"}]}})
        self.ingress("pods", rule("pods.test", "pods"))
        for name in "one", "two":
            self.await_answer(name, "pods.test")

        def acknowledged(node):
            report = self.cluster.keelson("store", "get", f"/nodes/{node}/actual/proxy", "--print-value-only")
            return json.loads(report.stdout)["acknowledged"]
        os.kill(pid := self.pid(), signal.SIGSTOP)
        deletion = int(self.delete("one")["metadata"]["resourceVersion"])
        lab.until(lambda: min(acknowledged("n1"), acknowledged("n3")) > deletion, "the other nodes")
        held = acknowledged("n2")
        os.kill(pid, signal.SIGCONT)
        lab.until(lambda: acknowledged("n2") > max(held, deletion), "n2 to confirm only now")
        self.assertEqual({self.ask("pods.test") for _ in range(4)}, {"two"})

    def test_haproxy_outlives_its_proxy_and_is_started_anew_when_it_dies(self):
        self.ingress("lasting", rule("lasting.test", "a"))
        with web.traffic([self.browser("lasting.test")]) as outcomes:
            lab.until(lambda: outcomes, "a first answer")
            os.kill(self.cluster.pid("n2-proxy"), signal.SIGKILL)
            self.lead("lasting", "lasting.test", "b")
            lab.until(lambda: "b" in outcomes, "the new rule")
        self.assertEqual(set(outcomes), {"a", "b"})
        os.kill(pid := self.pid(), signal.SIGKILL)
        lab.until(lambda: self.pid() != pid, "another haproxy")
        self.await_answer("b", "lasting.test")

    @lab.slow(30)
    def test_kept_alive_connections_lose_no_request_while_an_ingress_changes(self):
        self.ingress("busy", rule("busy.test", "d"))
        tunnel = self.enterContext(HOST.socket(TCP))
        tunnel.connect((self.edge.address, 80))
        tunnel.sendall(b"GET / HTTP/1.1\r\nHost: busy.test\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
                       b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
        self.assertIn(b" 101 ", tunnel.recv(1000))
        browsers = [self.browser("busy.test", tls=tls) for tls in [False, True] * (4 if lab.WHOLE else 1)]
        changes, start = 100 if lab.WHOLE else 30, time.monotonic()
        # Nobody may repeat a POST, so no retry can hide a loss.
        with web.traffic(browsers, body=b"order") as outcomes:
            for service in "ab" * (changes // 2):
                self.lead("busy", "busy.test", service)
        lost = collections.Counter(each for each in outcomes if not isinstance(each, str))
        connections = sum(each.connections for each in browsers)
        print(f"{changes} changes in {time.monotonic() - start:.1f} s: {len(outcomes)} requests on "
              f"{connections} connections, {lost.total()} lost")
        self.assertEqual(lost, {})
        self.assertLessEqual(connections, (changes + 1) * len(browsers))
        self.assertLessEqual({"a", "b"}, set(outcomes))
        tunnel.sendall(b"still open\n")
        self.assertEqual(tunnel.recv(100), b"still open\n")

    def test_an_idle_connection_gets_the_newest_rules_from_a_replaced_haproxy(self):
        self.ingress("idle", rule("idle.test", "a"))
        idle = self.browser("idle.test", tls=True)
        self.assertEqual(idle.ask(), "a")
        for service in "bc":
            self.lead("idle", "idle.test", service)
        lab.until(lambda: len(haproxies()) <= 2, "the second of the three haproxies to exit")
        self.assertEqual((idle.ask(body=b"order"), idle.connections, idle.answer.will_close), ("c", 1, True))
        self.assertEqual((idle.seen["x-forwarded-proto"], idle.seen["x-forwarded-for"]),
                         ("https", self.nodes["n1"].address))


class Down(lab.Case):
    flags = ("--nodes", "2", "--ingress", "all")
    own_host = True

    def test_leaves_no_haproxy_and_no_key(self):
        self.kubectl("create", "ingress", "web", "--rule=web.test/*=web:80")
        for node in "n1", "n2":
            with web.Browser(Place.of_node(self.cluster, node).address, "web.test") as browser:
                lab.until(lambda: browser.ask() == 503, f"haproxy on {node}")
        self.assertTrue(haproxies())
        self.cluster.down()
        self.assertEqual((haproxies(), list(Path("/run").glob("keelson-ingress-*"))), ([], []))
