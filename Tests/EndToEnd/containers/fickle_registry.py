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
import tarfile
import threading
from urllib.parse import parse_qs, urlsplit

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
OCI = "application/vnd.oci.image."
USER, PASSWORD = "ada", "open:sesame"
BASIC = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()

Request = collections.namedtuple("Request", "repository kind name headers query")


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
    """

    PIECE = 20_000
    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Answer)
        self.url = f"http://127.0.0.1:{self.server_port}"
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

    def log_message(self, *_):
        pass

    def handle(self):
        try:
            super().handle()
        except ConnectionError:
            pass  # Tests kill clients.

    def do_GET(self):
        url, server = urlsplit(self.path), self.server
        query = parse_qs(url.query)
        if url.path == "/token":
            return self.token(query)
        _, root, repository, kind, name = url.path.split("/")
        server.requests.append(Request(repository, kind, name, self.headers, query))
        moods = server.moods[repository]
        if root == "v2" and moods & {"token", "private"}:
            if self.headers["Authorization"] != f"Bearer for-{repository}":
                return self.answer(401, WWW_Authenticate=(
                    f'Bearer realm="{server.url}/token",service="fickle, inc",'
                    f'scope="repository:{repository}:pull"'))
        if root == "v2" and kind == "blobs" and "redirect" in moods:
            return self.answer(
                307, Location=f"http://localhost:{server.server_port}/cdn/{repository}/blobs/{name}")
        name = name if name in server.blobs else server.tags.get(repository)
        if name is None or "missing" in moods:
            return self.answer(404, b'{"errors":[{"message":"manifest unknown"}]}')
        media_type, contents = server.blobs[name]
        if "layer" in media_type:
            return self.layer(contents, moods)
        if kind == "manifests" and media_type not in self.headers["Accept"]:
            return self.answer(404)
        self.answer(200, contents + b" " * ("lie" in moods), Docker_Content_Digest=name)

    def token(self, query):
        repository = query["scope"][0].split(":")[1]
        is_allowed = self.headers["Authorization"] == BASIC or (
            "private" not in self.server.moods[repository])
        if not is_allowed or query["service"] != ["fickle, inc"]:
            return self.answer(401, b'{"details":"who are you"}')
        self.answer(200, json.dumps({"token": f"for-{repository}"}).encode())

    def layer(self, contents, moods):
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
        self.wfile.write(body)
