"""The checks of `keelson undo` before and after its writes."""

import json
import re
import time

import lab
from history_lab import Case, claim, listed, manifest, workload

CLAIMS, VOLUMES = "persistentvolumeclaims", "persistentvolumes"


class Volumes(Case):
    def bind(self, name):
        """Creates a claim and the volume that an external provisioner would create for it."""
        made = self.create(claim(name, storageClassName="external"))["metadata"]
        self.create(manifest(
            "PersistentVolume", name, metadata={"annotations": {"pv.kubernetes.io/provisioned-by": "example.com/disk"}},
            spec={"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/unused"},
                  "storageClassName": "external", "persistentVolumeReclaimPolicy": "Delete",
                  "claimRef": {key: made[key] for key in ("namespace", "name", "uid")}}))
        lab.until(lambda: self.get(name, CLAIMS)["status"]["phase"] == "Bound", "the binding")

    def test_a_released_volume_never_gets_the_policy_delete(self):
        self.bind("kept")
        start = self.revision()
        self.patch("kept", {"spec": {"persistentVolumeReclaimPolicy": "Retain"}}, VOLUMES)
        self.kubectl("delete", "pvc/kept")
        lab.until(lambda: self.get("kept", VOLUMES)["status"]["phase"] == "Released", "the release")
        self.assertIn("would delete its data", self.fails("undo", "pv/kept", "--yes"))
        self.cluster.keelson("undo", "--user", "kubernetes-admin", "--since", start, "--yes")
        _, text = self.cluster.ask("GET", f"{self.path(VOLUMES)}?watch=1&resourceVersion={start}&timeoutSeconds=1")
        versions = [json.loads(line)["object"] for line in text.splitlines()]
        states = [(each["status"]["phase"], each["spec"]["persistentVolumeReclaimPolicy"])
                  for each in versions if each["metadata"]["name"] == "kept"]
        self.assertNotIn(("Released", "Delete"), states)
        self.assertEqual(states[-1], ("Bound", "Delete"))

    def test_a_claim_is_not_deleted_by_name(self):
        self.bind("used")
        self.assertIn("does not delete it", self.fails("undo", "pvc/used", "--yes", "--force"))
        self.assertNotIn("deletionTimestamp", self.get("used", CLAIMS)["metadata"])

    def test_a_volume_that_stays_terminating_is_a_failure(self):
        self.bind("leaving")
        self.delete("leaving", VOLUMES)
        self.assertIn("cannot be canceled", self.fails("undo", "pv/leaving", "--yes"))

    def test_a_claim_whose_owner_is_gone_outlives_its_protection(self):
        uid = self.create(manifest("ConfigMap", "owner"))["metadata"]["uid"]
        owners = [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}]
        self.create(claim("orphan") | {"metadata": {"name": "orphan", "ownerReferences": owners}})
        self.kubectl("annotate", "pvc/orphan", "keelson.dev/protected=true")
        self.delete("owner", "configmaps")
        self.keelson("undo", "pvc/orphan", "--yes")
        self.assertNotIn("ownerReferences", self.get("orphan", CLAIMS)["metadata"])

    def test_a_scale_down_that_deletes_a_claim_is_a_conflict(self):
        self.create(workload("db", 0, "StatefulSet", {
            "volumeClaimTemplates": [claim("v")], "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}))
        self.kubectl("scale", "sts/db", "--replicas=1")
        self.wait("db-0")
        self.assertRegex(self.fails("undo", "sts/db", "--yes"), r"(?s)1 stopped.*v-db-0 .*is deleted.*Conflicts:.*v-db-0")
        self.assertEqual(self.get("db", "statefulsets")["spec"]["replicas"], 1)


class Workloads(Case):
    def ready_apps(self):
        return sorted(pod["metadata"]["labels"]["app"] for pod in self.get("")["items"] if lab.ready(pod))

    def test_unfinished_rollouts_return_with_their_ready_pods(self):
        partition = {"updateStrategy": {"rollingUpdate": {"partition": 1}}}
        self.create(workload("paused"), workload("stuck"), workload("held", 1, "StatefulSet", partition),
                    workload("broken", image="absent"))
        for name in "deploy/paused", "deploy/stuck", "sts/held":
            self.kubectl("wait", name, "--for=jsonpath={.status.readyReplicas}=1")
        self.kubectl("rollout", "pause", "deploy/paused")
        self.kubectl("set", "image", "deploy/stuck", "sts/held", "main=absent")
        self.kubectl("wait", "deploy/stuck", "--for=jsonpath={.status.replicas}=2")
        self.kubectl("wait", "sts/held", "--for=jsonpath={.status.observedGeneration}=2")
        self.kubectl("delete", "namespace", self.namespace)
        print(self.keelson("undo", f"ns/{self.namespace}", "--yes"))
        self.assertEqual(self.ready_apps(), ["held", "paused", "stuck"])


class Quota(Case):
    def test_pods_that_cannot_return_are_predicted_and_reported(self):
        self.create(workload("web"))
        self.kubectl("rollout", "status", "deploy/web")
        self.create(manifest("ResourceQuota", "cpu", spec={"hard": {"requests.cpu": "1"}}))
        lab.until(lambda: self.get("cpu", "resourcequotas")["status"].get("used"), "the quota's status")
        self.kubectl("delete", "deploy/web")
        self.assertIn("must specify requests.cpu", self.fails("undo", "deploy/web", "--dry-run"))
        self.assertRegex(self.fails("undo", "deploy/web", "--yes", "--timeout=1s"), "Not undone: deployment.apps/web .*0 of 1 pods")


class Namespaces(Case):
    def test_one_that_a_tool_created_again_gets_its_contents_back(self):
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce-")
        self.create(manifest("ConfigMap", "content", data={"a": "1"}))
        self.kubectl("delete", "namespace", self.namespace)
        self.kubectl("create", "namespace", self.namespace, "--as=tool", "--as-group=system:masters")
        revision = re.search(r"--revision (\d+)", self.fails("undo", f"ns/{self.namespace}", "--yes", "--force"))[1]
        self.keelson("undo", "--revision", revision, "--yes")
        self.assertEqual(self.data("content"), {"a": "1"})


class Manifests(Case):
    def test_the_deletions_just_before_that_of_a_namespace_are_named(self):
        self.create(manifest("ConfigMap", "first", data={"a": "1"}))
        self.kubectl("delete", "cm/first", f"ns/{self.namespace}")
        output = self.keelson("undo", f"ns/{self.namespace}", "--yes")
        self.assertIn("deleted configmap/first just before", output)
        self.cluster.keelson(*re.search("run 'keelson (.*)'", output)[1].split(), "--yes")
        self.assertEqual(self.data("first"), {"a": "1"})


class Operators(Case):
    OPERATOR = ("--as=system:serviceaccount:operators:caches", "--as-group=system:masters")

    def setUp(self):
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        self.apply(manifest("CustomResourceDefinition", "caches.checks.test", "apiextensions.k8s.io/v1", spec={
            "group": "checks.test", "scope": "Namespaced", "names": {"kind": "Cache", "plural": "caches"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}))
        self.kubectl("wait", "crd/caches.checks.test", "--for=condition=Established")
        self.caches = f"/apis/checks.test/v1/namespaces/{self.namespace}/caches"

    def cache(self, name, **fields):
        return self.cluster.call("POST", self.caches, manifest("Cache", name, "checks.test/v1", **fields))

    def change(self, name, patch, *flags):
        self.kubectl("patch", f"caches.checks.test/{name}", "--type=merge", "-p", json.dumps(patch), *flags)

    def test_what_a_finalizer_deleted_returns(self):
        uid = self.cache("a", spec={"instances": 1},
                         metadata={"finalizers": ["checks.test/data"]})["metadata"]["uid"]
        owned = claim("owned")
        owned["metadata"]["ownerReferences"] = [{"apiVersion": "checks.test/v1", "kind": "Cache", "name": "a", "uid": uid}]
        self.create(owned, claim("unowned"))
        self.cluster.call("DELETE", f"{self.caches}/a")
        self.kubectl("delete", "pvc/owned", "pvc/unowned", *self.OPERATOR)
        self.change("a", {"metadata": {"finalizers": None}}, *self.OPERATOR)
        self.keelson("undo", "cache/a", "--yes")
        self.assertEqual([each["metadata"]["name"] for each in self.get("", CLAIMS)["items"]], ["owned", "unowned"])
        self.change("a", {"spec": {"instances": 3}})
        self.assertIn("reducing spec.instances", self.fails("undo", "cache/a", "--yes"))

    def test_the_status_returns(self):
        self.cache("b")
        self.change("b", {"status": {"phase": "Succeeded"}}, *self.OPERATOR)
        self.cluster.call("DELETE", f"{self.caches}/b")
        self.keelson("undo", "cache/b", "--yes")
        self.assertEqual(self.cluster.call("GET", f"{self.caches}/b").get("status"), {"phase": "Succeeded"})

    def test_an_annotation_by_the_operator_is_not_the_last_change(self):
        self.cache("c", spec={"size": 3})
        self.change("c", {"spec": {"size": 0}})
        self.change("c", {"metadata": {"annotations": {"seen": "0"}}}, *self.OPERATOR)
        output = self.keelson("undo", "cache/c", "--yes")
        self.assertEqual(self.cluster.call("GET", f"{self.caches}/c")["spec"], {"size": 3})
        self.assertIn("kubernetes-admin changed it", output)


class Writes(Case):
    def test_field_managers_survive_a_second_undo(self):
        self.kubectl("apply", "--server-side", "-f-", input=listed(manifest("ConfigMap", "applied", data={"a": "1"})))
        for _ in range(2):
            self.delete("applied", "configmaps")
            self.keelson("undo", "cm/applied", "--yes")
        self.kubectl("apply", "--server-side", "-f-", input=listed(manifest("ConfigMap", "applied", data={"a": "2"})))
        self.assertEqual(self.data("applied"), {"a": "2"})

    def test_the_template_generation_of_a_daemon_set_is_not_reverted(self):
        made = workload("agent", kind="DaemonSet")
        del made["spec"]["replicas"]
        self.create(made)
        self.kubectl("rollout", "status", "ds/agent")
        self.kubectl("set", "image", "ds/agent", "main=absent")
        self.assertNotIn("generation", self.keelson("undo", "ds/agent", "--yes"))

    def test_a_pod_that_names_a_controller_is_recorded_and_restored(self):
        uid = self.create(manifest("ConfigMap", "owner"))["metadata"]["uid"]
        pod = lab.pod("owned", "true", nodeSelector={"absent": "true"})
        pod["metadata"]["ownerReferences"] = [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid, "controller": True}]
        self.create(pod)
        self.delete("owned")
        self.keelson("undo", "pod/owned", "--yes")
        self.assertIsNotNone(self.get("owned"))

    @lab.slow(10)
    def test_an_unavailable_webhook_is_retried_until_the_timeout(self):
        self.create(manifest("Secret", "checked", metadata={"labels": {"webhook": "down"}}))
        self.delete("checked", "secrets")
        self.apply(manifest("ValidatingWebhookConfiguration", "down", "admissionregistration.k8s.io/v1", webhooks=[{
            "name": "down.checks.test", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": {"service": {"namespace": self.namespace, "name": "absent"}},
            "objectSelector": {"matchLabels": {"webhook": "down"}},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]}]))
        self.addCleanup(self.kubectl, "delete", "validatingwebhookconfiguration", "down")
        start = time.monotonic()
        self.assertIn("failed calling webhook", self.fails("undo", "secret/checked", "--yes", "--timeout=9s"))
        self.assertGreater(time.monotonic() - start, 9)
