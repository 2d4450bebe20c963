"""Mocks of an ACME server, an OIDC issuer and an alert receiver, which a host reaches only through an HTTP proxy."""

import base64
import contextlib
import json
import socket
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import lab
import shop
from machines import OWN_ADDRESS, Machine

NAME = "service.test"
URL = f"https://{NAME}"


def decoded(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "==")


class Handler(BaseHTTPRequestHandler):
    server: "Services"

    def do_GET(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.path, time.monotonic()))
        # AWS WAF's common rules reject a request without this header.
        if not self.headers["User-Agent"]:
            return self.respond(403)
        queue = self.server.failures.get(self.path)
        return self.respond(*queue.pop(0)) if queue else self.respond(*self.server.result(self))

    do_POST = do_GET

    def respond(self, status: int, body: bytes | dict | None = None, headers: dict | None = None) -> None:
        data = body if isinstance(body, bytes) else json.dumps(body or {}).encode()
        self.send_response(status)
        for name, value in {"Replay-Nonce": "a", "Content-Length": len(data), **(headers or {})}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_: object) -> None:
        pass


class Services(ThreadingHTTPServer):
    """`failures` has the responses that precede the normal ones, by path."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 443), Handler)
        self.requests: list[tuple[str, float]] = []
        self.failures: dict[str, list[tuple]] = {}
        self.orders: list[dict] = []
        self.validates = True
        self.authority, self.key = shop.certificate(NAME)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.authority, self.key)
        self.socket = tls.wrap_socket(self.socket, server_side=True)

    def times(self, path: str) -> list[float]:
        return [time for each, time in self.requests if each == path]

    def result(self, request: Handler) -> tuple:
        # Some providers build their URLs from this header.
        base = f"https://{request.headers['Host']}"
        order = self.orders[-1] if self.orders else {}
        status = "valid" if "chain" in order else order.get("status")
        if request.path == "/new-order":
            self.orders.append({"status": "pending"})
        elif request.path == "/challenge":
            order["status"] = "ready" if self.validates else "invalid"
        elif request.path == "/finalize":
            order["chain"] = self.sign(decoded(json.loads(decoded(json.loads(request.body)["payload"]))["csr"]))
        return {
            "/.well-known/openid-configuration": (200, {"issuer": base, "jwks_uri": f"{base}/keys"}),
            "/keys": (200, {"keys": []}),
            "/moved": (308, None, {"Location": "/alerts"}),
            "/manifest": (200, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "downloaded"}}),
            "/directory": (200, {"newNonce": f"{base}/nonce", "newAccount": f"{base}/account", "newOrder": f"{base}/new-order"}),
            "/account": (201, None, {"Location": f"{base}/account/1"}),
            "/new-order": (201, None, {"Location": f"{base}/order"}),
            "/order": (200, {"status": status, "authorizations": [f"{base}/authorization"], "finalize": f"{base}/finalize",
                             "certificate": f"{base}/certificate"}),
            "/authorization": (200, {"status": "valid" if status == "ready" else status,
                                     "challenges": [{"type": "http-01", "url": f"{base}/challenge"}]}),
            "/certificate": (200, order.get("chain")),
        }.get(request.path, (200,))

    def sign(self, request: bytes) -> bytes:
        return subprocess.run(["openssl", "x509", "-req", "-inform", "DER", "-copy_extensions", "copy", "-days", "90",
                               "-CA", self.authority, "-CAkey", self.key], input=request, capture_output=True, check=True).stdout


@contextlib.contextmanager
def serving(host: Machine) -> Iterator[Services]:
    """Yields the services, and gives the machine the proxy's address and their CA certificate."""
    with socket.create_server((OWN_ADDRESS, 0)) as probe:
        port = probe.getsockname()[1]
    directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
    (directory / "hosts").write_text(f"127.0.0.1 {NAME}\n")
    (directory / "proxy.conf").write_text(f"Port {port}\nListen {OWN_ADDRESS}\nBasicAuth ada secret\n")
    proxy = ["unshare", "--mount", "sh", "-c", 'mount --bind hosts /etc/hosts && exec "$0" -d -c proxy.conf',
             lab.need("tinyproxy", "tinyproxy-bin")]
    with Services() as services, subprocess.Popen(proxy, cwd=directory, stdout=subprocess.DEVNULL) as process:
        threading.Thread(target=services.serve_forever).start()
        try:
            host.run("cat >> /etc/ssl/certs/ca-certificates.crt", input=services.authority.read_text())
            host.environment["HTTPS_PROXY"] = f"http://ada:secret@{OWN_ADDRESS}:{port}"
            lab.until(lambda: lab.is_listening(f"{OWN_ADDRESS}:{port}"), "tinyproxy")
            yield services
        finally:
            process.kill()
            services.shutdown()
