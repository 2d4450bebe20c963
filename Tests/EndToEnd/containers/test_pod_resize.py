"""In-place resizing of pods with pod-level resources, and its admission and accounting."""

import json

import lab

PRINT_LIMIT = "cd /sys/fs/cgroup; cat memory.max memory/memory.limit_in_bytes 2>/dev/null; true"


def memory(amount):
    return {"requests": {"memory": amount}, "limits": {"memory": amount}}


class Case(lab.Case):
    def resize(self, name, **spec):
        """Returns the pod as soon as its conditions say that the resize has been applied."""
        generation = self.patch(f"{name}/resize", {"spec": spec})["metadata"]["generation"]
        return self.wait(name, lambda pod: pod["status"].get("observedGeneration") == generation and lab.ready(pod)
                         and not any("Resize" in each["type"] for each in pod["status"]["conditions"]))

    def refusal(self, name, **spec):
        _, text = self.cluster.ask("PATCH", self.path("pods", f"{name}/resize"), {"spec": spec}, "application/strategic-merge-patch+json")
        return json.loads(text)

    def memory_limit(self, name, container="main"):
        return int(self.kubectl("exec", name, "-c", container, "--", "sh", "-c", PRINT_LIMIT).stdout)


class PodLevelResources(Case):
    def test_a_pod_grows_and_shrinks_in_place(self):
        restarting = lab.container("restarting", resizePolicy=[{"resourceName": "memory", "restartPolicy": "RestartContainer"}])
        self.create(lab.pod("shared", containers=[lab.container(), restarting], resources=memory("64Mi")))
        self.wait("shared")
        for restarts, mebibytes in enumerate((128, 48), 1):
            pod = self.resize("shared", resources=(wanted := memory(f"{mebibytes}Mi")))
            self.assertEqual((pod["status"]["resources"], pod["status"]["allocatedResources"]), (wanted, wanted["requests"]))
            self.assertEqual([(each["restartCount"], each["resources"]) for each in pod["status"]["containerStatuses"]],
                             [(0, {}), (restarts, {})])
            self.assertEqual([self.memory_limit("shared", name) for name in ("main", "restarting")], [mebibytes << 20] * 2)

    def test_each_step_of_a_resize_has_an_event(self):
        def reasons():
            return sorted(each["reason"] for each in self.events("steps") if each["reason"].startswith("Resize"))
        self.create(lab.pod("steps", "dd if=/dev/zero of=/dev/shm/fill bs=1M count=40; exec sleep 3600", resources=memory("64Mi")))
        self.wait_log("steps", "records out")
        self.patch("steps/resize", {"spec": {"resources": memory("24Mi")}})
        lab.until(lambda: reasons() == ["ResizeError", "ResizeStarted"], lambda: str(reasons()))
        self.kubectl("exec", "steps", "--", "rm", "/dev/shm/fill")
        lab.until(lambda: reasons() == ["ResizeCompleted", "ResizeError", "ResizeStarted"], lambda: str(reasons()))

    def test_a_refused_decrease_changes_no_container(self):
        """Each container is below the new limit, but together they exceed it."""
        names = ("first", "second")
        fill = "dd if=/dev/zero of=/dev/shm/{} bs=1M count=25; exec sleep 3600"
        self.create(lab.pod("refused", containers=[lab.container(name, fill.format(name)) for name in names], resources=memory("100Mi")))
        for name in names:
            self.wait_log("refused", "records out", container=name)
        self.patch("refused/resize", {"spec": {"resources": memory("40Mi")}})
        self.wait("refused", lambda pod: "below current usage" in str(pod["status"]))
        self.assertEqual([self.memory_limit("refused", name) for name in names], [100 << 20] * 2)

    def test_a_container_is_resized_within_its_pods_amounts(self):
        self.create(lab.pod("inner", main={"resources": memory("32Mi")}, resources=memory("64Mi")))
        self.wait("inner")
        pod = self.resize("inner", containers=[{"name": "main", "resources": memory("48Mi")}])
        self.assertEqual((lab.status(pod)["resources"], pod["status"]["resources"], self.memory_limit("inner")),
                         (memory("48Mi"), memory("64Mi"), 48 << 20))
        for spec, message in [({"containers": [{"name": "main", "resources": memory("96Mi")}]}, "less than or equal to pod limits of 64Mi"),
                              ({"resources": {"limits": None}}, "pod-level resource limits cannot be removed")]:
            self.assertIn(message, self.refusal("inner", **spec)["message"])

    def test_a_resize_beyond_the_node_is_forbidden(self):
        self.create(lab.pod("large", main={"resources": {"requests": {"cpu": "10m"}}}))
        self.wait("large")
        status = self.refusal("large", containers=[{"name": "main", "resources": {"requests": {"cpu": "6000"}}}])
        self.assertEqual((status.get("code"), status.get("details", {}).get("causes")), (403, [{"reason": "NodeCapacity"}]))
        self.assertIn("node didn't have enough allocatable resources: cpu, requested: 6000000", status["message"])


class Accounting(Case):
    def wait_used(self, resource, amount):
        lab.until(lambda: self.get("quota", "resourcequotas")["status"].get("used", {}).get(resource) == amount,
                  lambda: self.get("quota", "resourcequotas"))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "quota"},
                    "spec": {"hard": {"limits.memory": "100Ti", "requests.storage": "100Ti"}}})

    def test_a_pod_holds_its_old_amounts_until_it_has_shrunk(self):
        node = self.get("", "nodes")["items"][0]
        most = f"{int(node['status']['allocatable']['memory'].removesuffix('Ki')) * 6 // 10240 | 1}Mi"
        selector = {"kubernetes.io/hostname": node["metadata"]["labels"]["kubernetes.io/hostname"]}
        self.create(lab.pod("full", "dd if=/dev/zero of=/dev/shm/fill bs=1M count=40; exec sleep 3600",
                            resources=memory(most), nodeSelector=selector))
        self.wait_log("full", "records out")
        self.wait("full")
        self.patch("full/resize", {"spec": {"resources": memory("24Mi")}})
        status = self.wait("full", lambda pod: "memory limit (25165824) below current usage" in str(pod["status"]))["status"]
        self.assertEqual((status["resources"], status["allocatedResources"]), (memory(most), {"memory": "24Mi"}))
        self.wait_used("limits.memory", most)
        self.create(lab.pod("next", resources=memory(most), nodeSelector=selector))
        self.wait("next", lambda pod: "Insufficient memory" in str(pod["status"]))
        self.kubectl("exec", "full", "--", "rm", "/dev/shm/fill")
        self.wait("next")
        self.delete("next")
        self.wait_used("limits.memory", "24Mi")

    def test_a_claim_is_charged_for_its_allocated_size(self):
        self.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "storageClassName": "", "resources": {"requests": {"storage": "1Mi"}}}})
        self.patch("data/status", {"status": {"allocatedResources": {"storage": "9Mi"}}}, "persistentvolumeclaims")
        self.wait_used("requests.storage", "9Mi")
