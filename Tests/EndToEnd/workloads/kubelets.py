"""Stands in for the kubelets and the metrics server of the real Kubernetes: kubelets.py FOLDER NODES

Containers start at once and obey the annotations of hollow nodes. None is ever restarted.
"""

import http.server
import ipaddress
import itertools
import json
import queue
import ssl
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "containers"))
from real_kubernetes import API

METRICS = "metrics.k8s.io/v1beta1"
METRICS_PORT = 4443
TERMINATED = 143
WORKERS = 8
# The pod may be gone, or another may have its name.
OUTDATED = (404, 409, 422)
ADDRESSES = itertools.count(int(ipaddress.ip_address("10.128.0.1")))


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def hollow(pod, name, default=None):
    return pod["metadata"].get("annotations", {}).get(f"keelson.dev/hollow-{name}", default)


def seconds(text):
    return float(text[:-2]) / 1000 if text.endswith("ms") else float(text.removesuffix("s"))


def condition(kind, holds):
    return {"type": kind, "status": str(holds), "lastTransitionTime": now()}


def register(name):
    room = {"cpu": "64", "memory": "256Gi", "pods": "110"}
    api.call("POST", "/api/v1/nodes", {
        "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
        "status": {"capacity": room, "conditions": [condition("Ready", True)]}})


class Worker:
    """Takes its share of the pods through their lives, one step at a time."""

    def __init__(self):
        self.steps = queue.Queue()
        self.phases = {}
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        while True:
            step, *arguments = self.steps.get()
            step(*arguments)

    def observe(self, pod):
        uid = pod["metadata"]["uid"]
        if "deletionTimestamp" in pod["metadata"]:
            self.end(pod, TERMINATED)
            if pod["metadata"]["deletionGracePeriodSeconds"]:
                options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
                api.call("DELETE", self.path(pod), options, OUTDATED)
        elif uid not in self.phases:
            address = str(ipaddress.ip_address(next(ADDRESSES)))
            self.report(pod, "Running", {"running": {"startedAt": now()}}, startTime=now(),
                        podIP=address, podIPs=[{"ip": address}])
            if run_time := hollow(pod, "run-time"):
                step = (self.end, pod, int(hollow(pod, "exit-code", 0)))
                threading.Timer(seconds(run_time), self.steps.put, [step]).start()

    def end(self, pod, code):
        if self.phases.get(pod["metadata"]["uid"]) in (None, "Running"):
            phase, reason = ("Failed", "Error") if code else ("Succeeded", "Completed")
            self.report(
                pod, phase, {"terminated": {"exitCode": code, "reason": reason, "finishedAt": now()}})

    def report(self, pod, phase, state, **fields):
        uid, runs = pod["metadata"]["uid"], phase == "Running"
        self.phases[uid] = phase
        # Nobody opens a readiness gate here.
        conditions = [condition("ContainersReady", runs),
                      condition("Ready", runs and "readinessGates" not in pod["spec"])]
        containers = [{"name": each["name"], "image": each["image"], "ready": runs, "state": state}
                      for each in pod["spec"]["containers"]]
        status = {"phase": phase, "conditions": conditions, "containerStatuses": containers}
        api.call("PATCH", f"{self.path(pod)}/status",
                 {"metadata": {"uid": uid}, "status": status | fields}, OUTDATED)

    @staticmethod
    def path(pod):
        return "/api/v1/namespaces/{namespace}/pods/{name}".format(**pod["metadata"])


class Metrics(http.server.BaseHTTPRequestHandler):
    """Serves discovery and the lists of pods' usage."""

    def do_GET(self):
        path = self.path.removeprefix(f"/apis/{METRICS}")
        if path.startswith("/namespaces/"):
            pods = api.call("GET", f"/api/v1{path}")["items"]
            self.answer(kind="PodMetricsList", apiVersion=METRICS, items=[
                self.usage(pod) for pod in pods if pod["status"]["phase"] == "Running"])
        elif not path.startswith("/"):
            self.answer(kind="APIResourceList", apiVersion="v1", groupVersion=METRICS, resources=[
                {"name": "pods", "kind": "PodMetrics", "namespaced": True, "verbs": ["list"]}])
        else:
            self.send_error(404)

    @staticmethod
    def usage(pod):
        used = dict(pair.split("=") for pair in hollow(pod, "usage", "cpu=0,memory=0").split(","))
        return {"metadata": pod["metadata"], "timestamp": now(), "window": "0s", "containers": [
            {"name": each["name"], "usage": used} for each in pod["spec"]["containers"]]}

    def answer(self, **body):
        data = json.dumps(body).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass


def serve_metrics(folder):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{folder}/all.crt", f"{folder}/all.key")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", METRICS_PORT), Metrics)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    group, version = METRICS.split("/")
    api.call("POST", "/api/v1/namespaces/kube-system/services", {
        "metadata": {"name": "metrics"},
        "spec": {"type": "ExternalName", "externalName": "127.0.0.1"}})
    api.call("POST", "/apis/apiregistration.k8s.io/v1/apiservices", {
        "metadata": {"name": f"{version}.{group}"},
        "spec": {"group": group, "version": version, "insecureSkipTLSVerify": True,
                 "groupPriorityMinimum": 100, "versionPriority": 100,
                 "service": {"namespace": "kube-system", "name": "metrics", "port": METRICS_PORT}}})


def main(folder, nodes):
    serve_metrics(folder)
    for number in range(1, nodes + 1):
        register(f"hollow-{number}")
    workers = [Worker() for _ in range(WORKERS)]
    for pod in api.watch("/api/v1/pods"):
        if "nodeName" in pod["spec"]:
            worker = workers[hash(pod["metadata"]["uid"]) % WORKERS]
            worker.steps.put((worker.observe, pod))


if __name__ == "__main__":
    api = API(sys.argv[1])
    main(sys.argv[1], int(sys.argv[2]))
