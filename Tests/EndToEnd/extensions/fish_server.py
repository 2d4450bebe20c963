"""An extension API server for the resource `fish` of `sea.example/v1`.

It works as those of Kubernetes' library do. The ConfigMap extension-apiserver-authentication tells
it whose request headers count, and it leaves tokens and permissions to the cluster's reviews.
"""

import json
import queue
from urllib.parse import parse_qs, unquote, urlsplit

from peers import Handler, Server

GROUP = "sea.example"
ROOT = f"/apis/{GROUP}/v1"
TRUST = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
RESOURCES = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{GROUP}/v1",
             "resources": [{"name": "fish", "singularName": "fish", "namespaced": True,
                            "kind": "Fish", "shortNames": ["fi"],
                            "verbs": ["create", "delete", "get", "list", "watch"]}]}
KIND = {"group": GROUP, "version": "v1", "kind": "Fish"}
OPENAPI = {
    "openapi": "3.0.0", "info": {"title": "sea", "version": "v1"},
    "paths": {f"{ROOT}/namespaces/{{namespace}}/fish/{{name}}": {
        "get": {"x-kubernetes-group-version-kind": KIND, "responses": {}}}},
    "components": {"schemas": {"Fish": {
        "type": "object", "description": "A fish swims.", "properties": {"spec": {"type": "object"}},
        "x-kubernetes-group-version-kind": [KIND]}}}}


class FishServer(Server):
    def __init__(self, api, credentials, port=0):
        """`api` is a client with the token of the server's own service account."""
        self.api = api
        self.trust = api.must("GET", TRUST)["data"]
        self.fish = {}
        self.watches = []
        super().__init__(FishHandler, credentials, self.trust["requestheader-client-ca-file"], port)

    def setting(self, name):
        return json.loads(self.trust[f"requestheader-{name}"])


class FishHandler(Handler):
    def user(self):
        """Returns who asks, or None for a client that has not shown that."""
        setting = self.server.setting
        subject = dict(part[0] for part in (self.connection.getpeercert() or {}).get("subject", ()))
        if subject.get("commonName") in setting("allowed-names"):
            prefix = setting("extra-headers-prefix")[0].lower()
            return {"username": self.headers[setting("username-headers")[0]],
                    "groups": self.headers.get_all(setting("group-headers")[0]),
                    "extra": {unquote(name[len(prefix):]): self.headers.get_all(name)
                              for name in self.headers if name.lower().startswith(prefix)}}
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        if not token:
            return None
        status = self.server.api.must(
            "POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": token}})["status"]
        return status["user"] if status.get("authenticated") else None

    def may(self, user, verb, namespace):
        review = {"spec": {"user": user["username"], "groups": user["groups"], "resourceAttributes": {
            "group": GROUP, "resource": "fish", "verb": verb, "namespace": namespace}}}
        return self.server.api.must(
            "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]

    def refuse(self, code, reason):
        self.answer(code, {"kind": "Status", "apiVersion": "v1", "status": "Failure",
                           "reason": reason, "message": reason, "code": code})

    def serve(self):
        url = urlsplit(self.path)
        user = self.user()
        if user is None:
            return self.refuse(401, "Unauthorized")
        documents = {
            ROOT: RESOURCES, f"/openapi/v3{ROOT}": OPENAPI,
            "/openapi/v3": {"paths": {ROOT[1:]: {"serverRelativeURL": f"/openapi/v3{ROOT}?hash=1"}}}}
        if url.path in documents:
            return self.answer(200, documents[url.path])
        _, namespace, _, *rest = url.path.removeprefix(f"{ROOT}/").split("/")
        verb = {"POST": "create", "DELETE": "delete"}.get(self.command) or (
            "get" if rest else "watch" if "watch" in parse_qs(url.query) else "list")
        if not self.may(user, verb, namespace):
            return self.refuse(403, "Forbidden")
        if rest == ["whoami"]:
            return self.answer(200, {"user": user, "headers": list(map(str.lower, self.headers))})
        if self.headers["Upgrade"]:
            return self.echo()
        getattr(self, verb)(*rest)

    do_GET = do_POST = do_DELETE = serve

    def create(self):
        fish = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.fish[fish["metadata"]["name"]] = fish
        for watch in self.server.watches:
            watch.put({"type": "ADDED", "object": fish})
        self.answer(201, fish)

    def get(self, name):
        if name not in self.server.fish:
            return self.refuse(404, "NotFound")
        self.answer(200, self.server.fish[name])

    def delete(self, name):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.answer(200, self.server.fish.pop(name))

    def list(self):
        self.answer(200, {"kind": "FishList", "apiVersion": f"{GROUP}/v1", "metadata": {},
                          "items": list(self.server.fish.values())})

    def watch(self):
        events = queue.Queue()
        self.server.watches.append(events)
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        while True:
            self.wfile.write(json.dumps(events.get()).encode() + b"\n")

    def echo(self):
        """Switches to a protocol that gives each line back in upper case."""
        self.wfile.write(
            b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
        for line in self.rfile:
            self.wfile.write(line.upper())
