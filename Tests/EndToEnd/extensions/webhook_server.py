"""An HTTPS server of admission webhooks on the loopback address. It keeps every review it gets."""

import base64
import http.server
import json
import ssl
import subprocess
import threading


def make_certificate(folder, name, hosts):
    """Makes a self-signed certificate for the hosts. Returns the path without .crt and .key."""
    path = f"{folder}/{name}"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
         "-nodes", "-days", "1", "-subj", f"/CN={name}", "-addext", f"subjectAltName={hosts}",
         "-keyout", f"{path}.key", "-out", f"{path}.crt"], check=True, capture_output=True)
    return path


def bundle(certificate):
    with open(f"{certificate}.crt", "rb") as file:
        return base64.b64encode(file.read()).decode()


def patching(*operations):
    patch = base64.b64encode(json.dumps(operations).encode()).decode()
    return {"allowed": True, "patchType": "JSONPatch", "patch": patch}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review["request"]
        path = self.path.partition("?")[0]
        self.server.calls.append({"path": path, "target": self.path, "headers": self.headers,
                                  "peer": self.client_address, "request": request})
        response = self.server.hooks.get(path, lambda request: {"allowed": True})(request)
        body = json.dumps({"apiVersion": review["apiVersion"], "kind": "AdmissionReview",
                           "response": {"uid": request["uid"], **response}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
        self.close_connection = self.server.hangs_up

    def log_message(self, *arguments):
        pass


class WebhookServer(http.server.ThreadingHTTPServer):
    """`hooks` maps a path to a function from a review's request to its response."""

    request_queue_size = 128

    def __init__(self, certificate):
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{certificate}.crt", f"{certificate}.key")
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False)
        self.hooks = {}
        self.calls = []
        # With this, a connection is closed after each answer, though the answer does not say so.
        self.hangs_up = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """Tests make the API server refuse certificates and give up on slow answers."""

    def requests(self, path):
        return [call["request"] for call in self.calls if call["path"] == path]
