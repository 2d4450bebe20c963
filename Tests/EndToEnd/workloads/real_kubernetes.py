"""Runs the control plane of the real Kubernetes. Only call it within `isolation.run`."""

import contextlib
import http.client
import json
import secrets
import ssl
import subprocess
import sys
import threading
from pathlib import Path

import lab

PORT = 6443


class API:
    """An administrator's client of the cluster in `folder`. Each thread keeps a connection."""

    def __init__(self, folder):
        self.tls = ssl.create_default_context(cafile=f"{folder}/all.crt")
        token = Path(folder, "tokens.csv").read_text().split(",")[0]
        self.headers = {"Authorization": f"Bearer {token}"}
        self.local = threading.local()

    def connect(self):
        return http.client.HTTPSConnection("127.0.0.1", PORT, context=self.tls)

    def call(self, method, path, body=None, tolerated=(), headers=None):
        """Returns the answer's body, and fails on a refusal whose status is not tolerated."""
        kind = "strategic-merge-patch+json" if method == "PATCH" else "json"
        request = (method, path, body if isinstance(body, bytes) else body and json.dumps(body).encode(),
                   self.headers | {"Content-Type": f"application/{kind}"} | (headers or {}))
        if not hasattr(self.local, "connection"):
            self.local.connection = self.connect()
        try:
            answer = self.send(request)
        except (ConnectionError, ssl.SSLEOFError):
            # The server closes idle connections.
            self.local.connection.close()
            answer = self.send(request)
        text = answer.read()
        assert answer.status < 300 or answer.status in tolerated, f"{method} {path}: {text}"
        return json.loads(text) if answer.getheader("Content-Type") == "application/json" else text

    def send(self, request):
        self.local.connection.request(*request)
        return self.local.connection.getresponse()

    def watch(self, path):
        """Yields each object of a collection, and again whenever it has changed and still exists."""
        # The server ends a watch whose reader falls behind.
        while True:
            with contextlib.closing(self.connect()) as connection:
                connection.request("GET", f"{path}?watch=1&resourceVersion=0", None, self.headers)
                for event in map(json.loads, connection.getresponse()):
                    if event["type"] in ("ADDED", "MODIFIED"):
                        yield event["object"]


class Cluster:
    """Starts etcd, the three servers and `kubelets.py`, which end with their process namespace."""

    def __init__(self, programs, folder, nodes, members=1):
        self.programs, self.folder = programs, folder
        self.kubeconfig = f"{folder}/kubeconfig"
        self.processes = {}
        self.version = lab.run(f"{programs}/kube-apiserver", "--version").stdout.strip()
        self.write_credentials()
        self.api = API(folder)
        self.start_api_server(self.start_etcd(members))
        client = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0",
                  "--kube-api-qps=10000", "--kube-api-burst=10000"]
        self.start("kube-scheduler", *client)
        self.start("kube-controller-manager", *client, "--root-ca-file=all.crt",
                   "--cluster-signing-cert-file=all.crt", "--cluster-signing-key-file=all.key",
                   f"--flex-volume-plugin-dir={folder}/plugins",
                   # The stand-in for kubelets sends no heartbeats.
                   "--node-monitor-grace-period=24h")
        self.processes["kubelets.py"] = subprocess.Popen(
            [sys.executable, "-B", Path(__file__).with_name("kubelets.py"), folder, str(nodes)])
        self.until(lambda: nodes == sum(
            "taints" not in node["spec"] for node in self.api.call("GET", "/api/v1/nodes")["items"]))
        self.until(lambda: self.answers("/apis/metrics.k8s.io/v1beta1"))
        # The garbage collector is the last controller to be ready. It has read every kind by then.
        log = Path(folder, "kube-controller-manager.log")
        self.until(lambda: "Proceeding to collect garbage" in log.read_text())

    def kill(self):
        for process in reversed(self.processes.values()):
            process.kill()
            process.wait()

    def write_credentials(self):
        """One key signs and serves everything, and everybody is the administrator."""
        lab.run(*"openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=kubernetes -addext"
                " subjectAltName=IP:127.0.0.1 -keyout all.key -out all.crt".split(), cwd=self.folder)
        token = secrets.token_hex()
        Path(self.folder, "tokens.csv").write_text(f"{token},kubernetes-admin,,system:masters\n")
        Path(self.kubeconfig).write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "real",
            "contexts": [{"name": "real", "context": {"cluster": "real", "user": "admin"}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "clusters": [{"name": "real", "cluster": {
                "server": f"https://127.0.0.1:{PORT}",
                "certificate-authority": f"{self.folder}/all.crt"}}]}))

    def start_etcd(self, members):
        """Returns the members' addresses for clients."""
        peers = {f"etcd-{n}": f"http://127.0.0.1:{2480 + n}" for n in range(members)}
        clients = [f"http://127.0.0.1:{2379 + n}" for n in range(members)]
        for (name, peer), client in zip(peers.items(), clients):
            self.start("etcd", f"--name={name}",
                       f"--initial-cluster={','.join(map('='.join, peers.items()))}",
                       f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                       f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                       name=name)
        return clients

    def start_api_server(self, stores, *flags):
        self.start("kube-apiserver", f"--etcd-servers={','.join(stores)}", f"--secure-port={PORT}",
                   "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                   "--tls-cert-file=all.crt", "--tls-private-key-file=all.key",
                   "--client-ca-file=all.crt", "--token-auth-file=tokens.csv",
                   "--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/16",
                   # It only times out on the etcd 3.4 of conda-forge.
                   "--feature-gates=SizeBasedListCostEstimate=false",
                   "--service-account-issuer=https://kubernetes.default.svc",
                   "--service-account-key-file=all.key",
                   "--service-account-signing-key-file=all.key", *flags)
        self.until(lambda: lab.is_listening(f"127.0.0.1:{PORT}") and self.answers("/readyz"))

    def start(self, program, *flags, name=None):
        with open(f"{self.folder}/{name or program}.log", "w") as log:
            self.processes[name or program] = subprocess.Popen(
                [f"{self.programs}/{program}", *flags], cwd=self.folder, stdout=log, stderr=log)

    def answers(self, path):
        with contextlib.suppress(AssertionError):
            return self.api.call("GET", path)

    def until(self, holds):
        logs = Path(self.folder).glob("*.log")
        lab.until(holds, lambda: "Kubernetes:\n" + lab.run("tail", "-n3", *logs).stdout, seconds=120)
