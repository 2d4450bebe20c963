"""`kubectl top` and autoscalers, on what real processes use.

A loaded machine gives a busy loop less than it wants, so processor time is only ever asked to be
above nothing and within its limit. Memory does not depend on the load.
"""

import datetime
import json
import os
import signal

import lab

METRICS = "/apis/metrics.k8s.io/v1beta1"
# dd fills a buffer of 32 MiB, and keeps it since nobody reads the pipe.
HOLD = "dd if=/dev/zero bs=32M count=1 | sleep 3600"
SPIN = "while :; do :; done"
LIMITED = {"limits": {"cpu": "100m"}}


class Top(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        containers = [lab.container("fat", HOLD), lab.container("busy", SPIN, resources=LIMITED)]
        labels = {"labels": {"load": "yes"}}
        cls.create(lab.pod("boxed", containers=containers, metadata=labels),
                   lab.pod("plain", containers=containers, metadata=labels,
                           runtimeClassName="process"),
                   lab.pod("asleep"), lab.pod("unplaced", nodeSelector={"no": "where"}))
        cls.pods = f"{METRICS}/namespaces/{cls.namespace}/pods"

    def top(self, *arguments, holds):
        """Repeats `kubectl top` until its rows, as lists of words, are as wanted."""
        def attempt():
            self.last = self.kubectl("top", *arguments, "--no-headers", check=False)
            rows = [line.split() for line in self.last.stdout.splitlines()]
            return rows and holds(rows)
        lab.until(attempt, lambda: f"other figures than {self.last}")

    def test_tells_each_container_of_both_runtime_classes(self):
        def is_right(_, name, cpu, memory):
            cpu, memory = int(cpu.removesuffix("m")), int(memory.removesuffix("Mi"))
            return 32 <= memory < 64 if name == "fat" else 2 <= cpu <= 130 and memory < 32
        self.top("pod", "--containers", "-l", "load=yes",
                 holds=lambda rows: len(rows) == 4 and all(is_right(*row) for row in rows))

    def test_sorts_the_running_pods_of_all_namespaces(self):
        self.top("pod", "-A", "--sort-by=memory", holds=lambda rows: [
            row[1] for row in rows if row[0] == self.namespace][2:] == ["asleep"])

    def test_tells_the_node(self):
        self.top("node", "n1", holds=lambda rows: (
            rows[0][1] != "0m" and int(rows[0][3].removesuffix("Mi")) > 64))

    def test_answers_with_tables_and_refusals(self):
        def table():
            return self.kubectl("get", "podmetrics", "--field-selector=metadata.name=asleep").stdout
        words = lab.until(table, "a table").split()
        self.assertEqual((words[:5], len(words)), (["NAME", "CPU", "MEMORY", "WINDOW", "asleep"], 8))
        for method, path, code in [
                ("GET", f"{self.pods}/unplaced", 404), ("GET", f"{self.pods}/absent", 404),
                ("GET", f"{self.pods}/asleep/log", 404), ("GET", f"{METRICS}/pods/asleep", 404),
                ("GET", f"{self.pods}?watch=true", 405), ("DELETE", f"{self.pods}/asleep", 405),
                ("GET", f"{self.pods}?labelSelector=a(", 400)]:
            self.assertEqual(self.cluster.ask(method, path)[0], code, path)

    def test_is_for_those_who_may_view(self):
        self.assertIn("Forbidden", self.kubectl("top", "pod", "--as=ann", check=False).stderr)
        self.kubectl("create", "rolebinding", "ann", "--clusterrole=view", "--user=ann")
        self.top("pod", "asleep", "--as=ann", holds=lambda rows: rows[0][0] == "asleep")


class Autoscaler(lab.Case):
    flags = ("--horizontal-pod-autoscaler-sync-period=1s",
             "--horizontal-pod-autoscaler-downscale-stabilization=1s")

    def autoscale(self, name, script, resource, requests):
        """Keeps one or two pods at half of their request."""
        labels = {"app": name}
        spec = lab.pod(name, script, main={"resources": {"requests": requests}})["spec"]
        target = {"apiVersion": "apps/v1", "kind": "Deployment"}
        self.create(target | {"metadata": {"name": name}, "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec}}})
        metric = {"name": resource, "target": {"type": "Utilization", "averageUtilization": 50}}
        self.kubectl("create", "-f-", input=json.dumps({
            "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
            "metadata": {"name": name},
            "spec": {"scaleTargetRef": target | {"name": name}, "maxReplicas": 2,
                     "metrics": [{"type": "Resource", "resource": metric}]}}))

    def wait_scaled(self, name, holds):
        lab.until(holds, lambda: f"another size:\n{self.kubectl('describe', 'hpa', name).stdout}")

    def follow(self, name, load, resource, request):
        """The pods run `load` until they are told to stop."""
        script = f"{load} & until [ -e /dev/shm/stop ]; do sleep 0.2; done; kill $!; exec sleep 3600"
        self.autoscale(name, script, resource, {resource: request})
        self.wait_scaled(
            name, lambda: self.get(name, "deployments")["status"].get("readyReplicas") == 2)

        def has_shrunk():
            for pod in self.kubectl("get", "pods", "-l", f"app={name}", "-o", "name").stdout.split():
                # The second pod may be on its way out as soon as the first is idle.
                self.kubectl("exec", pod, "--", "touch", "/dev/shm/stop", check=False)
            return self.get(name, "deployments")["spec"]["replicas"] == 1
        self.wait_scaled(name, has_shrunk)

    def test_follows_the_load_up_and_down(self):
        self.follow("fat", HOLD, "memory", "32Mi")
        if lab.WHOLE:
            # An idle pod pays for the test's own exec, which took 6m.
            self.follow("busy", SPIN, "cpu", "100m")

    def test_silent_node_does_not_hold_up_the_answer(self):
        def is_fresh():
            time = datetime.datetime.fromisoformat
            return any(
                (time(node["metadata"]["creationTimestamp"]) - time(node["timestamp"])).seconds < 2
                for node in self.cluster.call("GET", f"{METRICS}/nodes")["items"])
        lab.until(is_fresh, "the node's usage")
        agent = self.cluster.pid("n1")
        os.kill(agent, signal.SIGSTOP)
        try:
            lab.until(lambda: not is_fresh(), "an answer without news of the node")
        finally:
            os.kill(agent, signal.SIGCONT)
        lab.until(is_fresh, "the node's return")
