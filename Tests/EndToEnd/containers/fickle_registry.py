"""Images made by Python's tarfile, and a registry that serves them and misbehaves on request."""

import base64
import collections
import gzip
import hashlib
import http.server
import io
import json
import platform
import socket
import ssl
import tarfile
import threading
from urllib.parse import parse_qs, urlsplit

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
OCI = "application/vnd.oci.image."
USER, PASSWORD = "ada", "open:sesame"
IDENTITY_TOKEN = "refresh+me/1"
BASIC = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()

Request = collections.namedtuple("Request", "repository kind name headers query method")


def digest(contents):
    return "sha256:" + hashlib.sha256(contents).hexdigest()


def entry(name, contents=b"", **fields):
    """Returns a member for `tar`. A name that ends in a slash is a folder's."""
    info = tarfile.TarInfo(name)
    info.type = tarfile.DIRTYPE if name.endswith("/") else tarfile.REGTYPE
    info.size, info.mode = len(contents), 0o755
    for field, value in fields.items():
        setattr(info, field, value)
    return info, contents


def symlink(name, target, **fields):
    return entry(name, type=tarfile.SYMTYPE, linkname=target, **fields)


def hard_link(name, target, **fields):
    return entry(name, type=tarfile.LNKTYPE, linkname=target, **fields)


def tar(*entries, format=tarfile.PAX_FORMAT):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=format) as archive:
        for info, contents in entries:
            archive.addfile(info, io.BytesIO(contents))
    return buffer.getvalue()


def gzipped(contents):
    return gzip.compress(contents, 1, mtime=0)


class Registry(http.server.ThreadingHTTPServer):
    """Serves within a `with` block. `moods[repository]` is a set of these words:

    token, private  A token is needed; for a private repository only USER gets one.
    redirect        Blobs are sent on to this server's other name, localhost.
    missing         Every tag is unknown.
    lie             A manifest is not what its digest says.
    corrupt         One byte of each layer is changed.
    cut             Each answer ends after PIECE bytes of a layer.
    stall           No byte of a layer comes after the first PIECE.
    rangeless       Range is ignored.
    together        No layer comes until three are asked for at once.
    range-refused   A request with Range gets status 400.
    head-refused    A HEAD request gets status 405.
    quota           A GET request for a manifest gets status 429.
    no-layers       Every layer is unknown.

    `faults` lists the responses to the next layer requests: a status and its header fields, or
    None to close the connection. `cdn` is the URL to which blobs are redirected.
    """

    PIECE = 20_000
    request_queue_size = 64

    def __init__(self, host="127.0.0.1", tls=None):
        super().__init__(("127.0.0.1", 0), Answer)
        if tls:
            self.socket = tls.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        self.address = f"{host}:{self.server_port}"
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        self.cdn = f"http://localhost:{self.server_port}"
        self.faults, self.connections = [], []
        self.blobs, self.tags, self.requests, self.stalled = {}, {}, [], set()
        self.moods = collections.defaultdict(set)
        self.three = threading.Barrier(3, timeout=30)
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def blob(self, kind, contents):
        contents = contents if isinstance(contents, bytes) else json.dumps(contents).encode()
        self.blobs[digest(contents)] = (OCI + kind, contents)
        return {"mediaType": OCI + kind, "digest": digest(contents), "size": len(contents)}

    def image(self, repository, *tars, pack=gzipped, moods="", **config):
        """Makes these layers the repository's image under every tag, and returns its descriptor."""
        config = {"os": "linux", "architecture": ARCHITECTURE,
                  "rootfs": {"type": "layers", "diff_ids": list(map(digest, tars))}, **config}
        self.moods[repository] = set(moods.split())
        return self.tag(repository, "manifest", config=self.blob("config.v1+json", config),
                        layers=[self.blob("layer.v1.tar+gzip", pack(each)) for each in tars])

    def index(self, repository, **images):
        return self.tag(repository, "index", manifests=[
            {**image, "platform": {"os": "linux", "architecture": architecture}}
            for architecture, image in images.items()])

    def tag(self, repository, kind, **fields):
        descriptor = self.blob(f"{kind}.v1+json", {"schemaVersion": 2, **fields})
        self.tags[repository] = descriptor["digest"]
        return descriptor

    def hang_up(self):
        for connection in list(self.stalled):
            connection.shutdown(socket.SHUT_RDWR)

    def requests_for(self, layer):
        return [each for each in self.requests if each.name == digest(gzipped(layer))]


class Answer(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def handle(self):
        self.server.connections.append(self.client_address)
        try:
            super().handle()
        except (ConnectionError, ssl.SSLError):
            pass  # Tests kill clients, and clients reject certificates.

    def do_HEAD(self):
        self.do_GET()

    def do_POST(self):
        form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.token(form, (form["grant_type"], form["refresh_token"])
                   == (["refresh_token"], [IDENTITY_TOKEN]))

    def do_GET(self):
        url, server = urlsplit(self.path), self.server
        query = parse_qs(url.query)
        if url.path == "/token":
            return self.token(query, self.headers["Authorization"] == BASIC)
        _, root, *path, kind, name = url.path.split("/")
        repository = "/".join(path)
        server.requests.append(Request(repository, kind, name, self.headers, query, self.command))
        moods = server.moods[repository]
        if self.command == "HEAD" and "head-refused" in moods:
            return self.answer(405)
        if (self.command, kind) == ("GET", "manifests") and "quota" in moods:
            return self.answer(429, Retry_After=3600)
        if root == "v2" and moods & {"token", "private"}:
            if self.headers["Authorization"] != f"Bearer for-{repository}":
                return self.answer(401, WWW_Authenticate=(
                    f'Bearer realm="{server.url}/token",service="fickle, inc",'
                    f'scope="repository:{repository}:pull"'))
        if root == "v2" and kind == "blobs" and "redirect" in moods:
            return self.answer(307, Location=f"{server.cdn}/cdn/{repository}/blobs/{name}")
        name = name if name in server.blobs else server.tags.get(repository)
        if name is None or "missing" in moods:
            return self.answer(404, b'{"errors":[{"message":"manifest unknown"}]}')
        media_type, contents = server.blobs[name]
        if "layer" in media_type:
            return self.layer(contents, moods)
        if kind == "manifests" and media_type not in self.headers["Accept"]:
            return self.answer(404)
        self.answer(200, contents + b" " * ("lie" in moods), Docker_Content_Digest=name)

    def token(self, query, is_user):
        repository = query["scope"][0].split(":")[1]
        is_allowed = is_user or "private" not in self.server.moods[repository]
        if not is_allowed or query["service"] != ["fickle, inc"]:
            return self.answer(401, b'{"details":"who are you"}')
        self.answer(200, json.dumps({"token": f"for-{repository}"}).encode())

    def layer(self, contents, moods):
        if self.server.faults:
            fault = self.server.faults.pop(0)
            self.close_connection = fault is None
            return fault and self.answer(fault[0], **fault[1])
        if "no-layers" in moods:
            return self.answer(404)
        if "range-refused" in moods and self.headers["Range"]:
            return self.answer(400)
        if "together" in moods:
            self.server.three.wait()
        if "corrupt" in moods:
            contents = contents[:-1] + bytes([contents[-1] ^ 1])
        asked = "rangeless" not in moods and self.headers["Range"]
        start, size = int(asked[len("bytes="):-1]) if asked else 0, len(contents)
        fields = {"Content_Range": f"bytes {start}-{size - 1}/{size}"} if asked else {}
        self.answer(206 if asked else 200, Content_Length=size - start, **fields)
        piece = self.server.PIECE
        end = piece if "stall" in moods else start + piece if "cut" in moods else size
        self.wfile.write(contents[start:end])
        self.close_connection = end < size
        if "stall" in moods:
            self.server.stalled.add(self.connection)
            try:
                self.rfile.read()
            finally:
                self.server.stalled.remove(self.connection)

    def answer(self, status, body=b"", **fields):
        self.send_response(status)
        for name, value in {"Content_Length": len(body), **fields}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)
