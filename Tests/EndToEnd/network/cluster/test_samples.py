"""The manifests of Fixtures/samples do what their first lines say. Those of a single pod are tried
by containers/test_network.py."""

import tempfile
from pathlib import Path

import lab

SAMPLES = Path(__file__).resolve().parents[4] / "Fixtures/samples"


def fetch(address):
    return lab.run(lab.need("curl", "curl"), "-sm5", f"http://{address}", check=False).stdout


class Applications(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in "sidecar.yaml", "database.yaml", "three-tiers.yaml":
            cls.kubectl("apply", "-f", str(SAMPLES / name))

    def redis(self, *words):
        return self.kubectl("exec", "database-0", "--", "redis-cli", *words).stdout.strip()

    def test_the_sidecar_ships_the_log(self):
        self.kubectl("rollout", "status", "deployment/logged")
        pod, = (pod for pod in self.get("", "pods")["items"]
                if pod["metadata"]["labels"]["app"] == "logged")
        self.assertEqual(fetch(pod["status"]["podIP"] + "/?mark"), "nginx-ok\n")
        self.wait_log(pod["metadata"]["name"], "GET /?mark", container="shipper")

    def test_three_tiers_count_visits_in_a_database_that_outlives_its_pod(self):
        first = self.wait("database-0")["metadata"]["uid"]
        self.redis("set", "visits", "4200")
        self.delete("database-0")
        self.wait("database-0", lambda pod: pod["metadata"]["uid"] != first and lab.ready(pod))
        self.assertEqual(self.redis("get", "visits"), "4200")
        front = self.get("front", "services")["spec"]["clusterIP"]
        lab.until(lambda: fetch(front).startswith("visit 42"), lambda: f"a count: {fetch(front)}")
        self.assertGreater(int(self.redis("get", "visits")), 4200)


class NetworkPlugin(lab.Case):
    own_host = True

    @classmethod
    def setUpClass(cls):
        lab.need("/usr/lib/cni/bandwidth", "containernetworking-plugins")
        cls.folder = tempfile.mkdtemp(dir=lab.SCRATCH) + "/cni"
        cls.flags = ("--nodes", "2", f"--agent-flag=cni-conf-dir={cls.folder}",
                     "--agent-flag=cni-bin-dir=/usr/lib/cni")
        super().setUpClass()

    def nodes(self):
        """Returns the status of each node's Ready condition, and whether it names the directory."""
        return [(each["status"], self.folder in each["message"]) for node in self.get("", "nodes")["items"]
                for each in node.get("status", {}).get("conditions", []) if each["type"] == "Ready"]

    def test_nodes_become_ready_and_a_pending_pod_starts(self):
        lab.until(lambda: self.nodes() == [("False", True)] * 2, lambda: f"NotReady nodes: {self.nodes()}")
        self.create(lab.pod("early", "cat /sys/class/net/eth0/mtu; exec httpd -f -h /www"))
        lab.until(lambda: any(event["reason"] == "FailedScheduling" for event in self.events("early")),
                  lambda: self.describe("early"))
        manifest = (SAMPLES / "network-plugin.yaml").read_text()
        self.kubectl("apply", "-f", "-", input=manifest.replace("/etc/keelson/cni", self.folder))
        self.kubectl("rollout", "status", "daemonset/network-plugin")
        self.assertEqual(self.get("network-plugin", "daemonsets")["status"]["numberReady"], 2)
        lab.until(lambda: self.nodes() == [("True", False)] * 2, lambda: f"Ready nodes: {self.nodes()}")
        self.wait_log("early", "1400")
        address = self.wait("early")["status"]["podIP"]
        lab.until(lambda: fetch(address) == "hello\n", "the pod's page")
