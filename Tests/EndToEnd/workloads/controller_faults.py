"""Tests of the controller manager and scheduler on bad node reports and after crashes, as root.

    python3 -B controller_faults.py [Class[.test] ...]    the program is $KEELSON

KEELSON_WHOLE=1 runs ten times as many generated reports.
"""

import base64
import copy
import http.client
import json
import os
import random
import signal
import ssl
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "containers"))
import isolation
import lab

TIME = "2024-01-02T03:04:05Z"
TEXTS = ["", "/", "a/b", "..", "\n", "e\u0301", "/\u0301", "\u212a", "\U0001f600", "\0", "\ud800",
         "x" * 70_000, "9" * 30, "1e999", "-1", "8Ei", "1n", "True", "False", "Failed", "::/0",
         "0.0.0.0/0", "255.255.255.255/32", "0000-01-01T00:00:00Z", "9999-12-31T23:59:59-23:59"]
NUMBERS = [0, -1, 2**31 - 1, 2**31, -2**31, 2**63 - 1, -2**63, 2**64, 1e308, 0.5]


def node_report():
    amounts = {"cpu": "64", "memory": "64Gi", "pods": "110"}
    return {"metadata": {"labels": {"zone": "a"}}, "spec": {"podCIDRs": ["10.244.9.0/24"]},
            "isolation": {"networkPolicies": True},
            "status": {"capacity": amounts, "allocatable": dict(amounts),
                       "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
                       "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": TIME}],
                       "images": [{"names": ["docker.io/library/busybox:latest"], "sizeBytes": 1}],
                       "nodeInfo": {"architecture": "amd64", "operatingSystem": "linux"}}}


def pod_report(**members):
    return {"desiredRevision": 1, **members, "status": {
        "phase": "Running", "podIP": "10.244.9.2", "startTime": TIME, "message": "m",
        "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": TIME}],
        "containerStatuses": [{
            "name": "main", "ready": True, "restartCount": 0, "allocatedResources": {"cpu": "1"},
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 1, "finishedAt": TIME}}}]}}


def mutated(report, rng):
    """Returns the report with one value changed in its content, type, depth, length or names."""
    def places(parent):
        for key in parent if isinstance(parent, dict) else range(len(parent)):
            yield parent, key
            if isinstance(parent[key], (dict, list)):
                yield from places(parent[key])

    root = [copy.deepcopy(report)]
    parent, key = rng.choice(list(places(root)))
    value, draw = parent[key], rng.random()
    nested = 1
    for _ in range(rng.choice([5, 27, 40, 250, 253, 300])):
        nested = {"a": nested}
    if draw < 0.25:
        parent[key] = rng.choice([None, True, [], {}, [None], "x", 1, nested])
    elif isinstance(value, dict):
        parent[key] = value | rng.choice([
            {"z": nested}, {rng.choice(TEXTS): "1"}, {f"k{n}": "1" for n in range(300)}])
    elif isinstance(value, list):
        parent[key] = value * rng.choice([2, 90, 300])
    else:
        parent[key] = rng.choice(TEXTS if isinstance(value, str) else NUMBERS)
    return root[0]


class Case(lab.Case):
    def setUp(self):
        access = json.loads(Path(self.cluster.folder, "client.json").read_text())
        tls = ssl.create_default_context(cafile=access["cacert"])
        tls.load_cert_chain(access["cert"], access["key"])
        self.store = http.client.HTTPSConnection(access["endpoints"][0].removeprefix("https://"), context=tls,
                                                 timeout=lab.DEADLINE_SECONDS)
        self.addCleanup(self.store.close)

    def kv(self, method, **fields):
        """Calls the store's JSON gateway. A process for each of thousands of writes would cost most of the time."""
        body = {name: base64.b64encode(text.encode()).decode() for name, text in fields.items()}
        self.store.request("POST", f"/v3/kv/{method}", json.dumps(body))
        response = self.store.getresponse()
        text = response.read()
        self.assertEqual(response.status, 200, text)
        return json.loads(text)

    def put(self, key, value):
        self.kv("put", key=key, value=json.dumps(value))

    def report(self, node, name, value):
        self.put(f"/nodes/{node}/actual/{name}", value)

    def revision(self, key):
        return int(lab.until(lambda: self.kv("range", key=key).get("kvs"), key)[0]["mod_revision"])

    def register(self, node, report):
        self.put(f"/nodes/{node}/heartbeat", {})
        self.report(node, "node", report)
        return lab.until(lambda: self.get(node, "nodes"), f"node {node}")

    def pids(self, *programs):
        return {path.stem: self.cluster.pid(path.stem)
                for path in Path(self.cluster.folder, "run").glob("*.pid")
                if path.stem.startswith(programs)}

    def workload(self, kind, name, **pod):
        template = {"metadata": {"labels": {"app": name}}, "spec": lab.pod(name, **pod)["spec"]}
        selector = {} if kind == "Job" else {"selector": {"matchLabels": {"app": name}}}
        return self.create({"apiVersion": "batch/v1" if kind == "Job" else "apps/v1", "kind": kind,
                            "metadata": {"name": name}, "spec": {"template": template, **selector}})


class NodeReports(Case):
    def setUp(self):
        super().setUp()
        self.put("/nodes/marker/heartbeat", {})
        self.running = self.pids("controller-manager", "scheduler", "apiserver")

    def sync(self):
        """Waits until the controllers have processed a later report. No process may have ended."""
        report, mark = node_report(), os.urandom(4).hex()
        report["status"]["nodeInfo"]["bootID"] = mark
        self.report("marker", "node", report)

        def is_processed():
            for name, pid in self.running.items():
                if not os.path.exists(f"/proc/{pid}"):
                    self.fail(f"{name} ended:\n{self.cluster.log(name)[-3000:]}")
            return mark in json.dumps(self.get("marker", "nodes"))
        lab.until(is_processed, "the marker node's status")

    def manifest(self, name, **spec):
        return lab.pod(name, metadata={"namespace": self.namespace, "labels": {"a": "b"}}, **spec)

    def test_a_node_cannot_set_restricted_labels(self):
        for number, label in enumerate(["node-restriction.kubernetes.io/x", "node-role.kubernetes.io/x"]):
            node = self.register(f"labels{number}", node_report() | {"metadata": {"labels": {label: ""}}})
            self.assertNotIn(label, node["metadata"]["labels"])
        lab.until(lambda: "InvalidNodeReport" in self.cluster.ask("GET", "/api/v1/events")[1], "the event")

    def test_a_node_cannot_touch_other_pods_or_name_secrets(self):
        self.register("own", node_report())
        other = self.create(lab.pod("other", nodeName="marker"))
        self.report("own", f"pods/{other['metadata']['uid']}", pod_report())
        for name, spec in {"pull": {"imagePullSecrets": [{"name": "a/b"}]},
                           "env": {"main": {"envFrom": [{"secretRef": {"name": "s"}}]}},
                           "volume": {"volumes": [{"name": "v", "secret": {"secretName": "s"}}]},
                           "account": {"serviceAccountName": "default"},
                           "plain": {"nodeName": "marker"}}.items():
            self.report("own", f"pods/static-{name}", pod_report(staticPod=self.manifest(f"{name}-own", **spec)))
        self.assertEqual(self.wait("plain-own")["spec"]["nodeName"], "own")
        names = [pod["metadata"]["name"] for pod in self.get("")["items"]]
        self.assertEqual([name for name in names if name.endswith("-own")], ["plain-own"])
        self.assertEqual(self.get("other")["status"]["phase"], "Pending")

    def test_a_status_with_a_wrong_type_is_ignored(self):
        self.register("types", node_report())
        key = "pods/" + self.create(lab.pod("types", nodeName="types"))["metadata"]["uid"]
        report = pod_report()
        self.report("types", key, report)
        self.wait("types")
        report["status"]["containerStatuses"][0]["restartCount"] = "many"
        self.report("types", key, report)
        self.sync()
        self.sync()
        self.assertEqual(lab.status(self.get("types"))["restartCount"], 0)

    def test_static_pod_without_a_namespace_crashes_nothing(self):
        self.register("n1", node_report())
        self.report("n1", "pods/static-x", {"staticPod": {"metadata": {"name": "a-n1", "namespace": ""}, "spec": {}}})
        self.sync()
        self.sync()

    @lab.slow(30)
    def test_generated_reports_crash_nothing_and_leave_readable_objects(self):
        self.register("fuzz", node_report())
        self.workload("Deployment", "web", nodeName="fuzz")
        self.workload("StatefulSet", "db", nodeName="fuzz")
        self.workload("Job", "job", nodeName="fuzz", restartPolicy="OnFailure")
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {
            "type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 80}]}})
        for plural, spec in {"networkpolicies": {"podSelector": {}}, "ingresses": {
                "defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}}.items():
            self.cluster.call("POST", f"/apis/networking.k8s.io/v1/namespaces/{self.namespace}/{plural}",
                              {"metadata": {"name": "web"}, "spec": spec})
        # The number of pods determines which reports a seed generates.
        selected = self.path("pods") + "?labelSelector=app"
        lab.until(lambda: len(self.cluster.call("GET", selected)["items"]) == 3, "the pods of the workloads")
        for seed in range(250 if lab.WHOLE else 25):
            rng = random.Random(seed)
            try:
                for name, report in self.valid_reports(seed).items():
                    self.report("fuzz", name, mutated(report, rng))
                self.report("fuzz", "pods/static-" + rng.choice(TEXTS[:9]), pod_report())
                self.create(lab.pod(f"new-{seed}"))
                self.sync()
                self.check_readable()
            except AssertionError as error:
                error.add_note(f"seed {seed}")
                raise
            self.delete(f"new-{seed}", gracePeriodSeconds=0)
            self.kv("deleterange", key=f"/nodes/fuzz/actual/pods/static-{seed}")
        self.assertTrue(self.get("", "persistentvolumes")["items"], "no volume report was accepted")
        for name in self.running:
            self.assertNotRegex(self.cluster.log(name), "undecodable|unreadable")

    def valid_reports(self, seed):
        claim = self.create({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": {"name": f"c{seed}", "annotations": {"volume.kubernetes.io/selected-node": "fuzz"}},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
        volume = f"volumes/pvc-{claim['metadata']['uid']}"
        revision = self.revision(f"/nodes/fuzz/desired/{volume}")
        pods = self.cluster.call("GET", self.path("pods") + "?labelSelector=app")["items"]
        return {f"pods/{pod['metadata']['uid']}": pod_report() for pod in pods} | {
            "node": node_report(),
            f"pods/static-{seed}": {"staticPod": self.manifest(f"s{seed}-fuzz")},
            volume: {"revision": revision, "state": "ready", "path": "/v", "reason": "r"},
            "proxy": {"mode": "nftables", "failure": "f", "problems": ["p"], "acknowledged": 1,
                      "repairs": 1, "lastDrift": {"differences": 1, "time": TIME}},
            "balancer": {"networks": ["192.0.2.0/24"], "held": {"192.0.2.16": revision}},
            "ingress": {"revision": revision, "faults": {f"{self.namespace}.web": [["BadPath", "m"]]}}}

    def check_readable(self):
        """The API's strict decoder must accept what was written, and every encoding must work."""
        for resource in ("pods", "nodes"):
            for each in self.get("", resource)["items"]:
                name = each["metadata"]["name"]
                if "fuzz" in (name, each["spec"].get("nodeName")):
                    path = self.path(resource, name) + "/status?dryRun=All&fieldValidation=Strict"
                    code, text = self.cluster.ask("PUT", path, each)
                    self.assertIn(code, (200, 404, 409), text[:500])
            connection = next(iter(self.cluster.connections.values()))
            for form in ("vnd.kubernetes.protobuf", "yaml", "json;as=Table;v=v1;g=meta.k8s.io"):
                connection.request("GET", self.path(resource), headers={"Accept": f"application/{form}"})
                response = connection.getresponse()
                self.assertEqual(response.status, 200, response.read()[:500])


class Quarantine(Case):
    def test_two_logged_crashes_quarantine_a_key_and_sigkill_adds_none(self):
        self.workload("ReplicaSet", "bad", nodeName="none")
        lab.until(lambda: self.get("bad", "replicasets")["status"]["replicas"], "the pod")
        key = f"/registry/replicasets/{self.namespace}/bad"
        lines = f"reconciler replicaset revision {self.revision(key)} key {key}\n" * 2
        managers = self.pids("controller-manager")
        logs = [Path(self.cluster.folder, "run", f"{name}.lease.crashes") for name in managers]
        for log, pid in zip(logs, managers.values()):
            log.write_text(lines)
            os.kill(pid, signal.SIGKILL)
        lab.until(lambda: any(event["reason"] == "Quarantined" for event in self.events("bad")), "the event")
        self.assertEqual({log.read_text() for log in logs}, {lines})

        def apps():
            return [pod["metadata"]["labels"]["app"] for pod in self.get("")["items"]]
        self.delete("", gracePeriodSeconds=0)
        self.workload("ReplicaSet", "good", nodeName="none")
        self.assertEqual(lab.until(apps, "a pod"), ["good"])
        self.patch("bad", {"metadata": {"labels": {"fixed": "yes"}}}, "replicasets")
        lab.until(lambda: apps() == ["bad", "good"], "the end of the quarantine")


def run_tests():
    with lab.Cluster("--runtime=process", "--nodes=0", "--ingress=all",
                     "--load-balancer-pool=192.0.2.16/28") as lab.cluster:
        return lab.run_tests([f"controller_faults.{name}" for name in sys.argv[1:]] or ["controller_faults"], None)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="keelson-faults-") as lab.SCRATCH:
        sys.exit(isolation.run(run_tests))
