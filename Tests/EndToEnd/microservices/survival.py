"""200 services call each other on four nodes, while 5 % of their pods are killed each minute.

    python3 survival.py

It takes ten minutes, and fails unless 99.9 % of the calls succeed. Each service has two pods. No
pod gets a warning: by turns its process gets SIGKILL, or it is deleted without a grace period.
"""

import collections
import contextlib
import os
import random
import signal
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab

NAMES = [f"service-{number}" for number in range(200)]
PODS = 2 * len(NAMES)
MINUTES = 10
KILLS_A_MINUTE = PODS * 5 // 100


def objects(number, tally, names):
    """Returns one service's Deployment and Service. It calls three others, and three call it."""
    name = names[number]
    callees = [names[(number + step) % len(names)] for step in (1, 17, 59)]
    container = lab.container(
        script=None, command=["/tally/service", "$(POD)", name, *callees],
        env=[{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
        readinessProbe={"tcpSocket": {"port": 8080}},
        volumeMounts=[{"name": "tally", "mountPath": "/tally"}])
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1,
           "volumes": [{"name": "tally", "hostPath": {"path": str(tally)}}]}
    labels = {"app": name}
    return [
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
         "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]}},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
         "spec": {"replicas": 2, "selector": {"matchLabels": labels},
                  "template": {"metadata": {"labels": labels}, "spec": pod}}}]


def processes():
    """Returns the pid of each pod's process, by the pod's name."""
    found = {}
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            words = path.read_text().split("\0")
            if words[0] == "/tally/service":
                found[words[1]] = int(path.parent.name)
    return found


class Survival(lab.Case):
    def wait_until_whole(self, pods=PODS):
        def ready():
            deployments = self.get("", "deployments")["items"]
            return sum(each["status"].get("readyReplicas", 0) for each in deployments)

        lab.until(lambda: ready() == len(processes()) == pods,
                  lambda: f"{pods} pods, of which {ready()} are ready", seconds=600)

    def kill_pods(self):
        chance, start = random.Random(21), time.monotonic()
        for turn in range(1, MINUTES * KILLS_A_MINUTE + 1):
            pod, pid = chance.choice(sorted(processes().items()))
            if turn % 2:
                os.kill(pid, signal.SIGKILL)
            else:
                self.delete(pod, gracePeriodSeconds=0)
            lab.until(lambda: not os.path.exists(f"/proc/{pid}"), f"the end of {pod}")
            # This is the pace of the kills, and waits for nothing.
            time.sleep(max(0, start + turn * 60 / KILLS_A_MINUTE - time.monotonic()))

    def deploy(self, names):
        tally = Path(lab.SCRATCH, f"tally-{len(names)}")
        tally.mkdir()
        (tally / "calls").touch()
        lab.need("musl-gcc", "musl-tools")
        lab.run("musl-gcc", "-static", f"{HERE}/service.c", "-o", f"{tally}/service")
        for number in range(len(names)):
            self.create(*objects(number, tally, names))
        self.wait_until_whole(2 * len(names))
        return tally

    def test_five_services_reach_each_other(self):
        names = NAMES[:5]
        calls = self.deploy(names) / "calls"
        lab.until(lambda: {f"{name} ok" for name in names} <= set(calls.read_text().splitlines()), calls.read_text)
        self.assertNotIn("wrong-service", calls.read_text())

    @lab.slow(700)
    def test_calls_succeed_while_pods_are_killed(self):
        tally = self.deploy(NAMES)
        with open(tally / "calls") as lines:
            lines.seek(0, os.SEEK_END)
            self.kill_pods()
            self.wait_until_whole()
            calls = [line.split() for line in lines if line.endswith("\n")]

        outcomes = collections.Counter(outcome for _, outcome in calls)
        share = outcomes["ok"] / len(calls)
        print(f"{MINUTES * KILLS_A_MINUTE} kills, {len(calls)} calls, {share:.3%}: {dict(outcomes)}")
        self.assertEqual({callee for callee, _ in calls}, set(NAMES))
        self.assertGreater(len(calls), 100_000)
        self.assertEqual(outcomes["wrong-service"], 0)
        self.assertGreaterEqual(share, 0.999)


def cluster():
    # The back-off is that of users' clusters, and not the lab's short one.
    return lab.Cluster("--nodes", "4", "--members", "3", "--agent-flag=restart-backoff=10s")


if __name__ == "__main__":
    sys.exit(lab.main([f"survival.{name}" for name in sys.argv[1:]] or ["survival"], str(HERE), cluster))
