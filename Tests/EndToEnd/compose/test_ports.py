"""Published ports that have no fixed host port, as Docker allocates them."""

import json
import os
import signal
import socket

import lab
from compose_rig import ProjectCase, objects, page


class Ports(ProjectCase):
    def address(self, service, index=1):
        return self.compose("port", f"--index={index}", service, "80").stdout.strip()

    def assert_answers_on_localhost(self, address):
        self.assertIn("nginx-ok", page("127.0.0.1:" + address.split(":")[1]))

    def test_each_replica_gets_a_port_and_keeps_it_through_scaling_and_an_agent_restart(self):
        self.write("compose.yaml", """
            services:
              web: {image: nginx, restart: always, ports: ["80"]}
              local: {image: nginx, ports: ["127.0.0.1::80"]}
            """)

        def pods():
            return {pod["metadata"]["uid"] for pod in objects("shop", "pods") if pod["status"]["phase"] == "Running"}
        self.compose("up", "-d")
        first, running = [self.address("web"), self.address("local")], pods()
        self.assertEqual([address.split(":")[0] for address in first], ["0.0.0.0", "127.0.0.1"])
        agent = lab.cluster.pid("n1")
        os.kill(agent, signal.SIGKILL)
        lab.until(lambda: lab.cluster.pid("n1") != agent, "a new agent")
        self.compose("up", "-d", "--scale", "web=2", "--scale", "local=2")
        self.compose("up", "-d", "--no-recreate", "--scale", "web=3", "--scale", "local=2")
        addresses = [self.address(*replica) for replica in (("web", 1), ("local", 1), ("web", 2), ("web", 3), ("local", 2))]
        self.assertEqual(addresses[:2], first)
        self.assertLess(running, pods())
        self.assertEqual(len({address.split(":")[1] for address in addresses}), 5)
        table = self.compose("ps").stdout
        for address in addresses:
            self.assert_answers_on_localhost(address)
            self.assertIn(f"{address}->80/tcp", table)
        self.assertEqual(self.kubectl("get", "services", "-o=jsonpath={..nodePort}").stdout, "")

    def test_replicas_share_a_range_with_a_host_process(self):
        self.write("compose.yaml", """
            services:
              web: {image: nginx, restart: always, scale: 2, ports: ["18120-18122:80"]}
              fixed: {image: nginx, ports: ["18121:80"]}
            """)
        with socket.create_server(("127.0.0.1", 18120)):
            for flags in ([], ["--force-recreate"]):
                self.compose("up", "-d", *flags, "web")
                addresses = sorted(self.address("web", index) for index in (1, 2))
                self.assertEqual(addresses, ["0.0.0.0:18121", "0.0.0.0:18122"])
                for address in addresses:
                    self.assert_answers_on_localhost(address)
            self.assertIn("port 18121 is allocated to another pod", self.refusal("up", "-d", "fixed"))
            self.assertIn("too few ports", self.refusal("up", "-d", "--scale", "web=4", "web"))
            self.assertIn("no port from 18120 to 18122 is free", self.refusal("up", "-d", "--scale", "web=3", "web"))

    def test_an_exhausted_range_does_not_restart_the_running_replicas(self):
        self.write("compose.yaml", """
            services:
              job: {image: nginx, ports: ["18130-18131:80"]}
              web: {image: nginx, restart: always, ports: ["18132-18133:80"]}
            """)

        def pods():
            return {pod["metadata"]["uid"] for pod in objects("shop", "pods") if pod["status"]["phase"] == "Running"}
        with socket.create_server(("127.0.0.1", 18131)), socket.create_server(("127.0.0.1", 18133)):
            self.compose("up", "-d")
            running = pods()
            for service in ("web", "job"):
                self.assertIn("is free", self.refusal("up", "-d", "--scale", f"{service}=2", service))
                self.compose("up", "-d")
                self.assertEqual(pods(), running)
            self.assertIn("is free", self.refusal("up", "-d", "--scale", "job=2"))
        self.compose("up", "-d", "--scale", "job=2")
        self.assertLess(running, pods())
        self.assertEqual(self.address("job", 2), "0.0.0.0:18131")

    def test_a_host_network_pod_does_not_start_on_an_allocated_port(self):
        self.write("compose.yaml", 'services: {web: {image: nginx, ports: ["18140-18141:80"]}}')
        self.compose("up", "-d")
        node = objects("shop", "pods")[0]["spec"]["nodeName"]
        spec = {"spec": {"hostNetwork": True, "nodeName": node, "terminationGracePeriodSeconds": 0}}
        self.kubectl("run", "direct", "--image=busybox", "--port=18140", f"--overrides={json.dumps(spec)}",
                     "--command", "--", "sleep", "600")
        try:
            lab.until(lambda: "port 18140 is allocated" in self.kubectl("get", "pod", "direct", "-o=json").stdout,
                      "the port conflict")
        finally:
            self.kubectl("delete", "pod", "direct")

    def test_host_access_is_allowed_only_while_nobody_else_can_edit_the_namespace(self):
        def labels():
            return self.kubectl("get", "namespace", "shop", "--show-labels").stdout
        grant = "create", "rolebinding", "team", "--clusterrole=edit", "--user=ada"
        self.write("compose.yaml", "services: {web: {image: nginx}}")
        self.compose("up", "-d")
        self.assertNotIn("privileged", labels())
        self.kubectl(*grant)
        self.write("compose.yaml", 'services: {web: {image: nginx, volumes: [".:/project"]}}')
        self.assertIn("kubectl label namespace shop pod-security.kubernetes.io/enforce=privileged", self.refusal("up", "-d"))
        self.assertNotIn("privileged", labels())
        self.kubectl("delete", "rolebinding", "team")
        self.compose("up", "-d")
        self.assertIn("compose.yaml", self.compose("exec", "-T", "web", "ls", "/project", input="").stdout)
        self.kubectl("create", "rolebinding", "viewers", "--clusterrole=view", "--user=ada")
        refusal = self.kubectl(*grant, check=False).stderr
        self.assertIn("can become root", refusal)
        self.kubectl(*refusal.split("`")[1].split()[1:])
        self.kubectl(*grant)
        self.kubectl("delete", "rolebindings", "--all")

    def test_pod_security_forbids_allocated_host_ports(self):
        self.write("compose.yaml", "services: {web: {image: nginx}}")
        self.compose("up", "-d")
        self.kubectl("label", "namespace", "shop", "pod-security.kubernetes.io/enforce=baseline", "--overwrite")
        done = self.kubectl("run", "direct", "--image=nginx", "--env=KEELSON_HOST_PORTS=0.0.0.0::80/tcp",
                            "--dry-run=server", check=False)
        self.assertIn("violates PodSecurity", done.stderr)
        self.write("compose.yaml", 'services: {web: {image: nginx, ports: ["127.0.0.1::80"]}}')
        self.assertIn("violates PodSecurity", self.refusal("up", "-d"))
        self.write("compose.yaml", 'services: {web: {image: nginx, ports: ["80"]}}')
        self.compose("up", "-d")
        node_port = self.kubectl("get", "services", "-o=jsonpath={..nodePort}").stdout
        self.assertEqual(self.address("web").split(":")[1], node_port)
        self.assertIn("nginx-ok", page(self.address("web")))
