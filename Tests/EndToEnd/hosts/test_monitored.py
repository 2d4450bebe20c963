"""The add-on `monitoring` in a cluster of several hosts."""

import json

import lab
import machines
import supplies
from machines import Machine

TARGETS = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy/api/v1/targets"


class Monitored(machines.Case):
    @lab.slow(130)
    def test_the_alert_for_a_store_without_a_leader_fires_and_names_the_member(self):
        first, second = [self.enterContext(Machine(name, number)) for number, name in enumerate(["c1", "s2"], 1)]
        first.run("keelson init")
        second.join(first, "store")
        # The test reads the alerts while the store has no quorum.
        first.run("keelson addon enable monitoring --set interval=2s --set authentication=none")

        def get(path):
            done = lab.run("nsenter", f"--target={first.pid}", "--net", "curl", "-sf", f"127.0.0.1:9090/api/v1/{path}", check=False)
            return json.loads(done.stdout or "{}").get("data", {})

        def firing():
            return [each["labels"] for each in get("alerts").get("alerts", []) if each["state"] == "firing"]

        lab.until(lambda: {rule["health"] for group in get("rules").get("groups", []) for rule in group["rules"]} == {"ok"},
                  lambda: get("rules"), 90)
        second.power_off()
        self.assertEqual(lab.until(firing, lambda: f"an alert: {get('rules')}\n{first.logs()}", 180), [
            {"alertname": "StoreHasNoLeader", "severity": "critical", "job": "kube-etcd", "instance": f"{first.address}:2379"}])

    @lab.slow(20)
    def test_the_components_of_hosts_that_join_later_are_scraped(self):
        first, second, node = [self.enterContext(Machine(name, number))
                               for number, name in enumerate(["c1", "c2", "n1"], 1)]
        first.run("keelson init")
        first.run("keelson addon enable monitoring --set interval=2s")
        second.join(first, "all")
        node.join(first)
        self.await_ready(first, [first, second, node])

        def targets():
            # The monitor is started anew when a server joins.
            text = second.kubectl("get", "--raw", TARGETS, check=False)
            return json.loads(text)["data"]["activeTargets"] if text else []

        def jobs_up():
            return sorted(each["labels"]["job"] for each in targets() if each["health"] == "up")

        of_control_host = ["kube-etcd", "apiserver", "kube-controller-manager", "kube-scheduler"]
        of_node = ["kube-proxy", "coredns", "node-exporter"] + ["kubelet"] * 3
        wanted = sorted(of_control_host * 2 + of_node * 3 + ["keelson-status", "kube-state-metrics", "prometheus"])
        lab.until(lambda: jobs_up() == wanted, targets)
        # At full size, a machine has its own Debian root and cannot read this host's files.
        with open(f"{supplies.monitoring_tools()}/prometheus-node-exporter", "rb") as exporter:
            node.run("install /dev/stdin /usr/bin/prometheus-node-exporter", stdin=exporter)

        def nodes(expression):
            answer = json.loads(second.kubectl("get", "--raw", TARGETS.replace("targets", f"query?query={expression}")))
            return sorted(each["metric"]["node"] for each in answer["data"]["result"])

        lab.until(lambda: nodes("node_uname_info") == ["n1"], targets)
        self.assertEqual(nodes("keelson_node_exporter_installed%3C1"), ["c1", "c2"])
        neighbour = lab.run("curl", f"http://{first.address}:9090/api/v1/labels")
        self.assertIn("is outside the cluster", neighbour.stdout)
