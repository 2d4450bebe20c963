"""These parts are shared by the tests that play an API server's peers. They need `openssl`."""

import http.client
import http.server
import json
import ssl
import subprocess
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "python-clients"))
from cluster import Cluster, until


def openssl(*arguments, given=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=given, check=True,
                          capture_output=True).stdout


def self_signed(path, name):
    """Makes `path`.crt and `path`.key for a server of that name, and returns both paths."""
    kind = "IP" if name[0].isdigit() else "DNS"
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-days", 1, "-subj", "/CN=test", "-addext", f"subjectAltName={kind}:{name}",
            "-out", f"{path}.crt", "-keyout", f"{path}.key")
    return f"{path}.crt", f"{path}.key"


class Handler(http.server.BaseHTTPRequestHandler):
    """Ends each connection behind its answer, so that a server that is stopped is gone at once."""

    # The simplest servers name no length, and close without a word of TLS.
    is_plain = False

    def answer(self, code, body):
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        if not self.is_plain:
            self.send_header("Content-Length", str(len(json.dumps(body))))
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """Serves HTTPS on loopback from a thread of its own. Port 0 takes a free one."""

    def __init__(self, handler, credentials, clients=None, port=0):
        super().__init__(("127.0.0.1", port), handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*credentials)
        if clients:
            context.load_verify_locations(cadata=clients)
            context.verify_mode = ssl.CERT_OPTIONAL
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False)
        self.port = self.server_address[1]
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def handle_error(self, request, address):
        """A client that does not trust the certificate breaks the handshake off."""
        if not isinstance(sys.exc_info()[1], OSError):
            super().handle_error(request, address)

    def stop(self):
        self.shutdown()
        self.server_close()


class Client:
    """Asks the first API server with a token, with a leaf of the cluster's `pki`, or as nobody."""

    def __init__(self, cluster, token=None, leaf=None, server=0):
        self.address = cluster.servers[server]
        self.context = ssl.create_default_context(cafile=f"{cluster.folder}/pki/api-ca.crt")
        if leaf:
            self.context.load_cert_chain(
                f"{cluster.folder}/pki/{leaf}.crt", f"{cluster.folder}/pki/{leaf}.key")
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def open(self, method, path, body=None, headers=None):
        """Returns the answer, whose body is still to be read."""
        connection = http.client.HTTPSConnection(*self.address, context=self.context, timeout=30)
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        connection.request(method, path, None if body is None else json.dumps(body),
                           {"Content-Type": kind, **self.headers, **(headers or {})})
        return connection.getresponse()

    def ask(self, method, path, body=None, headers=None):
        """Returns the status and the body, which is parsed if it is JSON."""
        with self.open(method, path, body, headers) as answer:
            data = answer.read()
            is_json = answer.headers.get("Content-Type", "").startswith("application/json")
            return answer.status, json.loads(data) if is_json else data.decode()

    def must(self, method, path, body=None, headers=None):
        status, answer = self.ask(method, path, body, headers)
        assert status < 300, f"{method} {path}: {status} {answer}"
        return answer

    def token_of(self, namespace, account):
        """Makes a service account, and returns a token of it."""
        accounts = f"/api/v1/namespaces/{namespace}/serviceaccounts"
        self.must("POST", accounts, {"metadata": {"name": account}})
        return self.must("POST", f"{accounts}/{account}/token", {"spec": {}})["status"]["token"]


def administrator(cluster, server=0):
    return Client(cluster, leaf="api/kubernetes-admin", server=server)


def kubectl(program, cluster, scratch):
    """Returns a function that runs kubectl as the administrator, and gives the ended process."""
    def run(*arguments, given=None):
        return subprocess.run(
            [program, "--kubeconfig", f"{cluster.folder}/kubeconfig", "--cache-dir",
             f"{scratch}/kubectl-cache", *arguments],
            input=given, capture_output=True, text=True, timeout=30)
    return run
