"""An application with two tiers behind an Ingress, and a client that uses it continuously."""

import base64
import http.client
import json
import socket
import ssl
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Self

import lab
import machines

# Each request resolves the second tier's name, and calls its Service.
FRONT = (f"mkdir -p /tmp/cgi-bin; cat > /tmp/cgi-bin/order << 'END'\n#!/bin/sh\n{machines.FIND}\n"
         'body=$(timeout 2 wget -qO- "$(find back)") && printf "Content-Type: text/plain\\r\\n\\r\\n$body"\n'
         "END\nchmod +x /tmp/cgi-bin/order; trap exit TERM; httpd -h /tmp; sleep 9999 & wait")
BACK = "printf ok > /tmp/index.html; trap exit TERM; httpd -h /tmp; sleep 9999 & wait"


def apply(control: machines.Machine, *objects: dict) -> None:
    control.kubectl("apply", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def serve(control: machines.Machine, name: str, script: str, host: machines.Machine) -> str:
    """Runs a pod on a host, behind a Service of the same name."""
    apply(control, lab.pod(name, script, nodeName=host.name, restartPolicy="Always", metadata={"labels": {"app": name}}))
    control.kubectl("wait", "--for=condition=Ready", f"pod/{name}")
    control.kubectl("expose", f"pod/{name}", "--port=80")
    return control.kubectl("get", "pod", name, "-ojsonpath={.status.podIP}")


def certificate(host: str, days: int = 90, age_days: int = 0) -> tuple[Path, Path]:
    """Returns the paths of a self-signed certificate that was issued some days ago, and of its key."""
    directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
    chain, key = directory / "tls.crt", directory / "tls.key"
    lab.run(*machines.with_clock(f"{-age_days:+}d"), "openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt",
            "ec_paramgen_curve:P-256", "-days", str(days), "-subj", f"/CN={host}", "-addext",
            f"subjectAltName=DNS:{host}", "-out", str(chain), "-keyout", str(key))
    return chain, key


def store_certificate(control: machines.Machine, chain: Path, key: Path) -> None:
    apply(control, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop"}, "type": "kubernetes.io/tls",
                    "data": {name: base64.b64encode(path.read_bytes()).decode()
                             for name, path in {"tls.crt": chain, "tls.key": key}.items()}})


class Client:
    """Sends requests from the start of a `with` block. `targets` returns the addresses to use next."""

    def __init__(self, targets: Callable[[], list[str]], port: int, path: str = "/", trusted: Path | None = None,
                 interval: float = 0.3) -> None:
        self.targets, self.port, self.path, self.interval = targets, port, path, interval
        self.tls = ssl.create_default_context(cafile=trusted) if trusted else None
        self.successes, self.is_over, self.thread = 0, threading.Event(), threading.Thread(target=self.run)
        self.failures: list[str] = []
        self.healthy_since: float | None = None

    def __enter__(self) -> Self:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over.set()
        self.thread.join()

    def healthy_seconds(self) -> float:
        """The time for which every request has succeeded."""
        since = self.healthy_since
        return time.monotonic() - since if since else 0

    def run(self) -> None:
        while not self.is_over.wait(self.interval):
            for address in self.targets():
                if failure := self.request(address):
                    self.healthy_since = None
                    self.failures.append(f"{address}: {failure}")
                else:
                    self.healthy_since = self.healthy_since or time.monotonic()
                    self.successes += 1

    def request(self, address: str) -> str | None:
        connection = http.client.HTTPConnection("shop.test")
        try:
            connection.sock = socket.create_connection((address, self.port), timeout=3)
            if self.tls:
                connection.sock = self.tls.wrap_socket(connection.sock, server_hostname="shop.test")
            connection.request("GET", self.path)
            body = connection.getresponse().read()
            return None if body == b"ok" else f"the body {body[:80]!r}"
        except (OSError, http.client.HTTPException) as error:
            return repr(error)
        finally:
            connection.close()
