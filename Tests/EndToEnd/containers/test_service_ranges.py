"""A ServiceCIDR that is added to a running cluster."""

import lab

RANGES = "/apis/networking.k8s.io/v1/servicecidrs"


class ServiceRanges(lab.Case):
    flags = ()
    own_host = True

    def test_an_added_range_is_served_and_stays_while_it_is_used(self):
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
                   "spec": {"clusterIP": "10.200.0.7", "selector": {"app": "web"}, "ports": [{"port": 80}]}}
        self.assertEqual(self.cluster.ask("POST", self.path("services"), service)[0], 422)
        self.cluster.call("POST", RANGES, {"metadata": {"name": "extra"}, "spec": {"cidrs": ["10.200.0.0/24"]}})
        self.kubectl("wait", "--for=condition=Ready", "servicecidr/extra")
        self.create(service, lab.pod("web", "exec httpd -f -h /www", metadata={"labels": {"app": "web"}}))
        for name, is_host in ("client", False), ("host", True):
            self.create(lab.pod(name, "until timeout 1 wget -qO- 10.200.0.7; do sleep 0.2; done", hostNetwork=is_host))
            self.wait_log(name, "hello\n")
        self.cluster.call("DELETE", f"{RANGES}/extra")
        self.kubectl("wait", "--for=condition=Ready=False", "servicecidr/extra")
        self.assertIn("delete that Service first", self.cluster.keelson("why", "servicecidr/extra", check=False).stdout)
        self.delete("web", "services")
        lab.until(lambda: self.cluster.ask("GET", f"{RANGES}/extra")[0] == 404, "the removal of the range")
