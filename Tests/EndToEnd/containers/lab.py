"""A cluster and a registry for tests on real containers, in namespaces without a way out.

    python3 lab.py [test_x[.Class[.test]] ...]    runs these tests, or those of every test_*.py
    python3 lab.py --run COMMAND...               runs a command with kubectl and keelson at hand

It needs root. The program is $KEELSON, or .build/release/keelson. A run fails also if anything is
left after `keelson down --purge`. Back-offs begin at 1 s here. A test looks like this:

    class Greeting(lab.Case):
        def test_reaches_the_log(self):
            self.create(lab.pod("hello", "echo hello", restartPolicy="Never"))
            self.wait("hello", lab.phase("Succeeded"))
            self.assertEqual(self.logs("hello"), "hello\\n")
"""

import contextlib
import fnmatch
import glob
import http.client
import json
import os
import re
import select
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from urllib.parse import urlencode

import isolation
import supplies
from supplies import need

# Processes show the program under its real path, and .build/release is a link.
KEELSON = os.path.realpath(os.environ.get("KEELSON", f"{supplies.BUILD}/release/keelson"))
WHOLE = bool(os.environ.get("KEELSON_WHOLE"))
REGISTRY = "127.0.0.1:5000"
PRIVILEGED = "pod-security.kubernetes.io/enforce=privileged"
# What tests write to a cluster directory. A purge keeps these, and nothing else.
FILES_OF_TESTS = ("logs/hollow.log", "pki/mislaid", "nodes/*/seccomp/*", "nodes/*/manifests/*")
PURGE = ("--purge", "--delete-backups", "--yes")
DEADLINE_SECONDS = int(os.environ.get("LAB_DEADLINE_SECONDS", 60))

# These are set before a test is imported.
KUBECTLS = {}  # Paths by version, oldest first.
IMAGES = None  # The folder of make-test-images, which is not to be changed.
SCRATCH = None  # A folder that is removed at the end.
cluster = None


def slow(seconds):
    """Marks a test or class as slow. The runner selects and orders slow tests by their usual time."""
    def mark(test):
        test.slow_seconds = seconds
        return test
    return mark


def measured(name: str, seconds: float) -> None:
    """Prints a duration for Bench/latencybench.py, which has its bound. Tests run on a busy machine."""
    print(f"\n@measured {name} {seconds:.3f}", flush=True)


def until(holds, what, seconds=DEADLINE_SECONDS):
    """Returns the first true value of `holds()`. `what` is a text, or a function that makes one."""
    start = checked = time.monotonic()
    while not (value := holds()):
        waited, cost = time.monotonic() - start, time.monotonic() - checked
        assert waited < seconds, f"waited {seconds} s for {what() if callable(what) else what}"
        # A check that starts a program would otherwise take CPU time from what it waits for.
        time.sleep(max(min(0.03 + waited / 20, 0.3), min(3 * cost, 0.1 + waited / 3, 1)))
        checked = time.monotonic()
    return value


def run(*command, check=True, **options):
    """Runs a program to its end and keeps its output, as text unless `text=False`."""
    defaults = {"text": True, "timeout": 2 * DEADLINE_SECONDS}
    if "input" not in options:
        defaults["stdin"] = subprocess.DEVNULL
    done = subprocess.run(command, capture_output=True, **defaults | options)
    assert not check or done.returncode == 0, (
        f"{' '.join(command)} ended with {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def container(name="main", script="exec sleep 3600", image="busybox", **fields):
    """Returns a container that runs a shell script, or with None the image's own command."""
    command = {} if script is None else {"command": ["sh", "-c", script]}
    return {"name": name, "image": image, "imagePullPolicy": "IfNotPresent", **command, **fields}


def pod(name, script="exec sleep 3600", image="busybox", main=None, metadata=None, **spec):
    """Returns a pod. `main` adds fields to its container; `containers=` replaces that."""
    first = container("main", script, image) | (main or {})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, **(metadata or {})},
            "spec": {"terminationGracePeriodSeconds": 1, "containers": [first], **spec}}


def status(pod, container="main"):
    """Returns the status of a container of any kind, or {} while it has none."""
    lists = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")
    return next((entry for name in lists for entry in pod.get("status", {}).get(name, [])
                 if entry["name"] == container), {})


def ready(pod):
    return any((condition["type"], condition["status"]) == ("Ready", "True")
               for condition in pod.get("status", {}).get("conditions", []))


def phase(*names):
    return lambda pod: pod.get("status", {}).get("phase") in names


def waiting(*reasons, container="main"):
    return lambda pod: (
        status(pod, container).get("state", {}).get("waiting", {}).get("reason") in reasons)


def with_version(prefix):
    """Returns the program with another version number, in which `prefix` replaces the first characters."""
    version = run(KEELSON, "version", "--short").stdout.split()[1].encode()
    with open(KEELSON, "rb") as file:
        # The lookbehind skips addresses such as 192.0.2.0. It comes last to keep the search fast.
        pattern = b"%b(?<![0-9.]%b)" % (re.escape(version), re.escape(version))
        return re.sub(pattern, prefix + version[len(prefix):], file.read())


class Cluster:
    """One `keelson up` with these flags, from the start of a `with` block to its end."""

    def __init__(self, *flags):
        self.flags = flags
        self.folder = tempfile.mkdtemp(prefix="cluster-", dir=SCRATCH)
        self.environment = os.environ | {
            "KEELSON_DIR": self.folder, "KUBECONFIG": f"{self.folder}/kubeconfig"}
        self.pod_uids = set()
        self.connections = {}
        with open(f"{self.folder}/registries.yaml", "w") as file:
            json.dump({"mirrors": {"docker.io": {"endpoint": [f"http://{REGISTRY}"]}},
                       "disable-default-registry-endpoint": True}, file)

    def __enter__(self):
        try:
            self.up(*self.flags)
        except BaseException as error:
            for path in glob.glob(f"{self.folder}/logs/*.log"):
                if path in str(error):
                    error.add_note(run("head", "-n", "40", path).stdout)
            self.keelson("down", *PURGE, check=False)
            raise
        return self

    def __exit__(self, *_):
        if os.path.exists(f"{self.folder}/cluster.json"):
            self.down(*PURGE)
        left = {os.path.relpath(f"{parent}/{name}", self.folder) for parent, _, names in os.walk(self.folder) for name in names}
        left = sorted(path for path in left if not any(fnmatch.fnmatch(path, pattern) for pattern in FILES_OF_TESTS))
        assert not left, f"left after the purge: {left}"

    def up(self, *flags):
        if not os.path.exists(f"{self.folder}/cluster.json"):
            members = () if "--members" in flags else ("--members", "1")
            flags = (*members, "--agent-flag=restart-backoff=1s", *flags)
        done = self.keelson("up", *flags)
        with open(f"{self.folder}/cluster.json") as file:
            self.port = json.load(file)["apiServers"][0]["port"]
        self.tls = self.tls_of("kubernetes-admin")
        return done

    def down(self, *flags):
        """Stops the cluster, and fails if a control group of any pod that it ever had is left."""
        self.pod_uids |= {os.path.basename(path)
                          for path in glob.glob(f"{self.folder}/nodes/*/pods/*")}
        # A test may have stopped the API server.
        with contextlib.suppress(OSError, http.client.HTTPException, AssertionError):
            events = self.call("GET", "/api/v1/events")["items"]
            self.pod_uids |= {uid for event in events
                              if len(uid := event["involvedObject"].get("uid", "")) == 36}
        while self.connections:
            self.connections.popitem()[1].close()
        with open(f"{SCRATCH}/pod-uids", "a") as file:
            print(*self.pod_uids, file=file)
        done = self.keelson("down", *flags)
        left = isolation.cgroups(self.pod_uids)
        assert not left, f"control groups are left: {left}"
        return done

    def keelson(self, *arguments, **options):
        return run(KEELSON, *arguments, env=self.environment, **options)

    def pid(self, process):
        """Returns the pid that `n1`, `s1` or `apiserver-1` has now, or had last."""
        with open(f"{self.folder}/run/{process}.pid") as file:
            return int(file.read().split()[0])

    def log(self, process):
        with open(f"{self.folder}/logs/{process}.log", errors="replace") as file:
            return file.read()

    def tls_of(self, client):
        context = ssl.create_default_context(cafile=f"{self.folder}/pki/{'ca' if '--pki=simple' in self.flags else 'api-ca'}.crt")
        stem = f"{self.folder}/pki/api/{client}"
        context.load_cert_chain(f"{stem}.crt", f"{stem}.key")
        return context

    def ask(self, method, path, body=None, content_type="application/json"):
        """Returns the API server's status and text. Each thread keeps a connection."""
        connection = self.connections.setdefault(threading.get_ident(), http.client.HTTPSConnection(
            "127.0.0.1", self.port, context=self.tls, timeout=DEADLINE_SECONDS))
        # An idle connection is readable only if the server has closed it.
        if connection.sock and select.select([connection.sock], [], [], 0)[0]:
            connection.close()
        try:
            data = None if body is None else json.dumps(body).encode()
            connection.request(method, path, data, {"Content-Type": content_type})
            answer = connection.getresponse()
            return answer.status, answer.read().decode(errors="replace")
        except BaseException:
            connection.close()
            raise

    def call(self, method, path, body=None, content_type="application/json"):
        """Returns the answer's JSON, and fails on a refusal."""
        code, text = self.ask(method, path, body, content_type)
        assert code < 300, f"{method} {path}: {code} {text}"
        return json.loads(text)


class Case(unittest.TestCase):
    """Tests that share a privileged namespace, whose pods are deleted afterwards. With `flags` they get a
    cluster of their own. That is the second of its host, and so has no network between its nodes,
    unless `own_host` is set. Every method also serves in `setUpClass`, after that of this class."""

    flags = None
    own_host = False
    maxDiff = None
    GROUPS = {"deployments": "apps", "replicasets": "apps", "statefulsets": "apps",
              "daemonsets": "apps", "jobs": "batch", "endpointslices": "discovery.k8s.io",
              "runtimeclasses": "node.k8s.io", "storageclasses": "storage.k8s.io"}
    CLUSTER_WIDE = {"namespaces", "nodes", "persistentvolumes", "runtimeclasses", "storageclasses"}

    @classmethod
    def setUpClass(cls):
        if cls.own_host:
            cls.enterClassContext(another_host())
        cls.cluster = cluster if cls.flags is None else cls.enterClassContext(Cluster(*cls.flags))
        cls.namespace = f"{cls.__module__}-{cls.__name__}".lower().replace("_", "-")
        labels = dict([PRIVILEGED.split("=")])
        cls.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": cls.namespace, "labels": labels}})
        if cls.flags is None:
            cls.addClassCleanup(cls.delete, cls.namespace, "namespaces")
        until(lambda: cls.get("default", "serviceaccounts"), "the namespace's service account")

    @classmethod
    def path(cls, resource, name=""):
        group = f"/apis/{cls.GROUPS[resource]}/v1" if resource in cls.GROUPS else "/api/v1"
        scope = "" if resource in cls.CLUSTER_WIDE else f"/namespaces/{cls.namespace}"
        return f"{group}{scope}/{resource}/{name}".rstrip("/")

    @classmethod
    def create(cls, *objects):
        """Creates the objects in their order, and returns the last as it was stored."""
        for each in objects:
            kind = each["kind"].lower()
            made = cls.cluster.call("POST", cls.path(kind + ("es" if kind[-1] == "s" else "s")), each)
            if kind == "pod":
                cls.cluster.pod_uids.add(made["metadata"]["uid"])
        return made

    @classmethod
    def get(cls, name, resource="pods"):
        """Returns the object, None if there is none, or for an empty name the list."""
        code, text = cls.cluster.ask("GET", cls.path(resource, name))
        assert code in (200, 404), f"{resource}/{name}: {code} {text}"
        return json.loads(text) if code == 200 else None

    @classmethod
    def patch(cls, name, change, resource="pods"):
        """Applies a strategic merge patch. The name may end in a subresource: `web/resize`."""
        return cls.cluster.call(
            "PATCH", cls.path(resource, name), change, "application/strategic-merge-patch+json")

    @classmethod
    def delete(cls, name, resource="pods", **options):
        return cls.cluster.call("DELETE", cls.path(resource, name), options)

    @classmethod
    def wait(cls, name, holds=ready, seconds=DEADLINE_SECONDS):
        """Returns the pod as soon as `holds(pod)`."""
        return until(lambda: (found := cls.get(name)) and holds(found) and found,
                     lambda: cls.describe(name), seconds)

    @classmethod
    def wait_gone(cls, name):
        until(lambda: cls.get(name) is None, lambda: f"the end of {cls.describe(name)}")

    @classmethod
    def wait_log(cls, name, text, **query):
        """Returns the log as soon as it holds the text."""
        def log_with_text():
            code, log = cls.ask_log(name, query)
            return code == 200 and text in log and log
        return until(log_with_text, lambda: f"{text!r} from {cls.describe(name)}")

    @classmethod
    def logs(cls, name, **query):
        code, text = cls.ask_log(name, query)
        assert code == 200, f"the log of {name}: {code} {text}"
        return text

    @classmethod
    def ask_log(cls, name, query):
        return cls.cluster.ask("GET", f"{cls.path('pods', name)}/log?{urlencode(query)}")

    @classmethod
    def events(cls, name):
        query = urlencode({"fieldSelector": f"involvedObject.name={name}"})
        return cls.cluster.call("GET", f"{cls.path('events')}?{query}")["items"]

    @classmethod
    def pod_folder(cls, name):
        found = cls.get(name)
        node, uid = found["spec"]["nodeName"], found["metadata"]["uid"]
        return f"{cls.cluster.folder}/nodes/{node}/pods/{uid}"

    @classmethod
    def kubectl_command(cls, *arguments, version=None):
        return [KUBECTLS[version or max(KUBECTLS)], f"--kubeconfig={cls.cluster.folder}/kubeconfig",
                f"--namespace={cls.namespace}", *arguments]

    @classmethod
    def kubectl(cls, *arguments, version=None, **options):
        return run(*cls.kubectl_command(*arguments, version=version), **options)

    @classmethod
    def describe(cls, name):
        """Returns all that helps to see why a pod is not as expected."""
        found = cls.get(name)
        if found is None:
            return f"pod {name}, which does not exist"
        spec = found["spec"]
        lines = [f"pod {name}", f"status: {json.dumps(found.get('status'))}"]
        lines += [f"event {event['reason']}: {event['message']}" for event in cls.events(name)]
        for each in spec.get("initContainers", []) + spec["containers"]:
            _, log = cls.ask_log(name, {"container": each["name"], "tailLines": 20})
            lines.append(f"log of {each['name']}: {log}")
        if "nodeName" in spec:
            lines += ["the agent's log:", *cls.cluster.log(spec["nodeName"]).splitlines()[-15:]]
        return "\n".join(lines)


@contextlib.contextmanager
def registry(address, http=None, **settings):
    """Serves a copy of the test images with docker-registry, and yields the copy's folder."""
    folder = tempfile.mkdtemp(prefix="registry-", dir=SCRATCH)
    storage = shutil.copytree(f"{IMAGES}/registry", f"{folder}/storage")
    with open(f"{folder}/config.yml", "w") as file:
        json.dump({"version": "0.1", "log": {"level": "warn"},
                   "storage": {"filesystem": {"rootdirectory": storage}},
                   "http": {"addr": address, **(http or {})}, **settings}, file)
    with open(f"{folder}/log", "w") as log:
        server = subprocess.Popen(["docker-registry", "serve", file.name], stdout=log, stderr=log)
    try:
        until(lambda: is_listening(address), lambda: f"the registry: {run('cat', log.name).stdout}")
        yield storage
    finally:
        server.kill()
        server.wait()


@contextlib.contextmanager
def another_host():
    """Moves this thread, and all that it starts, to an empty network with a registry. It fails if
    anything is left in that network at the end."""
    with isolation.another_network(), registry(REGISTRY), nothing_left(isolation.network_inventory):
        yield


@contextlib.contextmanager
def nothing_left(inventory):
    before = inventory()
    yield
    left = inventory() - before
    assert not left, "\n  ".join(["left after keelson down --purge:", *sorted(left)])


def is_listening(address):
    host, port = address.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


def run_tests(names, folder):
    loader = unittest.defaultTestLoader
    tests = loader.loadTestsFromNames(names) if names else loader.discover(folder)
    result = unittest.TextTestRunner(verbosity=2).run(tests)
    return 0 if result.wasSuccessful() and result.testsRun > 0 else 1


def inside(arguments, folder, make_cluster):
    global cluster
    folders = [os.path.dirname(path) for path in (KUBECTLS[max(KUBECTLS)], KEELSON)]
    os.environ.update(HOME=SCRATCH, PATH=":".join([*folders, os.environ["PATH"]]))
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    with nothing_left(isolation.inventory), registry(REGISTRY), make_cluster() as cluster:
        if arguments[:1] == ["--run"]:
            return subprocess.run(arguments[1:], env=cluster.environment).returncode
        return run_tests(arguments, folder)


def main(arguments, folder=supplies.HERE, make_cluster=Cluster):
    """Runs the tests of `folder`, which share the cluster of a `with make_cluster()`."""
    global IMAGES, SCRATCH
    if arguments[:1] in (["-h"], ["--help"]):
        print(__doc__)
        return 0
    assert os.path.exists(KEELSON), f"{KEELSON} is missing: swift build, or set KEELSON"
    for program, package in {"runc": "runc", "ip": "iproute2", "nft": "nftables",
                             "docker-registry": "docker-registry"}.items():
        need(program, package)
    KUBECTLS.update({version: supplies.kubectl(version) for version in supplies.KUBECTL_WHEELS})
    IMAGES = supplies.images()
    # Tests cannot download anything.
    supplies.containerd()
    supplies.rsyslog()
    supplies.bird()
    with tempfile.TemporaryDirectory(prefix="keelson-lab-") as SCRATCH:
        # A pod in a user namespace of its own has to reach its root file system.
        os.chmod(SCRATCH, 0o755)
        with open(f"{SCRATCH}/pod-uids", "w+") as uids:
            code = isolation.run(lambda: inside(arguments, folder, make_cluster))
            # Control groups are all of a failed run that outlives its namespaces.
            for group in isolation.cgroups(uids.read().split()):
                os.rmdir(group)
    return code


if __name__ == "__main__":
    # Tests import this file by its name, and must find the same globals.
    import lab
    sys.exit(lab.main(sys.argv[1:]))
