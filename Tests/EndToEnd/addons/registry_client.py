"""A client of the OCI distribution API that can stop between any two steps of a push."""

import contextlib
import hashlib
import http.client
import json
import os
import ssl
from pathlib import Path

NAME = "registry.keelson-registry.svc"
ADDRESS = "10.96.0.11"
PULL_PORT, CONTROL_PORT = 5001, 5002
MANIFEST = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar"
CONFIGURATION = "application/vnd.oci.image.config.v1+json"


class Refused(Exception):
    pass


def digest_of(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def descriptor(content, media_type):
    return {"mediaType": media_type, "digest": digest_of(content), "size": len(content)}


class Repository:
    """One repository, reached with the password or with a certificate of the cluster."""

    def __init__(self, cluster, name, port=443, certificate=None):
        folder = Path(cluster.folder, "addons/registry")
        self.path, self.port = f"/v2/{name}", port
        self.timeout = 30
        self.headers = {"Accept": f"{MANIFEST}, {INDEX}"}
        if certificate:
            self.tls = cluster.tls_of(certificate)
        else:
            self.tls = ssl.create_default_context(cafile=folder / "ca.crt")
            logins = json.loads((folder / "auth.json").read_text())["auths"]
            self.headers["Authorization"] = "Basic " + logins[ADDRESS]["auth"]

    def connect(self):
        connection = http.client.HTTPSConnection(ADDRESS, self.port, context=self.tls,
                                                 timeout=self.timeout)
        return contextlib.closing(connection)

    def ask(self, method, target, body=None, media_type="application/octet-stream"):
        with self.connect() as connection:
            connection.request(method, target, body, self.headers | {"Content-Type": media_type})
            answer = connection.getresponse()
            answer.body = answer.read()
            return answer

    def call(self, method, target, *content):
        answer = self.ask(method, target, *content)
        if answer.status >= 300:
            raise Refused(f"{method} {target}: {answer.status} {answer.body}")
        return answer

    def has_blob(self, content):
        return self.ask("HEAD", f"{self.path}/blobs/{digest_of(content)}").status == 200

    def push_blob(self, content, media_type=LAYER):
        """Uploads the blob unless the registry says that it has it, as all real clients do."""
        if not self.has_blob(content):
            place = self.call("POST", f"{self.path}/blobs/uploads/").headers["Location"]
            target = place.removeprefix(f"https://{ADDRESS}")
            self.call("PUT", f"{target}&digest={digest_of(content)}", content)
        return descriptor(content, media_type)

    def push_blobs(self, *layers):
        """Pushes the layers and a new configuration, and returns the manifest that names them."""
        configuration = json.dumps({"author": os.urandom(8).hex()}).encode()
        return {"schemaVersion": 2, "mediaType": MANIFEST,
                "layers": [self.push_blob(layer) for layer in layers],
                "config": self.push_blob(configuration, CONFIGURATION)}

    def push_manifest(self, manifest, tag=None):
        text, media_type = json.dumps(manifest).encode(), manifest["mediaType"]
        self.call("PUT", f"{self.path}/manifests/{tag or digest_of(text)}", text, media_type)
        return descriptor(text, media_type)

    def push(self, *layers, tag=None):
        return self.push_manifest(self.push_blobs(*layers), tag)

    def delete(self, image):
        self.call("DELETE", f"{self.path}/manifests/{image['digest']}")

    def resolve(self, tag):
        return digest_of(self.call("GET", f"{self.path}/manifests/{tag}").body)

    def verify(self, part):
        """Reads an index, an image or a blob with all that it names, and checks each digest."""
        kind = "manifests" if part["mediaType"] in (MANIFEST, INDEX) else "blobs"
        content = self.call("GET", f"{self.path}/{kind}/{part['digest']}").body
        assert digest_of(content) == part["digest"], f"{part} is damaged"
        if kind == "manifests":
            document = json.loads(content)
            for inner in document.get("manifests") or [document["config"], *document["layers"]]:
                self.verify(inner)
