"""The README's demo with default flags, and the commands that follow it."""

import unittest

import lab


class Readme(unittest.TestCase):
    def test_the_demo_runs_and_kubectl_can_use_its_cluster(self):
        self.enterContext(lab.another_host())
        cluster = lab.Cluster()
        self.addCleanup(cluster.keelson, "down", "--purge")

        def kubectl(*arguments):
            return lab.run("kubectl", *arguments, env=cluster.environment).stdout

        output = cluster.keelson("up", "--demo").stdout
        print(output)
        self.assertRegex(output, r"runtime +containers\n")
        self.assertIn("What took how long:", output)
        lab.until(lambda: kubectl("get", "pods").count("Running") == 10, lambda: kubectl("get", "pods"))

        kubectl("create", "deployment", "web", "--image=nginx", "--replicas=3")
        kubectl("expose", "deployment", "web", "--port=80", "--type=NodePort")
        kubectl("rollout", "status", "deployment/web")
        self.assertRegex(kubectl("get", "pods,services", "-o", "wide"), r"service/web +NodePort")
        self.assertIn("web", cluster.keelson("why", "deploy/web").stdout)
        self.assertIn("/nodes/n2/heartbeat", cluster.keelson("store", "get", "/nodes/", "--prefix").stdout)
