"""Counts errors, shares and delays, and prints them. The delays need a machine that is idle."""

import itertools
import statistics
import time

import lab
import shop

CALLS = 10_000


@lab.slow(175)
class Figures(shop.Case):
    def switch(self, version, calls):
        """Returns for each node how long after the request its last call to the old version began.

        The request is that of `keelson rollout undo`, without the start of a program."""
        path = self.path("rollouts", f"{self.name}/status")
        first, start = len(calls), time.monotonic()
        self.cluster.call("PATCH", path, {"status": {"request": "undo"}},
                          "application/merge-patch+json")
        lab.until(lambda: {each.outcome for each in calls[-300:]} == {version}, self.troubles)
        self.await_message("is on standby")
        delays = {}
        for node in shop.NODES:
            own = [each for each in calls[first:] if each.node == node]
            old = [each for each in own if each.outcome != version]
            self.assertEqual(old, own[:len(old)], "the switch was not atomic")
            delays[node] = old[-1].began - start if old else 0
        return delays

    def test_switching_to_and_fro_loses_no_connection(self):
        self.start({"blueGreen": {"scaleDownDelaySeconds": 600}}, replicas=3)
        self.apply("green")
        self.await_versions("green")
        switches, versions = [], itertools.cycle(["blue", "green"])
        with self.traffic("blue", "green") as calls:
            while len(calls) < CALLS:
                switches.append(self.switch(next(versions), calls))
        print(f"\n{len(calls)} connections over {len(switches)} switches, and no error")
        for node in shop.NODES:
            times = [1000 * each[node] for each in switches]
            print(f"{node}: median {statistics.median(times):.0f} ms, at most {max(times):.0f} ms")
        lab.measured("blue-green-switch", max(max(each.values()) for each in switches))

    def test_a_canarys_share_is_its_weight_at_the_service_and_at_the_ingress(self):
        self.cluster.keelson("up", "--ingress", "kubernetes.io/hostname=n2")
        self.addCleanup(self.cluster.keelson, "up", "--ingress", "off")
        self.kubectl("create", "ingress", "shop", f"--rule=shop/*={self.name}:80")
        steps = [{"setWeight": 5}, {"pause": {}}, {"setWeight": 25}, {"pause": {}}]
        self.start({"canary": {"steps": steps}})
        self.apply("green")
        ways = {"Service": self.address, "Ingress": self.nodes["n2"].address}
        for weight in (5, 25):
            self.await_pause(weight)
            for way, address in ways.items():
                self.await_versions("blue", "green", address=address)
                counts = self.count(CALLS, address)
                print(f"\nweight {weight} at the {way}: {dict(counts)}", end="")
                self.assertEqual(set(counts), {"blue", "green"})
                self.assertAlmostEqual(100 * counts["green"] / CALLS, weight, delta=2)
            self.rollout("promote")

    def test_a_canary_that_begins_to_fail_loses_its_traffic(self):
        self.addCleanup(self.cluster.keelson, "addon", "disable", "monitoring", "--purge")
        self.cluster.keelson("addon", "enable", "monitoring")
        query = ('sum(rate(answers_total{pod=~"{{canary}}-.*", code="404"}[5s]))'
                 ' / sum(rate(answers_total{pod=~"{{canary}}-.*"}[5s]))')
        gate = {"name": "errors", "initialDelay": "6s", "successCondition": "result < 0.05",
                "provider": {"prometheus": {"query": query}}}
        # This check fails if it sees a series outside of its namespace.
        scope = {"name": "scope", "initialDelay": "6s", "successCondition": "result == 1",
                 "provider": {"prometheus": {"query": "absent(kube_node_info)"}}}
        self.start({"canary": {"steps": [{"setWeight": 25}, {"pause": {}}],
                               "analysis": {"metrics": [gate, scope]}}})
        with self.traffic("blue", "green", "HTTP/1.1 404 Not Found") as calls:
            self.apply("green")
            self.await_pause(25)
            lab.until(lambda: self.status()["attempt"]["backgroundGates"][0]["passes"],
                      self.troubles)
            canary = f"replicaset/{self.name}-{self.status()['attempt']['candidateRS']}"
            self.kubectl("exec", canary, "--", "rm", "/tmp/www/version")
            self.await_message("expected < 0.05")
            self.await_pods(blue=2)
            self.assertEqual(self.count(300), {"blue": 300})
        errors = [each.began for each in calls if "404" in each.outcome]
        lab.measured("canary-abort", errors[-1] - errors[0])
