"""No request that a restricted Ingress rule matches, here or in ingress-nginx, reaches a backend unchecked."""

import collections
import random

import lab
import nginx_peer
import web
from test_annotations import NGINX, AnnotationCase, encoded, login
from test_ingress import rule

STRING = "ImplementationSpecific"
ELSEWHERE = "192.0.2.0/24"


class Restrictions(AnnotationCase):
    def results(self, host, *paths):
        return [self.ask(host, path) for path in paths]

    def test_an_invalid_pattern_blocks_what_it_might_match(self):
        self.ingress("open", rule("shop.test", "a"))
        self.annotated("admin", rule("shop.test", "a", r"/admin[\w-.]*", STRING), use_regex="true",
                       allowlist_source_range=ELSEWHERE)
        self.assertEqual(self.results("shop.test", "/admin/", "/ADMIN.php", "/cart"), [503, 503, "a"])
        self.await_event("admin", "BadPath")

    def test_a_match_that_exceeds_its_limit_fails_the_request(self):
        self.ingress("open", rule("shop.test", "a"))
        self.annotated("admin", rule("shop.test", "a", "/admin/([a-z]+-?)*x|/admin", STRING), use_regex="true",
                       allowlist_source_range=ELSEWHERE)
        self.assertEqual(self.results("shop.test", "/admin/a", "/admin/" + "a" * 40 + "!x", "/cart"), [403, 503, "a"])

    def test_a_pattern_with_a_missing_secret_blocks_all_that_it_matches(self):
        self.ingress("open", rule("one.test", "a"), rule("two.test", "a"))
        self.annotated("admin", rule("one.test", "a", "/(admin|ops)", STRING), rule("two.test", "a", "/admins?", STRING),
                       waits=False, use_regex="true", auth_type="basic", auth_secret="absent")
        self.await_answer(503, "one.test", path="/ops")
        self.await_reload()
        for host in "one.test", "two.test":
            self.assertEqual(self.results(host, "/admin/", "/cart"), [503, "a"])

    def test_an_ingress_that_is_too_large_blocks_its_paths(self):
        self.secret("crowd", {"auth": encoded("".join(f"user{each}:{{SHA}}{'A' * 27}=\n" for each in range(13000)))})
        self.ingress("open", rule("shop.test", "a"))
        self.annotated("large", rule("shop.test", "a", "/admin"), waits=False, auth_type="basic", auth_secret="crowd")
        self.await_event("large", "NotServed")
        self.await_answer(503, "shop.test", path="/admin/")
        self.assertEqual(self.ask("shop.test", "/cart"), "a")

    def test_a_restriction_covers_the_string_prefix(self):
        self.ingress("open", rule("shop.test", "a"))
        self.annotated("admin", rule("shop.test", "b", "/admin", STRING), allowlist_source_range=ELSEWHERE)
        self.assertEqual(self.results("shop.test", "/admin.php", "/administrator/", "/adm"), [403, 403, "a"])

    def test_a_restriction_applies_if_its_prefix_differs_from_an_older_one_by_the_final_slash(self):
        self.ingress("open", rule("shop.test", "a", "/admin", "Prefix"))
        self.annotated("admin", rule("shop.test", "b", "/admin/", "Prefix"), waits=False, allowlist_source_range=ELSEWHERE)
        self.await_answer(403, "shop.test", path="/admin/users")

    def test_a_client_that_passes_the_restriction_is_routed_as_kubernetes_defines(self):
        self.secret("ann", {"auth": encoded(lab.run(lab.need("htpasswd", "apache2-utils"), "-nbB", "ann", "x").stdout)})
        self.ingress("open", rule("shop.test", "a"))
        self.annotated("admin", rule("shop.test", "b", "/admin", STRING), auth_type="basic", auth_secret="ann")
        results = [self.request("shop.test", path, headers=headers).result
                   for path in ("/admin", "/admin.php") for headers in ({}, login("ann", "x"))]
        self.assertEqual(results, [401, "b", 401, "a"])

    def test_one_pattern_makes_each_restricted_path_of_its_host_a_pattern(self):
        self.annotated("open", rule("shop.test", "a", "/.*", STRING), use_regex="true")
        self.annotated("admin", rule("shop.test", "b", "/v[0-9]+/admin", STRING), allowlist_source_range=ELSEWHERE)
        self.assertEqual(self.results("shop.test", "/v1/admin", "/V22/Admin/x", "/v/admin"), [403, 403, "a"])


LITERALS = "/", "/admin", "/admin/", "/admin/public", "/adm", "/Admin", "/api", "/api/v1", "/api/v1/", "/a.php", "/ops"
PATTERNS = ("/.*", "/(admin|ops)", "/admins?", "/admin(/|$)(.*)", "/v[0-9]+/admin", "/api/[^/]+/admin$", "/ops|/admin",
            "/(?!public)[a-z]+/", r"/.*\.php", "/a{1,2}dmin", "/(?-i)Admin", "/admin/([a-z]+-?)*x", r"/\Qadmin\E/",
            "/[[:alpha:]]+/v1", "/x*admin", r"/(\w)\1", "/admin(?#|)/public")
SEGMENTS = ("admin", "admin", "Admin", "ADMIN", "admins", "admin.php", "administrator", "adm", "%61dmin", "api", "v1", "v22",
            "ops", "public", "a.php", "aXphp", "aadmin", "xadmin", "", "admin;a", "admin%2fpublic", "a%20b", "a" * 30 + "!x")
RESTRICTIONS = (
    {"allowlist-source-range": ELSEWHERE},
    {"denylist-source-range": "0.0.0.0/0"},
    {"auth-type": "basic", "auth-secret": "users"},
    {"auth-type": "basic", "auth-secret": "absent"},
    {"auth-url": "http://absent.default.svc/"},
    {"auth-tls-secret": "ca"},
)


class BesideNginx(AnnotationCase):
    def generate(self, choose, host):
        """Creates the Ingresses of a host, and returns their rules. The name of a restricted one begins with `r`."""
        rules = []
        for index in range(choose.randint(2, 5)):
            annotations = dict(choose.choice(RESTRICTIONS)) if index == 1 or choose.random() < 0.3 else {}
            name = f"{'r' if annotations else 'o'}{index}-{host}"
            regex = choose.choices([{}, {"use-regex": "true"}, {"rewrite-target": "/new"}], [8, 2, 1])[0]
            own = []
            for _ in range(choose.randint(1, 2)):
                path = "/" if index == 0 and not own else choose.choice(LITERALS + PATTERNS * (choose.random() < 0.5))
                kind = STRING if path in PATTERNS else choose.choice(["Exact", "Prefix", STRING])
                own.append(nginx_peer.Rule(name, host, path, kind, bool(regex)))
            self.ingress(name, *(rule(host, "a", each.path, each.kind) for each in own), waits=False,
                         annotations={NGINX + key: value for key, value in (annotations | regex).items()})
            rules += own
        return rules

    def test_no_request_for_a_restricted_location_reaches_a_backend(self):
        choose = random.Random(1)
        self.secret("users", {"auth": encoded(f"ann:{{SHA}}{'A' * 27}=")})
        hosts = [f"h{index}" for index in range(250 if lab.WHOLE else 40)]
        rules = [each for host in hosts for each in self.generate(choose, host)]
        count = len({each.ingress for each in rules})
        lab.until(lambda: self.stored_keys().count("/desired/ingress/") == count, "the records of all Ingresses")
        self.ingress("last", rule("last", "a"))
        self.enterContext(nginx_peer.serving(rules, 8099))
        outcomes, unchecked = collections.Counter(), []
        for host in hosts:
            with web.Browser("127.0.0.1", host, port=8099) as nginx, self.browser(host) as keelson:
                for _ in range(40):
                    path = "/" + "/".join(choose.choices(SEGMENTS, k=choose.randint(1, 3)))
                    owner, is_served = nginx.ask(path), keelson.ask(path) == "a"
                    outcomes[str(owner)[0], is_served] += 1
                    if str(owner).startswith("r") and is_served:
                        unchecked.append((path, owner, [each for each in rules if each.host == host]))
        print(f"{outcomes.total()} requests; by nginx's location (r: restricted, o: open) and whether served: {outcomes}")
        self.assertEqual(unchecked[:3], [])
        # Refusing every request must not pass.
        self.assertGreater(outcomes["r", False], outcomes.total() // 10)
        self.assertGreater(outcomes["o", True], 2 * outcomes["o", False])
