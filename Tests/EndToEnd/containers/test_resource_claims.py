"""Dynamic Resource Allocation, from a claim to the device in a container."""

import json
import os
import signal
import threading

import lab
import plugins
from test_devices import DEVICE, SCRIPT

API, DRIVER = plugins.DRADriver.API, plugins.DRADriver.NAME


def pod(name, **claim):
    return lab.pod(name, SCRIPT, main={"resources": {"claims": [{"name": "card"}]}},
                   resourceClaims=[{"name": "card", **(claim or {"resourceClaimTemplateName": "any"})}])


def spec(*expressions):
    selectors = [{"cel": {"expression": text}} for text in expressions]
    return {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "card", "selectors": selectors}}]}}


class Claims(lab.Case):
    flags = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.claims = f"{API}/namespaces/{cls.namespace}/resourceclaims"
        cls.driver = plugins.DRADriver(cls.cluster, "n1", DEVICE)
        cls.driver.start()
        cls.addClassCleanup(cls.driver.stop)
        devices = [{"name": name, "capacity": {"memory": {"value": size}}} for name, size in (("a", "1Gi"), ("b", "8Gi"))]
        for path, name, body in (
                ("deviceclasses", "card", {"selectors": [{"cel": {"expression": f"device.driver == '{DRIVER}'"}}]}),
                ("resourceslices", "n1", {"driver": DRIVER, "nodeName": "n1", "devices": devices,
                                          "pool": {"name": "n1", "generation": 1, "resourceSliceCount": 1}}),
                (f"namespaces/{cls.namespace}/resourceclaimtemplates", "any", {"spec": spec()})):
            cls.cluster.call("POST", f"{API}/{path}", {"metadata": {"name": name}, "spec": body})

    def tearDown(self):
        for each in self.get("")["items"]:
            self.delete(each["metadata"]["name"])
            self.wait_gone(each["metadata"]["name"])
        lab.until(lambda: not any(claim["status"] for claim in self.cluster.call("GET", self.claims)["items"]), "free devices")
        self.assertEqual((self.driver.prepared, self.driver.violations), ({}, []))

    def output(self, name):
        return self.wait_log(name, "done\n").splitlines()[:-1]

    def start(self, manifest):
        self.create(manifest)
        return self.output(manifest["metadata"]["name"])

    def wait_unschedulable(self, name):
        self.wait(name, lambda found: any(each.get("reason") == "Unschedulable" for each in found["status"].get("conditions", [])))

    def kill(self, process):
        old = self.cluster.pid(process)
        os.kill(old, signal.SIGKILL)
        return old

    def test_a_device_has_one_pod_across_restarts_of_the_agent(self):
        self.assertEqual(self.start(pod("first")), ["a", "opened"])
        self.kill("n1")
        self.assertEqual(self.start(pod("second")), ["b", "opened"])
        self.create(pod("third"))
        self.wait_unschedulable("third")
        self.kill("n1")
        self.delete("first")
        self.assertEqual(self.output("third"), ["a", "opened"])
        self.assertEqual(lab.status(self.get("second"))["restartCount"], 0)

    def test_the_agent_is_killed_before_it_reads_each_response(self):
        pending = {"NodePrepareResources", "NodeUnprepareResources"}

        def kill_once(method):
            if method in pending:
                pending.remove(method)
                self.kill("n1")
        self.driver.hook = kill_once
        self.assertEqual(self.start(pod("first")), ["a", "opened"])
        self.delete("first")
        self.wait_gone("first")
        self.assertEqual(pending, set())

    def test_a_device_waits_for_a_pod_that_was_deleted_by_force(self):
        for name in "first", "second":
            self.start(pod(name))
        self.create(pod("third"))
        agent = self.cluster.pid("n1")
        os.kill(agent, signal.SIGSTOP)
        self.delete("first", gracePeriodSeconds=0)
        self.wait("third", lambda found: "nodeName" in found["spec"])
        os.kill(agent, signal.SIGKILL)
        self.assertEqual(self.output("third"), ["a", "opened"])

    def test_a_claim_with_a_reused_name_waits_until_the_old_one_is_unprepared(self):
        claim, released = {"metadata": {"name": "reused"}, "spec": spec()}, threading.Event()
        old = self.cluster.call("POST", self.claims, claim)["metadata"]["uid"]
        self.start(pod("first", resourceClaimName="reused"))
        self.addCleanup(setattr, self.driver, "hook", lambda method: None)
        self.driver.hook = lambda method: released.wait()
        try:
            self.delete("first", gracePeriodSeconds=0)
            self.cluster.call("DELETE", f"{self.claims}/reused")
            lab.until(lambda: self.cluster.ask("POST", self.claims, claim)[0] == 201, "the deletion of the old claim")
            self.create(pod("again", resourceClaimName="reused"))
            message = f"old ResourceClaim with same name reused and different UID {old} still exists"
            lab.until(lambda: any(each["reason"] == "FailedPrepareDynamicResources" and message in each["message"]
                                  for each in self.events("again")), lambda: self.describe("again"))
        finally:
            released.set()
        self.assertEqual(self.output("again"), ["a", "opened"])

    def test_a_finished_pod_keeps_its_phase_and_its_claim_until_the_claim_is_unprepared(self):
        released = threading.Event()
        self.addCleanup(setattr, self.driver, "hook", lambda method: None)
        self.driver.hook = lambda method: method == "NodeUnprepareResources" and released.wait()
        try:
            self.create(lab.pod("job", "true", restartPolicy="Never", resourceClaims=[{"name": "card", "resourceClaimTemplateName": "any"}]))
            status = self.wait("job", lambda found: "terminated" in lab.status(found).get("state", {}))["status"]
            self.assertEqual(status["phase"], "Running")
            claim = self.cluster.call("GET", f"{self.claims}/{status['resourceClaimStatuses'][0]['resourceClaimName']}")
            self.assertIn("allocation", claim["status"])
        finally:
            released.set()
        self.wait("job", lab.phase("Succeeded"))

    def test_the_status_of_a_pod_is_not_written_before_its_claim_is_generated(self):
        created = self.create(pod("optional", resourceClaimTemplateName="missing"))
        # The scheduler has seen that pod when it reports a later one.
        self.create(lab.pod("later", nodeSelector={"no": "node"}))
        self.wait_unschedulable("later")
        created["status"]["resourceClaimStatuses"] = [{"name": "card"}]
        self.cluster.call("PUT", self.path("pods", "optional/status"), created)
        self.assertNotIn("opened", self.output("optional"))

    def test_a_shared_claim_stays_prepared_until_its_last_pod_ends(self):
        large = f"device.capacity['{DRIVER}'].memory.compareTo(quantity('4Gi')) > 0"
        self.cluster.call("POST", self.claims, {"metadata": {"name": "shared"}, "spec": spec(large)})
        for name in "first", "second":
            self.assertEqual(self.start(pod(name, resourceClaimName="shared")), ["b", "opened"])
        self.cluster.call("DELETE", f"{self.claims}/shared")
        self.delete("first")
        self.wait_gone("first")
        self.assertEqual(list(self.driver.prepared), ["b"])
        self.assertIn("deleted,allocated,reserved", self.kubectl("get", "resourceclaim", "shared").stdout)

    def test_a_container_that_does_not_name_the_claim_gets_no_device(self):
        manifest = pod("first")
        del manifest["spec"]["containers"][0]["resources"]
        self.assertNotIn("opened", self.start(manifest))

    def test_why_names_the_pod_that_delays_the_deletion_of_a_claim(self):
        self.cluster.call("POST", self.claims, {"metadata": {"name": "held"}, "spec": spec()})
        self.start(pod("holder", resourceClaimName="held"))
        self.cluster.call("DELETE", f"{self.claims}/held")
        self.assertIn("pod/holder still uses it", self.cluster.keelson("why", "-n", self.namespace, "resourceclaim/held", check=False).stdout)

    def test_each_unsupported_feature_causes_a_warning(self):
        device = {"name": "a", "allowMultipleAllocations": True, "bindingConditions": ["a"], "bindingFailureConditions": ["b"],
                  "taints": [{"key": "a", "effect": "NoExecute"}]}
        specs = {"ResourceSlice": {
            "driver": DRIVER, "nodeName": "n1", "devices": [device], "pool": {"name": "a", "generation": 1, "resourceSliceCount": 1}}}
        manifests = "".join(json.dumps({"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": "a"}, "spec": body})
                            for kind, body in specs.items())
        warnings = self.kubectl("create", "--dry-run=server", "-f-", input=manifests).stderr
        for field in "allowMultipleAllocations", "bindingConditions", "NoExecute":
            self.assertRegex(warnings, f"Warning: .*{field}")


class KilledDriver(lab.Case):
    flags = ()

    @lab.slow(40)
    def test_its_slices_are_deleted_although_its_socket_remains(self):
        driver = plugins.DRADriver(self.cluster, "n1", DEVICE)
        driver.start()
        lab.until(lambda: "registered a plugin" in self.cluster.log("n1"), "the registration")
        self.cluster.call("POST", f"{API}/resourceslices", {"metadata": {"name": "n1"}, "spec": {
            "driver": DRIVER, "nodeName": "n1", "pool": {"name": "n1", "generation": 1, "resourceSliceCount": 1}}})
        # gRPC removes its socket file when it stops, so the test moves the directory aside meanwhile.
        agent, registry = self.cluster.pid("n1"), f"{driver.root}/plugins_registry"
        os.kill(agent, signal.SIGSTOP)
        os.rename(registry, f"{registry}.aside")
        driver.stop()
        os.rename(f"{registry}.aside", registry)
        os.kill(agent, signal.SIGCONT)
        lab.until(lambda: self.cluster.ask("GET", f"{API}/resourceslices/n1")[0] == 404, "the deletion of the slice")
