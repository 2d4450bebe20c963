"""The add-on `monitoring` in a cluster of several hosts."""

import json

import lab
import machines
from machines import Machine

TARGETS = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy/api/v1/targets"


@lab.slow(20)
class Monitored(machines.Case):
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
        of_node = ["kube-proxy", "coredns"] + ["kubelet"] * 3
        wanted = sorted(of_control_host * 2 + of_node * 3 + ["keelson-status", "kube-state-metrics", "prometheus"])
        lab.until(lambda: jobs_up() == wanted, targets)
        neighbour = lab.run("curl", f"http://{first.address}:9090/api/v1/labels")
        self.assertIn("is outside the cluster", neighbour.stdout)
