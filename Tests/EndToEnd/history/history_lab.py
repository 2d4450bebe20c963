"""The cluster for the tests of the history, `undo` and `plan`: two nodes and two API servers.

    python3 history_lab.py [test_x[.Class[.test]] ...]
    python3 history_lab.py --run COMMAND...
"""

import hashlib
import io
import json
import subprocess
import sys
import zipfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab
import supplies

API = "/apis/history.keelson.dev/v1"
HELM_URL = "https://conda.anaconda.org/conda-forge/linux-64/kubernetes-helm-4.2.0-h519d9b9_0.conda"
HELM_SHA256 = "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b"
IDLE = "trap exit TERM; sleep 3600 & wait"


def helm() -> str:
    """Returns the path of conda-forge's Helm."""
    def unpack(directory: str) -> None:
        package = subprocess.check_output(["curl", "--fail", "--silent", "--show-error", "--location", HELM_URL])
        assert hashlib.sha256(package).hexdigest() == HELM_SHA256, f"{HELM_URL} has changed"
        files = zipfile.ZipFile(io.BytesIO(package)).read(f"pkg-{Path(HELM_URL).stem}.tar.zst")
        subprocess.run(["tar", "--zstd", "-xC", directory, "bin/helm"], input=files, check=True)

    return supplies.cached(f"helm-{HELM_SHA256[:12]}", unpack) + "/bin/helm"


def manifest(kind: str, name: str, api_version: str = "v1", **fields: Any) -> dict:
    return {"apiVersion": api_version, "kind": kind, **fields, "metadata": {"name": name, **fields.get("metadata", {})}}


def workload(name: str, replicas: int = 1, kind: str = "Deployment", spec: dict | None = None, **container: Any) -> dict:
    labels = {"app": name}
    pod = {"terminationGracePeriodSeconds": 1, "containers": [lab.container(**{"script": IDLE} | container)]}
    return manifest(kind, name, "apps/v1", spec={
        "replicas": replicas, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod}, **(spec or {})})


def service(name: str, port: int = 80, app: str | None = None) -> dict:
    return manifest("Service", name, spec={"selector": {"app": app or name}, "ports": [{"port": port}]})


def claim(name: str, size: str = "16Mi", **spec: Any) -> dict:
    return manifest("PersistentVolumeClaim", name, spec={
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}, **spec})


def listed(*objects: dict) -> str:
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})


class Case(lab.Case):
    """Tests that run commands in their namespace."""

    def keelson(self, *arguments: str, **options: Any) -> str:
        return self.cluster.keelson(*arguments, "-n", self.namespace, **options).stdout

    def json(self, *arguments: str, **options: Any) -> Any:
        return json.loads(self.keelson(*arguments, "-o", "json", **options))

    def fails(self, *arguments: str, **options: Any) -> str:
        done = self.cluster.keelson(*arguments, "-n", self.namespace, check=False, **options)
        self.assertIn(done.returncode, (1, 2), done.stdout + done.stderr)
        return done.stdout + done.stderr

    def apply(self, *objects: dict) -> None:
        self.kubectl("apply", "-f-", input=listed(*objects))

    def revision(self) -> str:
        return str(json.loads(self.cluster.keelson("store", "get", "x", "-w", "json").stdout)["header"]["revision"])

    def user(self, name: str, role: str = "edit") -> tuple[str, str]:
        """Binds a role to a new service account. Returns its user name and a --kubeconfig flag."""
        self.create(manifest("ServiceAccount", name))
        self.kubectl("create", "rolebinding", name, f"--clusterrole={role}", f"--serviceaccount={self.namespace}:{name}")
        config = json.loads(self.kubectl("config", "view", "--raw", "--output=json").stdout)
        config["users"][0]["user"] = {"token": self.kubectl("create", "token", name).stdout.strip()}
        path = Path(f"{lab.SCRATCH}/{self.namespace}-{name}.kubeconfig")
        path.write_text(json.dumps(config))
        return f"system:serviceaccount:{self.namespace}:{name}", f"--kubeconfig={path}"

    def set(self, name: str, *flags: str, **data: str | None) -> None:
        """Changes keys of a ConfigMap with kubectl."""
        self.kubectl("patch", "configmap", name, "-p", json.dumps({"data": data}), *flags)

    def data(self, name: str) -> dict | None:
        return (self.get(name, "configmaps") or {}).get("data")


if __name__ == "__main__":
    helm()
    supplies.postgresql()
    sys.exit(lab.main(sys.argv[1:], str(HERE), lambda: lab.Cluster("--nodes", "2", "--api-servers", "2")))
