"""Counts what is booked on each node, from the Kubernetes API alone."""

import http.client
import json
import re
import threading

import lab

UNITS = {"": 1000, "m": 1, "Ki": 1000 << 10, "Mi": 1000 << 20, "Gi": 1000 << 30}
RESOURCES = ("cpu", "memory")


def thousandths(quantity):
    number, unit = re.fullmatch(r"(\d+)(\w*)", quantity).groups()
    return int(number) * UNITS[unit]


def requested(pods, resource):
    requests = [pod["spec"]["containers"][0]["resources"].get("requests", {}) for pod in pods]
    return sum(thousandths(each.get(resource, "0")) for each in requests)


def pods_in(namespace):
    return lab.cluster.call("GET", f"/api/v1/namespaces/{namespace}/pods")["items"]


def allocatable(node, resource):
    status = lab.cluster.call("GET", f"/api/v1/nodes/{node}")["status"]
    return thousandths(status["allocatable"][resource])


class PodLedger:
    """Watches all pods, and notes each change after which a node is overbooked."""

    def __init__(self):
        self.room = {(node, resource): allocatable(node, resource)
                     for node in ("n1", "n2") for resource in RESOURCES}
        self.living = {}
        self.ever_bound = {}
        self.faults = []
        connection = http.client.HTTPSConnection(
            "127.0.0.1", lab.cluster.port, context=lab.cluster.tls)
        connection.request("GET", "/api/v1/pods?watch=true&timeoutSeconds=3600")
        threading.Thread(target=self.follow, args=[connection.getresponse()], daemon=True).start()

    def follow(self, watch):
        try:
            for line in watch:
                self.take(json.loads(line))
        finally:
            self.faults.append("the watch has ended")

    def take(self, event):
        pod = event["object"]
        name, node = pod["metadata"]["name"], pod["spec"].get("nodeName")
        if pod["status"].get("reason", "").startswith("OutOf"):
            self.faults.append(f"{node} has refused {name}")
        if not node or event["type"] == "DELETED" or lab.phase("Succeeded", "Failed")(pod):
            self.living.pop(name, None)
            return
        self.living[name] = self.ever_bound[name] = pod
        neighbours = [each for each in self.living.values() if each["spec"]["nodeName"] == node]
        for resource in RESOURCES:
            if requested(neighbours, resource) > self.room[node, resource]:
                self.faults.append(f"{name} overbooks the {resource} of {node}")
