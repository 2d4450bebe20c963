"""A git server, a webhook and a small application, for the tests of pipelines."""

import base64
import contextlib
import http.client
import json
import os
import queue
import ssl
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.request import urlopen

import lab

HOST = "10.243.0.1"  # Pods reach the lab's host here.
MIRROR = f"{HOST}:5001"
AUTHOR = "Ada Lovelace <ada@example.org>"
LOGIN = {"username": "ada", "password": "it's $ecret"}
DOCKERFILE = """\
FROM busybox
COPY version /version
RUN mkdir -p /www && cp /version /www/index.html && chown 1000 /www
USER 1000
EXPOSE 8080
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
"""


def enable(cluster):
    cluster.keelson("addon", "enable", "pipelines", f"--set=mirror=http://{MIRROR}")


def write(folder, files):
    for name, text in files.items():
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def answer(request):
    """Returns the page, or None while nobody serves it."""
    with contextlib.suppress(OSError, http.client.HTTPException):
        with urlopen(request, timeout=2) as page:
            return page.read().decode()


class Forge(BaseHTTPRequestHandler):
    """Serves repositories by git's own backend behind a password, and takes webhooks at /hook."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        login = base64.b64encode(":".join(LOGIN.values()).encode()).decode()
        if self.path == "/hook":
            self.server.notices.put(json.loads(body))
            self.respond(200, b"Content-Type: text/plain")
        elif self.headers["Authorization"] != f"Basic {login}":
            self.respond(401, b"WWW-Authenticate: Basic")
        else:
            self.respond(200, *self.ask_git(body).split(b"\r\n\r\n", 1))

    do_GET = do_POST

    def respond(self, status, fields, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.flush_headers()
        self.wfile.write(fields + b"\r\n\r\n" + body)

    def ask_git(self, body):
        path, _, query = self.path.partition("?")
        variables = {
            "GIT_PROJECT_ROOT": self.server.folder, "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path,
            "QUERY_STRING": query, "REQUEST_METHOD": self.command,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", "")}
        backend = lab.run("git", "http-backend", input=body, text=False, check=False,
                          env=os.environ | variables)
        return backend.stdout

    def log_message(self, *_):
        pass


class PipelineCase(lab.Case):
    """A namespace at the level `baseline` with the Deployment and the Service `web`, and a
    repository behind HTTPS."""

    GROUPS = lab.Case.GROUPS | {"pipelines": "keelson.dev", "releases": "keelson.dev"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        labels = {"pod-security.kubernetes.io/enforce": "baseline"}
        cls.patch(cls.namespace, {"metadata": {"labels": labels}}, "namespaces")
        cls.folder = tempfile.mkdtemp(dir=lab.SCRATCH)
        cls.notices = queue.Queue()
        cls.hook_url = f"http://{HOST}:{cls.serve()}/hook"
        cls.git_url = f"https://{HOST}:{cls.serve(cls.make_tls())}/web.git"
        secret = LOGIN | {"ca.crt": Path(cls.folder, "tls.crt").read_text()}
        cls.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "git"},
                    "stringData": secret})
        lab.run("git", "init", "--bare", "--initial-branch=main", f"{cls.folder}/web.git")
        lab.run("git", "init", "--initial-branch=main", f"{cls.folder}/clone")
        cls.url = cls.make_application()

    @classmethod
    def make_tls(cls):
        certificate, key = f"{cls.folder}/tls.crt", f"{cls.folder}/tls.key"
        lab.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                "-nodes", "-subj", "/CN=forge", "-addext", f"subjectAltName=IP:{HOST}",
                "-out", certificate, "-keyout", key)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        return tls

    @classmethod
    def serve(cls, tls=None):
        server = cls.enterClassContext(ThreadingHTTPServer((HOST, 0), Forge))
        server.folder, server.notices = cls.folder, cls.notices
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        cls.addClassCleanup(server.shutdown)
        return server.server_port

    @classmethod
    def make_application(cls):
        labels = {"app": "web"}
        probe = {"tcpSocket": {"port": 8080}, "periodSeconds": 1}
        pod = lab.pod("web", None, "unbuilt", {"readinessProbe": probe})
        template = {"metadata": {"labels": labels}, "spec": pod["spec"]}
        cls.create({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
                    "spec": {"selector": {"matchLabels": labels}, "template": template}})
        return cls.expose("web", labels)

    @classmethod
    def expose(cls, name, selector):
        service = cls.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                              "spec": {"selector": selector, "ports": [{"port": 8080}]}})
        return f"http://{service['spec']['clusterIP']}:8080"

    def make_pipeline(self, source=None, **spec):
        source = {"url": self.git_url, "secretName": "git", "pollSeconds": 1} | (source or {})
        self.create({"apiVersion": "keelson.dev/v1", "kind": "Pipeline",
                     "metadata": {"name": "web"},
                     "spec": {"source": source, "deploy": {"name": "web"}} | spec})

    def change_pipeline(self, **spec):
        self.cluster.call("PATCH", self.path("pipelines", "web"), {"spec": spec},
                          "application/merge-patch+json")

    def git(self, *arguments):
        return lab.run("git", "-c", "user.name=Tests", "-c", "user.email=tests@example.org",
                       *arguments, cwd=f"{self.folder}/clone")

    def push(self, version, **files):
        """Pushes a commit whose application answers with `version`, and returns its ID."""
        write(f"{self.folder}/clone", {"Dockerfile": DOCKERFILE, "version": version} | files)
        self.git("add", ".")
        self.git("commit", f"--author={AUTHOR}", f"--message=Say {version}")
        self.push_output = self.git("push", "../web.git", "main").stderr
        return self.git("rev-parse", "HEAD").stdout.strip()

    def status(self, name, resource="releases"):
        return (self.get(name, resource) or {}).get("status", {})

    def wait_release(self, name, phase):
        """Returns the status once the release has this phase, and fails if it ends otherwise."""
        lab.until(lambda: self.status(name).get("phase") in (phase, "Failed", "Succeeded"),
                  lambda: self.kubectl("get", "pipelines,releases,pods,events").stdout)
        status = self.status(name)
        self.assertEqual(status["phase"], phase, status)
        return status

    def wait_answer(self, text):
        lab.until(lambda: answer(self.url) == text, f"the answer {text}")

    def pipeline(self, *arguments, **options):
        return self.cluster.keelson("pipeline", *arguments, "-n", self.namespace, **options)

    def inspect(self, tag):
        """Returns what skopeo finds in the cluster's registry."""
        access = f"{self.cluster.folder}/addons/registry"
        done = lab.run("skopeo", "inspect", f"--authfile={access}/auth.json",
                       f"--cert-dir={access}", f"docker://10.96.0.11/{self.namespace}/web:{tag}")
        return json.loads(done.stdout)
