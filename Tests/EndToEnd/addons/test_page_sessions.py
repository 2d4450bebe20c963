"""Links, cookies and the header rule of the page, over plain HTTPS at two API servers."""

import contextlib
import http.client
import json
import ssl
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import lab
import page_rig

WEB = Path(__file__).resolve().parents[3] / "Sources/AddOns/Dashboard/Assets/Web"


class Sessions(page_rig.Case):
    @classmethod
    def setUpClass(cls):
        policy = Path(lab.SCRATCH, "page-audit-policy.json")
        policy.write_text(json.dumps({
            "apiVersion": "audit.k8s.io/v1", "kind": "Policy",
            "rules": [{"level": "RequestResponse"}]}))
        cls.flags = ("--nodes=0", "--api-servers=2", "--apiserver-flag=audit-log-path=-",
                     f"--apiserver-flag=audit-policy-file={policy}")
        super().setUpClass()
        plan = json.loads(Path(cls.cluster.folder, "cluster.json").read_text())
        cls.ports = [server["port"] for server in plan["apiServers"]]
        cls.tls = ssl.create_default_context(cafile=f"{cls.cluster.folder}/pki/api-ca.crt")

    def ask(self, method, path, headers=None, body=None, server=0):
        """Asks without a certificate, as a browser does behind one address for both servers."""
        connection = http.client.HTTPSConnection("127.0.0.1", self.ports[server], context=self.tls)
        usual = {"Host": "cluster:6443", "Content-Type": "application/json"}
        with contextlib.closing(connection):
            connection.request(method, path, body and json.dumps(body), usual | (headers or {}))
            answer = connection.getresponse()
            answer.body = answer.read()
        return answer

    def redeem(self, link, server=0):
        headers = {"Keelson-Page-Link": link.split("#link=")[1]}
        return self.ask("POST", "/page/api/session", headers, server=server)

    def session(self, link):
        """Returns the two header fields that a session's requests carry."""
        answer = self.redeem(link)
        return {"Cookie": answer.headers["Set-Cookie"].split(";")[0],
                "Keelson-Page-Key": json.loads(answer.body)["key"]}

    def test_the_embedded_files_are_the_sources(self):
        self.assertEqual(self.ask("GET", "/page/").body, (WEB / "index.html").read_bytes())
        for path in set(WEB.rglob("*.*")) - set(WEB.rglob("*.d.ts")):
            answer = self.ask("GET", f"/page/{path.relative_to(WEB)}")
            self.assertTrue(answer.body == path.read_bytes(), f"{path}: build Keelson again")
            self.assertIn("default-src 'none'", answer.headers["Content-Security-Policy"])

    def test_a_link_works_once_among_all_servers(self):
        with ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(self.redeem, [self.link()] * 8, [0, 1] * 4))
        answers.sort(key=lambda answer: answer.status)
        self.assertEqual([answer.status for answer in answers], [200] + [401] * 7)
        self.assertCountEqual(answers[0].headers["Set-Cookie"].split("; ")[1:],
                              ["Path=/", "Max-Age=43200", "Secure", "HttpOnly", "SameSite=Strict"])

    def test_a_link_ends_with_its_lease_of_five_minutes(self):
        def store(*arguments):
            return self.cluster.keelson("store", *arguments).stdout

        link = self.link()
        for entry in json.loads(store("get", "/page/links/", "--prefix", "-w", "json"))["kvs"]:
            lease = f"{entry['lease']:x}"
            self.assertIn("TTL(300s)", store("lease", "timetolive", lease))
            store("lease", "revoke", lease)
        self.assertEqual(self.redeem(link).status, 401)

    def test_only_real_credentials_get_a_link(self):
        self.assertEqual(self.ask("POST", "/page/api/links").status, 401)
        self.assertEqual(self.ask("POST", "/page/api/links", self.session(self.link())).status, 403)

    def test_the_cookie_gives_nothing_without_the_header(self):
        session = self.session(self.link())
        cookie, key = ({name: value} for name, value in session.items())
        wrong = cookie | {"Keelson-Page-Key": "1"}
        for headers, status in ((cookie, 403), (key, 401), (wrong, 401), (session, 201)):
            answer = self.ask("POST", self.path("configmaps"), headers, {"metadata": {"name": "a"}})
            self.assertEqual(answer.status, status, headers)
        for name in ("", "web/exec?command=true", "web/proxy/"):
            answer = self.ask("GET", self.path("pods", name), cookie)
            self.assertIn(b"system:anonymous", answer.body)
        preflight = {"Origin": "https://other.example", "Access-Control-Request-Method": "POST"}
        for path in (self.path("configmaps"), "/page/api/session"):
            answer = self.ask("OPTIONS", path, preflight)
            self.assertNotIn("Access-Control-Allow-Origin", answer.headers)

    def test_signing_out_holds_for_all_servers(self):
        session = self.session(self.link())
        self.assertEqual(self.ask("GET", self.path("pods"), session, server=1).status, 200)
        self.assertEqual(self.ask("DELETE", "/page/api/session", session).status, 204)
        self.assertEqual(self.ask("GET", self.path("pods"), session, server=1).status, 401)

    def test_a_session_has_the_rights_and_the_life_of_its_token(self):
        session = self.session(self.link_of_viewer("bob"))
        why = "/page/api/why?resource=pods&name=none&namespace="
        for path, status in ((self.path("pods"), 200), (self.path("secrets"), 403),
                             (why + self.namespace, 404), (why + "default", 403),
                             ("/page/api/why?resource=none", 400), ("/page/api/store", 403)):
            self.assertEqual(self.ask("GET", path, session).status, status, path)
        self.assertEqual(self.ask("DELETE", self.path("pods", "web"), session).status, 403)
        self.delete("bob", "serviceaccounts")
        lab.until(lambda: self.ask("GET", self.path("pods"), session).status == 401, "its end")

    def test_no_secret_is_logged_audited_or_stored(self):
        link, unused = self.link(), self.link()
        session = self.session(link)
        self.ask("GET", self.path("pods", "last-request"), session)
        lab.until(lambda: "last-request" in self.cluster.log("apiserver-1"), "the audit log")
        log = self.cluster.log("apiserver-1")
        stored = self.cluster.keelson("store", "get", "/page/", "--prefix", errors="replace").stdout
        self.assertIn("/page/api/links", log)
        self.assertIn("/page/sessions/", stored)
        self.assertNotIn("kubernetes-admin", stored)
        for text in (link, unused, *session.values()):
            self.assertNotIn(text.split("=")[-1], log + stored)
