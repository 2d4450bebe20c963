"""Sends deep, long, expanding and unusual input to a real API server under a memory limit.

    Tests/EndToEnd/run api-input/

KEELSON_SEED selects other inputs, and KEELSON_WHOLE=1 runs all of them. Needs root, etcdctl,
kubectl (KUBECTL) and PyYAML. The cluster runs in its own namespaces.
"""

import http.client
import json
import os
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

import yaml

FIXTURES = Path(__file__).resolve().parents[3] / "Fixtures"
sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("python-clients", "containers")]
import isolation
from cluster import Cluster, until

KEELSON = os.path.abspath(os.environ.get("KEELSON", ".build/release/keelson"))
SEED = int(os.environ.get("KEELSON_SEED", "1"))
WHOLE = os.environ.get("KEELSON_WHOLE") == "1"
MEMORY_MAX = 768 << 20

JSON, YAML = "application/json", "application/yaml"
PROTOBUF = "application/vnd.kubernetes.protobuf"
JSON_PATCH, MERGE = "application/json-patch+json", "application/merge-patch+json"
STRATEGIC, APPLY = "application/strategic-merge-patch+json", "application/apply-patch+yaml"
TABLE = ";as=Table;v=v1;g=meta.k8s.io"
MAPS, PODS = "/api/v1/namespaces/v/configmaps", "/api/v1/namespaces/v/pods"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
OPEN = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


class Request(NamedTuple):
    method: str
    path: str
    body: Any = None
    content_type: str = JSON
    accept: str = JSON


def nest(depth: int, key: str = "f:a") -> dict:
    """Returns `depth` objects inside each other."""
    value: dict = {}
    for _ in range(depth - 1):
        value = {key: value}
    return value


def managed(fields: dict) -> list:
    """Returns managedFields with one entry. Its fields start at depth 5 of the object."""
    return [{"manager": "m", "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1",
             "fieldsV1": fields}]


def pod(name: str, **container: Any) -> dict:
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {"containers": [{"name": "c", "image": "a", **container}]}}


class Case(unittest.TestCase):
    """Gives each class a cluster, and fails a test during which a process dies."""

    nodes = 0

    @classmethod
    def setUpClass(cls) -> None:
        scratch = tempfile.TemporaryDirectory()
        cls.addClassCleanup(scratch.cleanup)
        cls.directory = f"{scratch.name}/cluster"
        cls.addClassCleanup(cls.keelson, "down")
        done = cls.keelson("up", "--members", "1", "--nodes", str(cls.nodes), "--runtime", "process")
        assert done.returncode == 0, done
        cls.cluster = Cluster(cls.directory)
        cls.cluster.write("/api/v1/namespaces", {"metadata": {"name": "v"}})
        until(lambda: cls.cluster.ask("/api/v1/namespaces/v/serviceaccounts/default")[0] == 200,
              "the namespace has no service account")

    @classmethod
    def keelson(cls, *arguments: str) -> subprocess.CompletedProcess:
        return subprocess.run([KEELSON, *arguments], capture_output=True, text=True, timeout=120,
                              env={**os.environ, "KEELSON_DIR": cls.directory}, check=False)

    def limit_memory(self, pid: int) -> None:
        isolation.set_limit(pid, "data", MEMORY_MAX)

    def setUp(self) -> None:
        self.cluster.await_ready(0)
        self.limit_memory(self.cluster.pid(0))
        self.pids = [int(path.read_text().split()[0])
                     for path in Path(self.directory, "run").glob("*.pid")]
        self.connection = self.connect()
        self.addCleanup(self.connection.close)

    def tearDown(self) -> None:
        self.assertEqual([pid for pid in self.pids if not os.path.exists(f"/proc/{pid}")], [],
                         self.log("supervise")[-1000:] + self.log()[-1000:])

    def log(self, process: str = "apiserver-1") -> str:
        return Path(self.directory, "logs", f"{process}.log").read_text(errors="replace")

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(
            *self.cluster.servers[0], context=self.cluster.context, timeout=120)

    def send(self, *arguments: Any, **options: Any) -> tuple[int, bytes]:
        """Sends a `Request`. A body that is not bytes is encoded as JSON."""
        method, path, body, content_type, accept = Request(*arguments, **options)
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body, separators=(",", ":")).encode()
        try:
            self.connection.request(
                method, path, body, {"Content-Type": content_type, "Accept": accept})
            response = self.connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            raise AssertionError(f"{error!r}: {method} {path[:200]} {body!r:.600}") from None

    def expect(self, code: int, *arguments: Any, **options: Any) -> bytes:
        status, body = self.send(*arguments, **options)
        self.assertEqual(status, code, f"{arguments!r:.300}: {body[:600]!r}")
        return body

    def watch(self, path: str, accept: str = JSON) -> http.client.HTTPResponse:
        connection = self.connect()
        connection.request("GET", f"{path}&watch=true", headers={"Accept": accept,
                                                                 "Connection": "close"})
        return connection.getresponse()

    def define(self, plural: str, spec: dict, **version: Any) -> tuple[str, dict]:
        """Creates a custom resource. Returns its path and a minimal object."""
        schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
        self.expect(201, "POST", DEFINITIONS, {
            "metadata": {"name": f"{plural}.a.example"},
            "spec": {"group": "a.example", "scope": "Namespaced",
                     "names": {"plural": plural, "kind": f"{plural.title()}Item"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": schema, **version}]}})
        path = f"/apis/a.example/v1/namespaces/v/{plural}"
        until(lambda: self.send("GET", path)[0] == 200, f"{plural} are not served")
        return path, {"apiVersion": "a.example/v1", "kind": f"{plural.title()}Item",
                      "metadata": {"name": "x"}}

    def check_readable(self, collection: str, name: str) -> None:
        """Gets, lists and watches an object in every representation."""
        one = f"{collection}/{quote(name, safe='')}?includeObject=Object"
        escaped = "".join("\\" + c if c in "\\,=" else c for c in name)
        many = f"{collection}?includeObject=Object&fieldSelector=metadata.name%3D{quote(escaped)}"
        plain = json.loads(self.expect(200, "GET", one))
        uid = plain["metadata"]["uid"].encode()
        parsed = yaml.load(self.expect(200, "GET", one, accept=YAML), yaml.CSafeLoader)
        if parsed["metadata"]["resourceVersion"] == plain["metadata"]["resourceVersion"]:
            self.assertTrue(parsed == plain, f"YAML differs from JSON: {plain!r:.2000}")
        partial = ";as=PartialObjectMetadata%s;v=v1;g=meta.k8s.io"
        binary = [] if "a.example/" in collection else [PROTOBUF]
        for path, suffix in (one, ""), (many, "List"):
            for accept in [JSON, YAML, JSON + TABLE, YAML + TABLE, PROTOBUF + partial % suffix,
                           *binary]:
                body = self.expect(200, "GET", f"{path}&pretty=true", accept=accept)
                self.assertTrue(uid in body, f"{path} as {accept} lacks the object")
                if accept.startswith(PROTOBUF):
                    self.assertEqual(body[:4], b"k8s\0", body[:2000])
                elif accept.startswith(JSON):
                    json.loads(body)
        for accept in [JSON + TABLE, *binary]:
            with self.watch(many, accept) as events:
                self.assertIn(b"ADDED", events.read(16), f"{many} as {accept}")

    def check_deletable(self, collection: str, name: str) -> None:
        path = f"{collection}/{quote(name, safe='')}"
        self.expect(200, "DELETE", f"{path}?propagationPolicy=Background&gracePeriodSeconds=0")
        self.send("PATCH", path, {"metadata": {"finalizers": None}}, MERGE)
        if collection == "/api/v1/namespaces":
            self.send("PUT", f"{path}/finalize", {"metadata": {"name": name}, "spec": {}})
        until(lambda: self.send("GET", path)[0] == 404, f"{path} was not deleted")

    def cpu_seconds(self, request: Request, code: int | None = None) -> float:
        """Returns the CPU time that the API server's main thread spends on a request."""
        statistics = Path(f"/proc/{self.cluster.pid(0)}/schedstat")
        before = int(statistics.read_text().split()[0])
        if code:
            self.expect(code, *request)
        else:
            self.send(*request)
        # The kernel updates the counter when the thread stops running.
        self.send("GET", "/livez")
        return (int(statistics.read_text().split()[0]) - before) / 1e9

    def check_linear(self, make: Callable[[int], Request], size: int,
                     code: int | None = None) -> None:
        """Fails if ten times the input costs more than 15 times the CPU time.

        Other load only ever adds time, so the check repeats and uses the fastest large request.
        """
        self.send(*make(1))
        large = float("inf")
        for _ in range(5):
            small = self.cpu_seconds(make(size), code)
            large = min(large, self.cpu_seconds(make(10 * size), code))
            if large <= 15 * small or large > 5:
                break
        self.assertLessEqual(large, 15 * small, f"{large / small:.0f} times the CPU time")


def run_tests() -> int:
    program = unittest.main(module=None, verbosity=2, warnings="ignore", exit=False)
    return int(not program.result.wasSuccessful())


if __name__ == "__main__":
    import isolation
    import supplies
    os.environ.setdefault("KUBECTL", supplies.kubectl("1.37"))
    sys.setrecursionlimit(10_000)
    http.client._MAXHEADERS = 1000  # A response can have hundreds of warnings.
    # An interrupt skips the class cleanups. The PID namespace then ends the cluster.
    with tempfile.TemporaryDirectory(prefix="keelson-input-") as tempfile.tempdir:
        sys.exit(isolation.run(run_tests))
