"""MutatingAdmissionPolicy, and the type checks of policies."""

import json

from input_lab import MAPS, MERGE, PODS, Case, pod, until

API = "/apis/admissionregistration.k8s.io/v1"


def applied(expression):
    return {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": expression}}


def patched(expression):
    return {"patchType": "JSONPatch", "jsonPatch": {"expression": expression}}


def policy(resource, *mutations, **spec):
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": [resource]}
    return {"metadata": {"name": "p"}, "spec": {
        "matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never", "mutations": mutations, **spec}}


class MutatingPolicies(Case):
    def bind(self, body, **binding):
        for plural, each in (("mutatingadmissionpolicies", body), ("mutatingadmissionpolicybindings", {
                "metadata": {"name": "p"}, "spec": {"policyName": "p", **binding}})):
            self.expect(201, "POST", f"{API}/{plural}", each)
            self.addCleanup(self.expect, 200, "DELETE", f"{API}/{plural}/p")

    def result(self, path, body, holds):
        found = []
        until(lambda: found.append(json.loads(self.send("POST", f"{path}?dryRun=All", body)[1])) or holds(found[-1]), found)
        return found[-1]

    def test_an_applied_container_is_merged_by_name_and_gets_defaults(self):
        self.bind(policy("pods", applied(
            "Object{spec: Object.spec{containers: [Object.spec.containers{name: 'sidecar', image: 'b:1'}]}}")))
        found = self.result(PODS, pod("a"), lambda found: len(found["spec"]["containers"]) == 2)
        self.assertEqual({each["name"]: each["imagePullPolicy"] for each in found["spec"]["containers"]},
                         {"c": "Always", "sidecar": "IfNotPresent"})

    def test_a_json_patch_uses_parameters_and_applies_to_updates(self):
        self.expect(201, "POST", MAPS, {"metadata": {"name": "settings", "labels": {"a": "b"}}, "data": {"team": "blue"}})
        self.bind(policy("configmaps", patched(
            "[JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('x.test/team'), value: params.data.team}]"),
            paramKind={"apiVersion": "v1", "kind": "ConfigMap"}),
            paramRef={"name": "settings", "namespace": "v", "parameterNotFoundAction": "Deny"})
        self.result(MAPS, {"metadata": {"name": "a", "labels": {"a": "b"}}}, lambda found: "x.test/team" in found["metadata"].get("labels", {}))
        updated = json.loads(self.expect(200, "PATCH", f"{MAPS}/settings", {"data": {"other": "1"}}, MERGE))
        self.assertEqual(updated["metadata"]["labels"], {"a": "b", "x.test/team": "blue"})

    def test_a_failing_mutation_refuses_the_request(self):
        self.bind(policy("configmaps", patched("[JSONPatch{op: 'remove', path: '/data/absent'}]")))
        found = self.result(MAPS, {"metadata": {"name": "a"}}, lambda found: found["kind"] == "Status")
        self.assertRegex(found["message"], "MutatingAdmissionPolicy 'p'.*/data/absent.* cannot be applied")

    def test_pod_security_checks_the_mutated_pod(self):
        self.expect(201, "POST", "/api/v1/namespaces", {"metadata": {"name": "baseline", "labels": {
            "pod-security.kubernetes.io/enforce": "baseline"}}})
        self.bind(policy("pods", applied("Object{spec: Object.spec{hostPID: true}}")))
        self.result("/api/v1/namespaces/baseline/pods", pod("a"), lambda found: "PodSecurity" in found.get("message", ""))

    def test_an_expression_of_another_type_is_refused(self):
        self.expect(422, "POST", f"{API}/mutatingadmissionpolicies", policy("pods", applied("1 + 1")))


class TypeChecking(Case):
    def test_a_policy_is_checked_against_a_custom_kind_that_has_no_status(self):
        path, custom = self.define("things", {"type": "object", "properties": {"size": {"type": "integer"}}})
        self.expect(201, "POST", path, custom)
        rule = {"apiGroups": [custom["apiVersion"].split("/")[0]], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["things"]}
        self.expect(201, "POST", f"{API}/validatingadmissionpolicies", {"metadata": {"name": "p"}, "spec": {
            "matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "object.spec.sise > 1"}]}})
        until(lambda: "sise" in json.dumps(self.cluster.get(f"{API}/validatingadmissionpolicies/p")["status"]), "no warning")
