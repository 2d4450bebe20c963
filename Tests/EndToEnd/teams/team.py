"""A member of a team, who has only the permissions that the manual's manifest gives."""

import http.client
import json
import os
import socket
import ssl
import subprocess
from typing import Any
from urllib.parse import urlencode

import lab
import web
from places import UDP, Place

EDGE = "10.243.0.2"
DNS = "10.96.0.10", 53
SHARED_NODE = {"kubernetes.io/hostname": "n1"}
NGINX = "nginx.ingress.kubernetes.io/"
SERVER = """
mkdir /tmp/www; echo $VERSION > /tmp/www/index.html; {metrics} > /tmp/www/metrics
trap exit TERM; httpd -f -p 8080 -h /tmp/www & wait
"""


def manifest(kind: str, name: str, api_version: str = "v1", annotations: dict | None = None, **fields: Any) -> dict:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "annotations": annotations or {}}, **fields}


def ingress(name: str, host: str, paths: list[str], **annotations: str) -> dict:
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    entries = [{"path": path, "pathType": "ImplementationSpecific", "backend": backend} for path in paths]
    return manifest("Ingress", name, "networking.k8s.io/v1", spec={"rules": [{"host": host, "http": {"paths": entries}}]},
                    annotations={NGINX + key.replace("_", "-"): value for key, value in annotations.items()})


def exporter(name: str, metrics: str) -> dict:
    """Returns a pod that serves the output of a shell command to the monitor."""
    annotations = {"prometheus.io/scrape": "true", "prometheus.io/port": "8080"}
    return lab.pod(name, SERVER.format(metrics=metrics), metadata={"annotations": annotations, "labels": {"app": name}})


def dns_query(name: str) -> bytes:
    """Returns a query for an A record (RFC 1035 section 4.1)."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.".split("."))
    return bytes.fromhex("0001 0100 0001 0000 0000 0000") + labels + bytes.fromhex("0001 0001")


def resolves(client: socket.socket, name: str) -> bool:
    """Sends one query, and returns whether the response has one record."""
    client.sendto(dns_query(name), DNS)
    return client.recv(512)[6:8] == b"\0\1"


def query(expression: str) -> list[dict]:
    with web.Browser("127.0.0.1", "localhost", port=9090) as browser:
        return json.loads(browser.ask("/api/v1/query?" + urlencode({"query": expression})))["data"]["result"]


class Team:
    def __init__(self, name: str) -> None:
        self.name = name
        self.host = f"{name}.example"

    def kubectl(self, *arguments: str, **options: Any) -> subprocess.CompletedProcess:
        return lab.run("kubectl", "-n", self.name, "--as=member", f"--as-group={self.name}", *arguments, **options)

    def create(self, *objects: dict, check: bool = True) -> subprocess.CompletedProcess:
        return self.kubectl("create", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}), check=check)

    def clear(self) -> None:
        self.kubectl("delete", "deployments,pods,services,ingresses,secrets,configmaps,persistentvolumeclaims", "--all")

    def events(self) -> str:
        return self.kubectl("get", "events", "-ojsonpath={range .items[*]}{.reason} {.message}{'\\n'}{end}").stdout

    def await_event(self, text: str) -> None:
        lab.until(lambda: text in self.events(), lambda: f"{text} in {self.events()}")

    def browser(self) -> web.Browser:
        return web.Browser(EDGE, self.host)

    def network(self, pod: str) -> Place:
        found = json.loads(self.kubectl("get", "pod", pod, "-ojson").stdout)
        directory = f"{os.path.dirname(os.environ['KUBECONFIG'])}/nodes/{found['spec']['nodeName']}/pods/{found['metadata']['uid']}"
        return Place(f"{directory}/sandbox/net", found["status"]["podIP"])

    def dns_client(self) -> socket.socket:
        """Starts a pod, and returns a UDP socket in it."""
        self.create(lab.pod("client", nodeSelector=SHARED_NODE))
        self.kubectl("wait", "pod/client", "--for=condition=Ready")
        return self.network("client").socket(UDP)

    def deploy(self) -> None:
        """Starts a web server with an Ingress and metrics."""
        pod = exporter("web", "echo orders_total $VERSION")
        pod["spec"]["containers"][0] |= {"env": [{"name": "VERSION", "value": "0"}],
                                         "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 1}}
        template = {"metadata": pod["metadata"], "spec": pod["spec"]}
        self.create(
            manifest("Deployment", "web", "apps/v1", spec={"selector": {"matchLabels": {"app": "web"}}, "template": template}),
            manifest("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}),
            ingress("web", self.host, ["/"]))
        self.await_version("0")

    def await_version(self, version: str) -> None:
        with self.browser() as browser:
            lab.until(lambda: browser.ask() == version, lambda: f"{version}, not {browser.ask()}; {self.events()}")

    def connection(self) -> tuple[http.client.HTTPSConnection, dict[str, str]]:
        """Returns a connection to the API server, and the headers of a service account with the team's role."""
        self.kubectl("create", "serviceaccount", "ci", check=False)
        lab.run("kubectl", "-n", self.name, "create", "rolebinding", "ci", "--clusterrole=edit", f"--serviceaccount={self.name}:ci",
                check=False)
        directory = os.path.dirname(os.environ["KUBECONFIG"])
        with open(f"{directory}/cluster.json") as file:
            port = json.load(file)["apiServers"][0]["port"]
        context = ssl.create_default_context(cafile=f"{directory}/pki/api-ca.crt")
        token = self.kubectl("create", "token", "ci").stdout.strip()
        return (http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=lab.DEADLINE_SECONDS),
                {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
