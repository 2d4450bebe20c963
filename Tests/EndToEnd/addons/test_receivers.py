"""Alerts to Slack and to a mail server (PyPI: aiosmtpd), and a monitor that requires credentials."""

import email
import email.policy
import json
import logging
import ssl
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import lab
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

HOST = "10.243.0.1"
PROXY = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy"
SUMMARY = "Größe <!channel>\r\nBcc: eve@example.org\r\n.\r\nQUIT"


class Slack(BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.messages[self.path] = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"ok": false, "error": "channel_not_found"}' if self.path == "/api" else b"ok")

    def log_message(self, *_):
        pass


def secret(key):
    return {"name": "logins", "key": key}


class Receivers(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", "monitoring", "--purge")
        cls.cluster.keelson("addon", "enable", "monitoring")
        cls.apply("v1", "PrometheusRule", groups=[{"name": "a", "interval": "1s", "rules": [
            {"alert": "Full", "expr": "vector(1)", "annotations": {"summary": SUMMARY}}]}])
        certificate, key = f"{lab.SCRATCH}/mail.crt", f"{lab.SCRATCH}/mail.key"
        lab.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=mail",
                "-addext", f"subjectAltName=IP:{HOST}", "-keyout", key, "-out", certificate)
        cls.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        cls.tls.load_cert_chain(certificate, key)
        cls.create({"kind": "Secret", "metadata": {"name": "logins"}, "stringData": {
            "ca": Path(certificate).read_text(), "password": "sesame\n",
            "hook": f"http://{HOST}:8025/hook", "api": f"http://{HOST}:8025/api"}})

    @classmethod
    def apply(cls, version, kind, **spec):
        cls.kubectl("apply", "-f-", input=json.dumps({
            "apiVersion": f"monitoring.coreos.com/{version}", "kind": kind, "metadata": {"name": "team"}, "spec": spec}))

    def send_to(self, **entries):
        self.apply("v1alpha1", "AlertmanagerConfig", route={"receiver": "team"}, receivers=[{"name": "team", **entries}])

    def await_events(self, *texts):
        def events():
            return self.kubectl("get", "events").stdout
        lab.until(lambda: all(text in events() for text in texts), events)

    def test_slack(self):
        server = self.enterContext(HTTPServer((HOST, 8025), Slack))
        server.messages = {}
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        self.addCleanup(server.shutdown)
        text = "<!here> {{ range .Alerts.Firing }}{{ .Annotations.summary }}{{ end }}"
        self.send_to(slackConfigs=[{"apiURL": secret("hook"), "channel": "#ops", "text": text},
                                   {"apiURL": secret("api"), "title": "{{ .Misspelled }}"}])
        self.await_events("channel_not_found")
        message = lab.until(lambda: server.messages.get("/hook"), "the message")
        self.assertEqual([message["channel"], *map(message["attachments"][0].get, ("title", "color", "text"))], [
            "#ops", "[FIRING:1] Full", "danger", "<!here> " + SUMMARY.replace("<!channel>", "&lt;!channel&gt;")])
        self.assertIn("[FIRING:1] Full (template error", server.messages["/api"]["attachments"][0]["title"])

    async def handle_DATA(self, _server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        self.mail[" ".join(envelope.rcpt_tos)] = bool(session.authenticated), message
        return "250 OK"

    def test_email(self):
        def authenticate(*arguments):
            return AuthResult(success=arguments[-1] == (b"ada", b"sesame"), handled=False)

        def entry(name, port, **fields):
            return {"to": f"{name}@x.test", "from": "Küche <monitor@x.test>", "smarthost": f"{HOST}:{port}", **fields}

        logging.getLogger("mail.log").disabled = True
        self.mail = {}
        implicit = {"ssl_context": self.tls, "auth_require_tls": False, "auth_exclude_mechanism": ["PLAIN"]}
        for port, options in (25, {}), (587, {"tls_context": self.tls}), (465, implicit):
            server = Controller(self, HOST, port, server_hostname="mail", authenticator=authenticate, **options)
            server.start()
            self.addCleanup(server.stop)
        login = {"authUsername": "ada", "authPassword": secret("password"), "tlsConfig": {"ca": {"secret": secret("ca")}}}
        summary = "{{ .CommonAnnotations.summary }}"
        self.send_to(emailConfigs=[
            entry("plain", 25, requireTLS=False), entry("implicit", 465, **login),
            entry("a@x.test, b", 587, html=f"<b>{summary}</b>", headers=[{"key": "Subject", "value": summary}], **login),
            entry("downgraded", 25), entry("exposed", 25, requireTLS=False, **login), entry("unverified", 587),
            entry("wrong", 587, **login | {"authUsername": "eve"}), entry("x@y>\r\nRCPT TO:<z", 25)])
        self.await_events("[3]: the mail server does not offer STARTTLS", "[4]: refusing to send the password",
                          "[5]: cannot send mail", '[6]: the mail server replied "535', "[7].to: expected addresses")
        lab.until(lambda: len(self.mail) >= 3, lambda: self.mail)
        self.assertEqual({to: is_known for to, (is_known, _) in self.mail.items()},
                         {"plain@x.test": False, "implicit@x.test": True, "a@x.test b@x.test": True})
        self.assertEqual(self.mail["plain@x.test"][1]["Subject"], "[FIRING:1] Full")
        message = self.mail["a@x.test b@x.test"][1]
        self.assertEqual([message[name] for name in ("Subject", "From", "Bcc")],
                         [SUMMARY.replace("\r\n", "  "), "Küche <monitor@x.test>", None])
        self.assertIn(SUMMARY, message.get_body(["plain"]).get_content())
        self.assertIn("<b>Größe &lt;!channel&gt;", message.get_body(["html"]).get_content())

    def test_a_query_needs_an_authorized_token(self):
        def status(*flags, path="/api/v1/query?query=up"):
            return int(lab.run("curl", "-so", "/dev/null", "-w", "%{http_code}", *flags, f"{HOST}:9090{path}").stdout)

        token = self.kubectl("create", "token", "default").stdout.strip()
        self.assertEqual([status(), status(path="/metrics"), status("-u:wrong"), status(f"-u:{token}")], [401, 401, 401, 403])
        self.kubectl("create", "rolebinding", "reader", "-nkeelson-monitoring", "--role=metrics-reader",
                     f"--serviceaccount={self.namespace}:default")
        lab.until(lambda: status(f"-u:{token}") == 200, "the role")
        self.assertEqual(status("-H", f"Authorization: Bearer {token}"), 200)
        lab.until(lambda: self.cluster.ask("GET", PROXY + "/api/v1/query?query=up")[0] == 200, "the API server's proxy")
