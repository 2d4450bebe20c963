"""Extended resources from DRA drivers and device plugins, the choice of their node, and the pod resources API."""

import os
import signal

import lab
import plugins
from test_devices import DEVICE
from test_resource_claims import API, DRIVER, pod, spec

RESOURCE, IMPLICIT = "keelson.test/gpu", "deviceclass.resource.kubernetes.io/card"
REPORT = "env | grep ^CARD_ | sort; echo done"
KEEP_RUNNING = f"trap exit TERM; {REPORT}; sleep 3600 & wait"


def limits(count, resource=RESOURCE):
    return {"limits": {resource: str(count)}}


def requesting(name, count, resource=RESOURCE, script=KEEP_RUNNING, **fields):
    return lab.pod(name, script, main={"resources": limits(count, resource)}, **fields)


class TwoNodes(lab.Case):
    """n1 has a DRA driver with three devices. Each test may add devices to n2."""

    flags = ("--nodes=2",)
    own_host = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.claims = f"{API}/namespaces/{cls.namespace}/resourceclaims"
        cls.driver = plugins.DRADriver(cls.cluster, "n1", DEVICE)
        cls.driver.start()
        cls.addClassCleanup(cls.driver.stop)
        cls.cluster.call("POST", f"{API}/deviceclasses", {"metadata": {"name": "card"}, "spec": {"extendedResourceName": RESOURCE}})
        cls.offer("n1", [{"name": name, "attributes": {"size": {"int": 1}}} for name in ("x", "y", "z")])

    @classmethod
    def offer(cls, node, devices):
        cls.cluster.call("POST", f"{API}/resourceslices", {"metadata": {"name": node}, "spec": {
            "driver": DRIVER, "nodeName": node, "devices": devices,
            "pool": {"name": node, "generation": 1, "resourceSliceCount": 1}}})

    def tearDown(self):
        names = [each["metadata"]["name"] for each in self.get("")["items"]]
        for name in names:
            self.delete(name)
        for name in names:
            self.wait_gone(name)
        self.cluster.call("DELETE", self.claims)
        self.cluster.ask("DELETE", f"{API}/resourceslices/n2")
        lab.until(lambda: not self.claim_names(), lambda: f"the deletion of {self.claim_names()}")
        self.assertEqual((self.driver.prepared, self.driver.violations), ({}, []))

    def claim_names(self):
        return [each["metadata"]["name"] for each in self.cluster.call("GET", self.claims)["items"]]

    def output(self, name, container="main"):
        return self.wait_log(name, "done\n", container=container).splitlines()[:-1]

    def node_of(self, name):
        return self.wait(name, lambda found: "nodeName" in found["spec"])["spec"]["nodeName"]

    def wait_pending(self, name, text):
        self.wait(name, lambda found: any(each.get("reason") == "Unschedulable" and text in each["message"]
                                          for each in found["status"].get("conditions", [])))

    def start_plugin(self, node, devices):
        plugin = plugins.DevicePlugin(plugins.kubelet_directory(self.cluster, node), RESOURCE, devices,
                                      lambda ids: {1: plugins.entries({f"CARD_{each}": "plugin" for each in ids})})
        plugin.register()
        self.addCleanup(self.stop_plugin, plugin, node)
        self.wait_allocatable(node, sum(devices.values()))
        return plugin

    def stop_plugin(self, plugin, node):
        plugin.stop()
        self.wait_allocatable(node, 0)

    def wait_allocatable(self, node, count):
        lab.until(lambda: self.get(node, "nodes")["status"]["allocatable"].get(RESOURCE) == str(count), f"{count} devices on {node}")

    def ask(self, node, method, request=None):
        path = f"{plugins.kubelet_directory(self.cluster, node)}/pod-resources/kubelet.sock"
        with plugins.grpc.insecure_channel(f"unix:{path}") as channel:
            call = channel.unary_unary(f"/v1.PodResourcesLister/{method}", plugins.encode, plugins.Message)
            return call(request or {}, timeout=lab.DEADLINE_SECONDS, wait_for_ready=True)

    def test_the_node_with_the_first_alternative_is_preferred(self):
        self.offer("n2", [{"name": f"big{index}", "attributes": {"size": {"int": 8}}} for index in range(4)])
        options = [{"name": f"size{size}", "deviceClassName": "card", "selectors": [
            {"cel": {"expression": f"device.attributes['{DRIVER}'].size == {size}"}}]} for size in (8, 1)]
        for name in "p0", "p1", "p2", "p3":
            self.cluster.call("POST", self.claims, {"metadata": {"name": name}, "spec": {
                "devices": {"requests": [{"name": "r", "firstAvailable": options}]}}})
            self.create(pod(name, resourceClaimName=name))
            self.assertEqual(self.node_of(name), "n2")

    def test_a_selector_that_fails_on_one_node_keeps_the_pod_pending(self):
        self.offer("n2", [{"name": "plain"}])
        self.cluster.call("POST", self.claims, {"metadata": {"name": "sized"}, "spec": spec(f"device.attributes['{DRIVER}'].size == 1")})
        self.create(pod("faulty", resourceClaimName="sized"))
        self.wait_pending("faulty", "CEL runtime error")
        self.assertIn("CEL runtime error", self.cluster.keelson("why", "-n", self.namespace, "pod/faulty", check=False).stdout)

    def test_init_containers_reuse_devices_and_the_claim_is_deleted_with_the_last_container(self):
        initial = [lab.container("first", REPORT, resources=limits(3)),
                   lab.container("sidecar", KEEP_RUNNING, resources=limits(1), restartPolicy="Always")]
        self.create(requesting("job", 1, script=REPORT, initContainers=initial, restartPolicy="Never"))
        status = self.wait("job", lab.phase("Succeeded"))["status"]["extendedResourceClaimStatus"]
        devices = [f"CARD_{name}=container-{index}-request-0" for index, name in enumerate("xyz")]
        self.assertEqual([self.output("job", "first"), self.output("job")], [devices, devices[2:]])
        self.assertIn({"containerName": "sidecar", "resourceName": RESOURCE, "requestName": "container-1-request-0"},
                      status["requestMappings"])
        lab.until(lambda: not self.claim_names(), "the deletion of the claim")

    def test_pods_use_a_device_plugin_where_there_is_one_and_the_driver_elsewhere(self):
        self.stop_plugin(self.start_plugin("n1", {"old": True}), "n1")
        self.start_plugin("n2", {"a": True, "b": True})
        self.create(requesting("one", 2), requesting("two", 2))
        names = {self.node_of(name): name for name in ("one", "two")}
        self.assertEqual(self.output(names["n1"]), ["CARD_x=container-0-request-0", "CARD_y=container-0-request-0"])
        self.assertEqual(self.output(names["n2"]), ["CARD_a=plugin", "CARD_b=plugin"])
        self.assertEqual([self.get(names["n1"])["status"]["extendedResourceClaimStatus"]["resourceClaimName"]], self.claim_names())
        self.create(requesting("three", 2))
        self.wait_pending("three", "cannot allocate all claims")
        self.delete(names["n1"])
        self.assertEqual(len(self.output("three")), 2)

    def test_a_quota_counts_each_device_once_and_delays_a_pod(self):
        names = [f"requests.{RESOURCE}", f"requests.{IMPLICIT}", "card.deviceclass.resource.k8s.io/devices"]
        self.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "cards"}, "spec": {"hard": dict.fromkeys(names, "2")}})
        self.addCleanup(self.delete, "cards", "resourcequotas")

        def wait_used(count):
            lab.until(lambda: self.get("cards", "resourcequotas")["status"].get("used") == dict.fromkeys(names, str(count)),
                      lambda: f"{count} in {self.get('cards', 'resourcequotas')['status']}")
        wait_used(0)
        self.create(requesting("implicit", 1, IMPLICIT))
        self.assertEqual(self.output("implicit"), ["CARD_x=container-0-request-0"])
        wait_used(1)
        self.create(requesting("explicit", 1, schedulingGates=[{"name": "keelson.test/later"}]))
        self.patch("cards", {"spec": {"hard": {names[2]: "1"}}}, "resourcequotas")
        lab.until(lambda: self.get("cards", "resourcequotas")["status"]["hard"][names[2]] == "1", "the lower limit")
        self.kubectl("patch", "pod", "explicit", "--type=merge", "-p", '{"spec": {"schedulingGates": null}}')
        self.wait_pending("explicit", "exceeded quota: cards")
        self.patch("cards", {"spec": {"hard": {names[2]: "2"}}}, "resourcequotas")
        self.assertEqual(self.output("explicit"), ["CARD_y=container-0-request-0"])
        wait_used(2)

    def test_the_pod_resources_api_lists_the_devices_of_a_plugin(self):
        def devices(message, field):
            return [(each.text(1), each.texts(2), each.message(3).message(1).number(1)) for each in message.messages(field)]
        self.start_plugin("n2", {"a": True, "b": True, "sick": False})
        initial = [lab.container("first", "true"), lab.container("sidecar", KEEP_RUNNING, restartPolicy="Always")]
        self.create(requesting("user", 1, nodeName="n2", initContainers=initial),
                    lab.pod("ended", "true", nodeName="n2", restartPolicy="Never"))
        self.assertEqual(self.output("user"), ["CARD_b=plugin"])
        self.wait("ended", lab.phase("Succeeded"))

        def listed():
            return [(each.text(1), [(container.text(1), devices(container, 2)) for container in each.messages(3)])
                    for each in self.ask("n2", "List").messages(1) if each.text(2) == self.namespace]
        lab.until(lambda: listed() == [("user", [("sidecar", []), ("main", [(RESOURCE, ["b"], 1)])])], lambda: str(listed()))
        self.assertEqual(devices(self.ask("n2", "GetAllocatableResources"), 1), [(RESOURCE, ["a"], 1), (RESOURCE, ["b"], 1)])
        with self.assertRaisesRegex(plugins.grpc.RpcError, "pod user in namespace other not found"):
            self.ask("n2", "Get", {1: "user", 2: "other"})

    def test_the_pod_resources_api_lists_the_devices_of_a_claim_after_a_restart_of_the_agent(self):
        self.create(lab.pod("pair", containers=[lab.container(name, KEEP_RUNNING, resources=limits(1)) for name in ("main", "other")]))
        claim = self.wait("pair")["status"]["extendedResourceClaimStatus"]["resourceClaimName"]
        starts = self.cluster.log("n1").count("node agent started")
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)
        lab.until(lambda: self.cluster.log("n1").count("node agent started") > starts, "a new agent")
        found = [(container.text(1), used.text(2), used.text(3), device.text(2), device.text(3), device.text(4), device.message(1).text(1))
                 for container in self.ask("n1", "Get", {1: "pair", 2: self.namespace}).message(1).messages(3)
                 for used in container.messages(5) for device in used.messages(4)]
        self.assertEqual(found, [(name, claim, self.namespace, DRIVER, "n1", device, f"{DRIVER}/card={device}")
                                 for name, device in (("main", "x"), ("other", "y"))])
