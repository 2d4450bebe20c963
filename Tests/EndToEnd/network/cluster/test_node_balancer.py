"""LoadBalancer Services on the nodes' own addresses."""

import lab
import web
from places import Place


class NodeAddresses(lab.Case):
    flags = ("--nodes=2", "--load-balancer-pool=nodes")
    own_host = True

    def service(self, name, port, **spec):
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
            "type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": port, "targetPort": 8080}], **spec}})

    def await_status(self, name, addresses, message=""):
        def holds():
            status = self.get(name, "services")["status"]
            return [each["ip"] for each in status["loadBalancer"].get("ingress", [])] == addresses and message in str(status)
        lab.until(holds, lambda: self.get(name, "services")["status"])

    def test_each_port_has_one_user(self):
        addresses = [Place.of_node(self.cluster, name).address for name in ("n1", "n2")]
        self.create(lab.pod("web", "hostname > /tmp/index.html; exec httpd -f -p 8080 -h /tmp",
                            metadata={"labels": {"app": "web"}}, nodeName="n2"))
        self.service("first", 80)
        self.await_status("first", addresses)
        for address in addresses:
            with web.Browser(address, "web") as browser:
                lab.until(lambda browser=browser: browser.ask() == "web", address)
        self.service("second", 80, externalTrafficPolicy="Local")
        self.await_status("second", [], f"used by the Service {self.namespace}/first")
        self.service("git", 22)
        self.await_status("git", [], "used by SSH")
        self.delete("first", "services")
        self.await_status("second", addresses[1:])
