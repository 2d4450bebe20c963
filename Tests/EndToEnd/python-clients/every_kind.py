"""Client libraries list and watch every kind that is served, and read a log: every_kind.py FOLDER
LIBRARY...

FOLDER is of a cluster of `keelson up` with a node. A LIBRARY is one of `kubernetes`,
`kubernetes_asyncio`, `lightkube`, `pykube` and `kr8s`; behind a colon may stand a folder with another
version of it. Each is asked in a process of its own, as its users would ask it: with its own defaults,
its own types and its own way to write a query. Ends with 0 only if each found what there is.
"""

import asyncio
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, until

FIXTURES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../Fixtures")
SPACE = "v"
LOG = {"namespace": "default", "name": "speaks", "text": "every kind speaks"}
# Of Kubernetes 1.33's kinds so many have been in the clients since 2022; a library that is asked for
# fewer was not asked rightly (three are left out below).
KINDS_MIN = 42
# Kubernetes, too, answers with null where an event was written by way of core/v1 and so has no
# `eventTime`, and where the required list of a slice or of a node's drivers is empty. Libraries with types
# refuse that.
REFUSED_FROM_KUBERNETES = {
    "events.k8s.io/v1 Event", "discovery.k8s.io/v1 EndpointSlice", "storage.k8s.io/v1 CSINode"}


class Kind:
    """One that is served, and the name of an object of it that is there."""

    def __init__(self, version, resource, name):
        self.version, self.name = version, name
        self.kind, self.plural = resource["kind"], resource["name"]
        self.is_namespaced = resource["namespaced"]
        group, _, number = version.rpartition("/")
        # As generated clients name it: RbacAuthorizationV1.
        words = re.split("[.]", group.removesuffix(".k8s.io") or "core") + [number]
        self.module = "".join(word[0].upper() + word[1:] for word in words)

    def __str__(self):
        return f"{self.version} {self.kind}"


# MARK: - What there is


def make_objects(cluster):
    """One of each kind, as far as Kubernetes' own defaults were recorded of it."""
    cluster.write("/api/v1/namespaces", {"metadata": {"name": SPACE}})
    until(lambda: cluster.ask(f"/api/v1/namespaces/{SPACE}/serviceaccounts/default")[0] == 200,
          "no service account")
    with open(f"{FIXTURES}/registry/defaults-inputs.json") as file:
        rows = json.load(file)["rows"]
    made = set()
    for row in rows:
        body = row["send"].get("body") or {}
        if "name" not in body.get("metadata", {}) or row.get("before") or body["kind"] in made:
            continue
        made.add(body["kind"])
        # Nobody answers these webhooks, so they would refuse the pod that is written later.
        for webhook in body.get("webhooks", []):
            webhook["objectSelector"] = {"matchLabels": {"selected": "never"}}
        cluster.write(row["send"]["path"], body)
    cluster.write(f"/apis/storage.k8s.io/v1/namespaces/{SPACE}/csistoragecapacities", {
        "metadata": {"name": "x"}, "storageClassName": "x"})
    with open(f"{FIXTURES}/registry/columns-inputs.json") as file:
        rows = json.load(file)["rows"]
    for row in rows:
        version, plural = row["table"].split()
        if re.search("^resource.k8s|mutatingadmission|volumeattributes", row["table"]):
            scope = f"/namespaces/{SPACE}" if plural.startswith("resourceclaim") else ""
            cluster.write(f"/apis/{version}{scope}/{plural}", {"metadata": {"name": "x"}, **row["object"]})
    cluster.write(f"/api/v1/namespaces/{LOG['namespace']}/pods", {
        "metadata": {"name": LOG["name"]}, "spec": {"containers": [{
            "name": "main", "image": "none", "command": ["sh", "-c"],
            "args": [f"echo {LOG['text']}; sleep 100000"]}]}})
    path = f"/api/v1/namespaces/{LOG['namespace']}/pods/{LOG['name']}/log"
    until(lambda: LOG["text"].encode() in cluster.ask(path)[1], "the pod has not written")


def kinds(cluster):
    """Every one that is built in, and can be listed and watched."""
    versions = ["v1"]
    for group in cluster.get("/apis")["groups"]:
        if group["name"].endswith(".example"):
            continue
        versions += [version["groupVersion"] for version in group["versions"]]
    found = []
    for version in versions:
        root = f"/apis/{version}" if "/" in version else f"/api/{version}"
        for resource in cluster.get(root)["resources"]:
            if not {"list", "watch"} <= set(resource["verbs"]):
                continue
            names = [item["metadata"]["name"]
                     for item in cluster.get(f"{root}/{resource['name']}")["items"]]
            assert names, f"there is no object of {version} {resource['kind']}"
            found.append(Kind(version, resource, "x" if "x" in names else names[0]))
    return found


# MARK: - Libraries: what each does by itself


def item_type(method):
    """Generated clients derive the item's type from the list's name, which fails for this one kind."""
    return "ResourceV1ResourceClaim" if method.__name__ == "list_resource_claim_for_all_namespaces" else None


class Generated:
    """`kubernetes`: methods and types made from OpenAPI."""

    def __init__(self, folder):
        from kubernetes import client, config, watch
        config.load_kube_config(f"{folder}/kubeconfig")
        self.client, self.watch = client, watch
        self.core = client.CoreV1Api()

    def method(self, kind):
        """None for a kind that this version of the library does not know."""
        api = getattr(self.client, f"{kind.module}Api", None)
        wanted = "list" + kind.kind.lower() + ("forallnamespaces" if kind.is_namespaced else "")
        names = [name for name in dir(api or object) if name.replace("_", "") == wanted]
        return getattr(api(), names[0]) if names else None

    def names(self, method):
        return [item.metadata.name for item in method().items]

    def events(self, method):
        for event in self.watch.Watch(item_type(method)).stream(method):
            yield event["type"], event["object"].metadata.name

    def log(self):
        return self.core.read_namespaced_pod_log(LOG["name"], LOG["namespace"])

    def followed(self):
        return next(self.watch.Watch().stream(
            self.core.read_namespaced_pod_log, name=LOG["name"], namespace=LOG["namespace"]))


class Streaming(Generated):
    """`kubernetes` also runs commands and forwards ports, over plain WebSocket channels."""

    def executes(self):
        from kubernetes.stream import stream
        session = stream(
            self.core.connect_get_namespaced_pod_exec, LOG["name"], LOG["namespace"],
            command=["sh", "-c", "read word; echo $word; echo oh >&2; exit 3"],
            stdin=True, stdout=True, stderr=True, _preload_content=False)
        session.write_stdin("hello\n")
        session.run_forever()
        outcome = (session.read_stdout(), session.read_stderr(), session.returncode)
        assert outcome == ("hello\n", "oh\n", 3), outcome

    def forwards(self):
        from kubernetes.stream import portforward
        # The pod is a process in the host's network.
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]
            near = portforward(self.core.connect_get_namespaced_pod_portforward,
                               LOG["name"], LOG["namespace"], ports=str(port)).socket(port)
            near.sendall(b"hello")
            with server.accept()[0] as far:
                far.sendall(far.recv(5).upper())
            assert near.recv(5) == b"HELLO"


class Asynchronous(Generated):
    """`kubernetes_asyncio`: the same, awaited."""

    def __init__(self, folder):
        from kubernetes_asyncio import client, config, watch
        self.loop = asyncio.new_event_loop()
        self.client, self.watch = client, watch
        self.wait(config.load_kube_config(f"{folder}/kubeconfig"))
        self.core = self.wait(self.made(client.CoreV1Api))

    def wait(self, awaited):
        return self.loop.run_until_complete(asyncio.wait_for(awaited, 20))

    async def made(self, api):
        return api()

    def method(self, kind):
        asyncio.set_event_loop(self.loop)
        return self.wait(self.made(lambda: super(Asynchronous, self).method(kind)))

    def names(self, method):
        return [item.metadata.name for item in self.wait(method()).items]

    def events(self, method):
        stream = self.wait(self.opened(method))
        while True:
            event = self.wait(anext(stream))
            yield event["type"], event["object"].metadata.name

    def log(self):
        return self.wait(super().log())

    def followed(self):
        return self.wait(anext(self.wait(self.opened(
            self.core.read_namespaced_pod_log, name=LOG["name"], namespace=LOG["namespace"]))))

    async def opened(self, method, **arguments):
        return self.watch.Watch(item_type(method)).stream(method, **arguments)


class Lightkube:
    def __init__(self, folder):
        import lightkube
        self.client = lightkube.Client(
            config=lightkube.KubeConfig.from_file(f"{folder}/kubeconfig"))

    def method(self, kind):
        name = re.sub("(?<=[a-z])(?=[A-Z])|(?=V[0-9])", "_", kind.module).lower()
        try:
            module = __import__(f"lightkube.resources.{name}", fromlist=[kind.kind])
        except ImportError:
            return None
        resource = getattr(module, kind.kind, None)
        return resource and (resource, {"namespace": "*"} if kind.is_namespaced else {})

    def names(self, method):
        return [item.metadata.name for item in self.client.list(method[0], **method[1])]

    def events(self, method):
        for event, item in self.client.watch(method[0], **method[1]):
            yield event, item.metadata.name

    def log(self):
        return "".join(self.client.log(LOG["name"], namespace=LOG["namespace"]))

    def followed(self):
        return next(self.client.log(LOG["name"], namespace=LOG["namespace"], follow=True))


class Pykube:
    def __init__(self, folder):
        import pykube
        self.pykube = pykube
        self.api = pykube.HTTPClient(pykube.KubeConfig.from_file(f"{folder}/kubeconfig"))

    def method(self, kind):
        made = self.pykube.object_factory(self.api, kind.version, kind.kind)
        space = {"namespace": self.pykube.all} if kind.is_namespaced else {}
        return made.objects(self.api, **space)

    def names(self, method):
        return [item.name for item in method]

    def events(self, method):
        for event in method.watch():
            yield event.type, event.object.name

    def log(self):
        pods = self.pykube.Pod.objects(self.api, namespace=LOG["namespace"])
        return pods.get_by_name(LOG["name"]).logs()

    def followed(self):
        # It has no way to follow.
        return self.log()


class Kr8s:
    def __init__(self, folder):
        import kr8s
        self.kr8s = kr8s
        self.api = kr8s.api(kubeconfig=f"{folder}/kubeconfig")

    def method(self, kind):
        group = kind.version.rpartition("/")[0]
        return f"{kind.plural}.{group}" if group else kind.plural

    def names(self, method):
        return [item.name for item in self.api.get(method, namespace=self.kr8s.ALL)]

    def events(self, method):
        for event, item in self.api.watch(method, namespace=self.kr8s.ALL):
            yield event, item.name

    def pod(self):
        return next(iter(self.api.get("pods", LOG["name"], namespace=LOG["namespace"])))

    def log(self):
        return "\n".join(self.pod().logs())

    def followed(self):
        return next(self.pod().logs(follow=True))


LIBRARIES = {"kubernetes": Streaming, "kubernetes_asyncio": Asynchronous, "lightkube": Lightkube,
             "pykube": Pykube, "kr8s": Kr8s}


# MARK: - Asking


class Patience:
    """Ends what takes longer than it may, whatever the library waits in."""

    def __enter__(self):
        signal.signal(signal.SIGALRM, self.end)
        signal.alarm(15)

    def __exit__(self, *_):
        signal.alarm(0)

    def end(self, *_):
        raise TimeoutError("nothing came")


def ask(folder, name):
    """In the process of one library: what it could not do, one a line."""
    library = LIBRARIES[name](folder)
    troubles = []
    known = 0

    def attempt(what, check):
        try:
            with Patience():
                check()
        except Exception as error:
            troubles.append(f"{what}: {type(error).__name__}: {str(error)[:300]}")

    def lists():
        names = library.names(method)
        assert kind.name in names, f"{kind.name} is not among {names}"

    def watches():
        for event, found in library.events(method):
            assert event == "ADDED", event
            if found == kind.name:
                return
        raise AssertionError(f"the watch ended without {kind.name}")

    def logs():
        assert LOG["text"] in library.log(), library.log()
        assert LOG["text"] in library.followed()

    for kind in kinds(Cluster(folder)):
        method = library.method(kind)
        if method is None or str(kind) in REFUSED_FROM_KUBERNETES:
            continue
        known += 1
        attempt(f"list {kind}", lists)
        attempt(f"watch {kind}", watches)
    attempt("log", logs)
    if isinstance(library, Streaming):
        attempt("exec", library.executes)
        attempt("port-forward", library.forwards)
    if known < KINDS_MIN:
        troubles.append(f"only {known} kinds are known")
    print("\n".join(troubles) or f"ok {known} kinds and a log", flush=True)
    # Not by the interpreter's end: it would wait for threads that still watch.
    os._exit(1 if troubles else 0)


def run(folder, library):
    """The outcome of another process for this library, with the time that it took."""
    name, _, path = library.partition(":")
    environment = {**os.environ, "PYTHONPATH": path} if path else os.environ
    begun = time.monotonic()
    process = subprocess.run(
        [sys.executable, __file__, folder, "--ask", name], env=environment, timeout=110,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    label = f"{name} {os.path.basename(path)}".strip()
    seconds = round(time.monotonic() - begun)
    for line in process.stdout.splitlines():
        print(f"ok {label}: {line[3:]} in {seconds} s" if line.startswith("ok ")
              else f"{label}: {line}", flush=True)
    return process.returncode == 0


if __name__ == "__main__":
    if sys.argv[2] == "--ask":
        ask(sys.argv[1], sys.argv[3])
    make_objects(Cluster(sys.argv[1]))
    with ThreadPoolExecutor(3) as pool:
        outcomes = list(pool.map(lambda library: run(sys.argv[1], library), sys.argv[2:]))
    sys.exit(0 if all(outcomes) else 1)
