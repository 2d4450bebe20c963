"""Specific inputs that are deep, long or expand."""

import contextlib
import json
import os
import signal
from pathlib import Path

from input_lab import (
    APPLY,
    DEFINITIONS,
    JSON,
    JSON_PATCH,
    MAPS,
    MERGE,
    OPEN,
    PODS,
    PROTOBUF,
    REVIEWS,
    STRATEGIC,
    TABLE,
    YAML,
    Case,
    Request,
    managed,
    nest,
    pod,
    until,
)

DRY = "?dryRun=All&fieldManager=m"
DEPLOYMENTS = "/apis/apps/v1/namespaces/v/deployments"


def deployment(name):
    template = {"metadata": {"labels": {"app": name}}, "spec": pod(name)["spec"]}
    return {"metadata": {"name": name}, "spec": {"selector": {"matchLabels": {"app": name}}, "template": template}}


def field(number, payload):
    """Encodes a length-delimited protobuf field."""
    head, length = [number << 3 | 2], len(payload)
    while length > 127:
        head.append(length & 127 | 128)
        length >>= 7
    return bytes([*head, length]) + payload


def keys(count, value):
    return {f"k{i}": value for i in range(count)}


class Limits(Case):
    def test_a_write_that_readers_cannot_parse_is_refused(self):
        self.expect(201, "POST", PODS, pod("deep"))
        patch = [{"op": "add", "path": "/metadata/managedFields/0/fieldsV1/f:z", "value": nest(252)}]
        self.expect(400, "PATCH", f"{PODS}/deep", patch, JSON_PATCH)
        path, item = self.define("deeps", OPEN)
        self.assertIn(b"nested deeper", self.expect(400, "POST", path, {**item, "spec": nest(252)}))
        self.expect(201, "POST", path, {**item, "spec": nest(230)})
        self.check_readable(path, "x")

    def test_an_apply_to_a_subresource_is_refused_if_clients_could_not_decode_it(self):
        self.expect(201, "POST", PODS, pod("typed"))
        for subresource, fields in [
            ("status", {"status": {"conditions": [
                {"type": "a.example/c", "status": "True", "lastTransitionTime": "never"}]}}),
            ("status", {"status": {"containerStatuses": [{"name": "c", "restartCount": 2**31}]}}),
            ("status", {"status": {"observedGeneration": 1.5}}),
            ("resize", {"spec": {"containers": [
                {"name": "c", "resources": {"requests": {"cpu": "much"}}}]}}),
            ("ephemeralcontainers", {"spec": {"ephemeralContainers": [
                {"name": "e", "image": "a", "securityContext": {"runAsUser": 0.5}}]}}),
        ]:
            with self.subTest(f"{subresource} {fields}"):
                self.expect(400, "PATCH", f"{PODS}/typed/{subresource}?fieldManager=m&force=true",
                            {**pod("typed"), "spec": {}, **fields}, APPLY)
                self.check_readable(PODS, "typed")

    def test_an_apply_of_an_invalid_scale_changes_nothing(self):
        self.expect(201, "POST", DEPLOYMENTS, deployment("scaled"))
        for replicas, code in ("3", 400), (1.5, 400), (2**63, 400), (2, 200):
            scale = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "scaled"},
                     "spec": {"replicas": replicas}}
            self.expect(code, "PATCH", f"{DEPLOYMENTS}/scaled/scale?fieldManager=m&force=true", scale, APPLY)
            self.assertEqual(self.cluster.get(f"{DEPLOYMENTS}/scaled")["spec"]["replicas"],
                             2 if code == 200 else 1)

    def test_a_status_in_the_annotations_of_an_older_version_stays_readable(self):
        path = "/apis/autoscaling/%s/namespaces/v/horizontalpodautoscalers"
        self.expect(201, "POST", path % "v1", {"metadata": {"name": "h"}, "spec": {
            "maxReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "a"}}})
        conditions = json.dumps([{"type": "A", "status": "True", "lastTransitionTime": "never"}])
        self.send("PATCH", path % "v1" + "/h/status", {"metadata": {"annotations": {
            "autoscaling.alpha.kubernetes.io/conditions": conditions}}}, MERGE)
        self.check_readable(path % "v2", "h")

    def test_an_apply_in_an_older_version_refuses_a_value_of_the_wrong_type(self):
        path = "/apis/autoscaling/v1/namespaces/v/horizontalpodautoscalers/typed"
        for percentage, code in (70, 201), ("50", 400):
            self.expect(code, "PATCH", f"{path}?fieldManager=m", {
                "apiVersion": "autoscaling/v1", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "typed"},
                "spec": {"maxReplicas": 2, "targetCPUUtilizationPercentage": percentage,
                         "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "b"}}}, APPLY)
            self.assertEqual(self.cluster.get(path)["spec"]["targetCPUUtilizationPercentage"], 70)

    def test_a_deadline_in_a_distant_century_crashes_no_controller(self):
        def conditions():
            return self.cluster.get(f"{DEPLOYMENTS}/future")["status"].get("conditions", [])

        self.expect(201, "POST", DEPLOYMENTS, deployment("future"))
        until(lambda: any(each["reason"] == "ReplicaSetUpdated" for each in conditions()), "no rollout")
        self.expect(200, "PATCH", f"{DEPLOYMENTS}/future/status", {"status": {"conditions": [
            {"type": "Progressing", "status": "True", "reason": "ReplicaSetUpdated",
             "lastUpdateTime": "9999-12-31T23:59:59Z"}]}}, MERGE)
        until(lambda: len(conditions()) == 2, "the controller has not restored the other condition")
        self.expect(200, "PATCH", f"{DEPLOYMENTS}/future", {"spec": {"replicas": 0}}, MERGE)
        until(lambda: self.cluster.get(f"{DEPLOYMENTS}/future")["status"]["observedGeneration"] == 2,
              "the controller has stopped")

    def test_the_deepest_object_of_an_earlier_release_stays_usable(self):
        self.cluster.run_etcdctl("put", "/registry/configmaps/v/old", json.dumps({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": "old", "namespace": "v", "uid": "old-uid",
                         "finalizers": ["a.example/f"], "managedFields": managed(nest(252))}}))
        self.check_readable(MAPS, "old")
        self.expect(200, "PATCH", f"{MAPS}/old", {"data": {"a": "b"}}, MERGE)
        self.check_deletable(MAPS, "old")

    def test_a_counter_that_overflowed_in_an_earlier_release_does_not_prevent_deletion(self):
        body = deployment("overflowed")
        body["metadata"] |= {"namespace": "v", "uid": "overflowed-uid", "finalizers": ["a.example/f"]}
        self.cluster.run_etcdctl("put", "/registry/deployments/v/overflowed", json.dumps({
            "apiVersion": "apps/v1", "kind": "Deployment", **body, "status": {"collisionCount": 2**31}}))
        path, patch = f"{DEPLOYMENTS}/overflowed", {"metadata": {"finalizers": None}}
        self.expect(200, "DELETE", path)
        # The result of a patch must be decodable, so the patch has to correct the counter too.
        self.assertIn("status.collisionCount", str(self.expect(422, "PATCH", path, patch, MERGE)))
        self.expect(200, "PATCH", path, patch | {"status": {"collisionCount": None}}, MERGE)
        self.expect(404, "GET", path)

    def test_an_object_leaves_room_for_its_deletion(self):
        def large(size):
            return {**pod("large", args=["x" * size]),
                    "metadata": {"name": "large", "finalizers": ["a.example/f"]}}
        for size in (1536 << 10) - 4000, 1700 << 10, 2800 << 10:
            self.expect(413, "POST", PODS, large(size))
        self.expect(201, "POST", PODS, large((1472 << 10) - 4000))
        self.check_deletable(PODS, "large")

    def test_a_name_that_does_not_fit_in_a_url_is_refused(self):
        self.expect(422, "POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/v/roles" + DRY,
                    {"metadata": {"name": " " * 400_000}})

    def test_a_json_patch_cannot_multiply_depth_or_size(self):
        self.expect(201, "POST", MAPS, {"metadata": {"name": "p"}, "data": {"a": "x" * 100_000}})
        start = [{"op": "add", "path": "/x", "value": {}}]
        copies = [{"op": "copy", "from": "/x", "path": "/x" + "/a" * 2**i} for i in range(17)]
        moves = [{"op": "add", "path": "/y", "value": nest(100, "a")},
                 {"op": "move", "from": "/x", "path": "/y" + "/a" * 100},
                 {"op": "move", "from": "/y", "path": "/x"}] * 100
        wide = [{"op": "copy", "from": "/data/a", "path": f"/data/k{i}"} for i in range(5000)]
        for code, patch in (400, copies), (400, moves), (413, wide):
            self.expect(code, "PATCH", f"{MAPS}/p", start + patch, JSON_PATCH)

    def test_a_path_without_a_namespace_is_not_found(self):
        for rest in "", "/log", "/exec", "/attach", "/portforward", "/proxy", "/status":
            self.expect(404, "GET", f"/api/v1/pods/x{rest}")
        review = {"spec": {"user": "system:node:n1", "groups": ["system:nodes"],
                           "resourceAttributes": {"verb": "get", "resource": "pods", "name": "x"}}}
        response = self.expect(201, "POST", REVIEWS.replace("self", ""), review)
        self.assertFalse(json.loads(response)["status"]["allowed"])

    def test_yaml_aliases_count_towards_the_size_limit(self):
        body = ("apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{name: c, "
                f"image: a, args: [&a {'x' * 100_000}{', *a' * 3000}]}}]}}").encode()
        self.assertIn(b"aliases", self.expect(400, "POST", PODS + DRY, body, YAML))
        self.assertIn(b"aliases", self.expect(400, "PATCH", f"{PODS}/a{DRY}", body, APPLY))

    def test_yaml_aliases_count_towards_the_depth_limit(self):
        body = "a0: &a0 1\n" + "".join(
            f"a{i + 1}: &a{i + 1} {'[' * 120}*a{i}{']' * 120}\n" for i in range(120))
        self.assertIn(b"nested deeper", self.expect(400, "POST", REVIEWS, body.encode(), YAML))

    def test_embedded_protobuf_objects_count_towards_the_depth_limit(self):
        body = b"{}"
        for _ in range(5000):
            body = (b"k8s\0" + field(1, field(1, b"apps/v1") + field(2, b"ControllerRevision"))
                    + field(2, field(2, field(1, body))))
        self.assertIn(b"too deep", self.expect(400, "POST", REVIEWS, body, PROTOBUF))

    def test_nested_schema_defaults_are_bounded(self):
        schema = {"type": "string", "default": "x" * 1000}
        for _ in range(7):
            schema = {"type": "array", "default": [{}] * 10,
                      "items": {"type": "object", "properties": {"a": schema}}}
        path, item = self.define("defaults", schema)
        self.assertIn(b"defaults of the schema", self.expect(422, "POST", path, item))

    def test_a_schema_cannot_multiply_the_cost_of_validation(self):
        for plural, schema, value in [
                ("branches", {"type": "array", "items": {"type": "integer", "allOf": [{"minimum": 0}] * 2000}},
                 [1] * 20_000),
                ("patterns", {"type": "string", "pattern": "[a-z]{1000}$"}, "a" * 500_000)]:
            with self.subTest(plural):
                path, item = self.define(plural, schema)
                self.expect(201, "POST", path + DRY, item | {"spec": value[:1000]})
                self.assertIn(b"too expensive", self.expect(422, "POST", path + DRY, item | {"spec": value}))

    def test_printer_columns_cannot_multiply_an_object(self):
        columns = [{"name": f"c{i}", "type": "string", "jsonPath": ".spec"} for i in range(2000)]
        path, item = self.define("columns", {"type": "string"}, additionalPrinterColumns=columns)
        self.expect(201, "POST", path, item | {"spec": "x" * 10**6})
        table = self.expect(200, "GET", path, accept=JSON + TABLE)
        self.assertLess(len(table), 20 * 10**6)
        self.assertEqual(json.loads(table)["rows"][0]["cells"][1], "x" * 10**6)

    def test_cel_variables_cannot_nest_without_limit(self):
        root = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
        variables = [{"name": "v0", "expression": "1"}] + [
            {"name": f"v{i + 1}", "expression": f"dyn({'[' * 50}variables.v{i}{']' * 50})"}
            for i in range(10)]
        self.expect(201, "POST", f"{root}ies", {"metadata": {"name": "p"}, "spec": {
            "matchConstraints": {"resourceRules": [{
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                "resources": ["secrets"]}]},
            "variables": variables, "validations": [{"expression": "variables.v10 != null"}]}})
        self.expect(201, "POST", f"{root}ybindings", {
            "metadata": {"name": "p"}, "spec": {"policyName": "p", "validationActions": ["Deny"]}})
        self.assertIn(b"nested deeper", self.expect(
            422, "POST", "/api/v1/namespaces/v/secrets" + DRY, {"metadata": {"name": "s"}}))

    def test_the_largest_quantity_and_time_are_refused_or_readable(self):
        largest = pod("q", resources={"requests": {"cpu": f"{2**127 - 1}n"}})
        cases = [(PODS, largest)] + [
            ("/apis/coordination.k8s.io/v1/namespaces/v/leases",
             {"metadata": {"name": "q"}, "spec": {"renewTime": time}})
            for time in ["9999-12-31T23:59:59.000000-23:59", "0000-01-01T00:00:00.000000+23:59",
                         "2020-01-01T00:00:00,000000Z", "2020-01-01T00:00:00.000000+24:00"]]
        for path, body in cases:
            if self.send("POST", path, body)[0] == 201:
                self.check_readable(path, "q")
                self.check_deletable(path, "q")

    def test_a_deep_schema_has_a_protobuf_form(self):
        schema = {"type": "string"}
        for _ in range(200):
            schema = {"type": "array", "items": schema}
        self.define("arrays", schema)
        self.check_readable(DEFINITIONS, "arrays.a.example")

    def test_a_long_run_of_combining_marks_is_refused(self):
        name = "a" + "\u0301\u0316" * 2000
        self.expect(400, "POST", REVIEWS, {name: 1})
        self.expect(400, "POST", REVIEWS, f"{name}: 1".encode(), YAML)

    def test_canonically_equivalent_keys_are_distinct(self):
        path, item = self.define("letters", {**OPEN, "properties": {"K": {"type": "integer"}}})
        spec = {"K": 1, "\u212a": "a", "\u00e9": 2, "e\u0301": 3}
        created = json.loads(self.expect(201, "POST", path, {**item, "spec": spec}))
        self.assertEqual(created["spec"], spec)

    def test_yaml_output_has_long_keys_and_control_characters(self):
        path, item = self.define("texts", OPEN)
        spec = {"k" * 2000: ["\x7f\x85\u2028 \uffff"]}
        for _ in range(45):
            spec = {**spec, "a": [spec]}
        self.expect(201, "POST", path, {**item, "spec": spec})
        self.check_readable(path, "x")

    def test_errors_do_not_repeat_a_long_name(self):
        duplicates = ",".join(f'"{i}":1,"{i}":1' for i in range(100))
        body = '{"' + "x" * 100_000 + '":{' + duplicates + "}}"
        self.expect(201, "POST", MAPS, {"metadata": {"name": "e"}})
        response = self.expect(
            422, "PATCH", f"{MAPS}/e?fieldValidation=Strict", body.encode(), MERGE)
        self.assertLess(len(response), len(body))

    def test_the_log_of_a_crash_names_the_request(self):
        pid = self.cluster.pid(0)
        statistics = Path(f"/proc/{pid}/schedstat")
        request = Request("POST", MAPS + DRY, {"metadata": {"name": "a"}, **keys(200_000, 1)})
        seconds = self.cpu_seconds(request._replace(body=keys(30_000, 1)))
        busy = int(statistics.read_text().split()[0]) + seconds * 1e9
        self.connection.request("POST", request.path, json.dumps(request.body))
        until(lambda: int(statistics.read_text().split()[0]) > busy, "the server is idle")
        os.kill(pid, signal.SIGILL)
        self.pids.remove(pid)
        until(lambda: f"crashed while processing POST {MAPS}" in self.log(), "nothing was logged")
        # Unlike a real trap, a signal that was sent does not repeat when its handlers return.
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
        until(lambda: self.cluster.pid(0) != pid, "the server was not restarted")


class Cost(Case):
    def test_unknown_fields_cost_linear_time(self):
        spec = {"resourceAttributes": {"verb": "get"}}
        self.check_linear(lambda n: Request("POST", REVIEWS, {"spec": spec, **keys(n, 1)}), 400, 201)

    def test_lists_with_keys_cost_linear_time(self):
        for name, make in {
            "env": lambda n: pod("a", env=[{"name": k} for k in keys(n, 1)]),
            "ports": lambda n: pod("a", ports=[{"containerPort": i + 1} for i in range(n)]),
            "finalizers": lambda n: {**pod("a"), "metadata": {
                "name": "a", "finalizers": [f"a.example/{k}" for k in keys(n, 1)]}},
        }.items():
            with self.subTest(name):
                self.check_linear(lambda n, make=make: Request("POST", PODS + DRY, make(n)), 400, 201)

    def test_patches_that_remove_keys_cost_linear_time(self):
        for n in 1, 300, 3000:
            self.expect(201, "POST", MAPS, {"metadata": {"name": f"m{n}"}, "data": keys(n, "")})
        for kind, make in [
            (MERGE, lambda n: {"data": keys(n, None)}),
            (STRATEGIC, lambda n: {"data": keys(n, None)}),
            (STRATEGIC, lambda n: {"data": {"$retainKeys": []}}),
            (JSON_PATCH, lambda n: [{"op": "remove", "path": f"/data/{k}"} for k in keys(n, 1)]),
        ]:
            with self.subTest(kind):
                self.check_linear(lambda n, kind=kind, make=make: Request(
                    "PATCH", f"{MAPS}/m{n}{DRY}", make(n), kind), 300, 200)

    def test_queries_cost_linear_time(self):
        for start, term in [("labelSelector=", "k%d,"), ("labelSelector=", "k%d%%3Da,"),
                            ("fieldSelector=", "metadata.name!%%3Dk%d,"), ("", "k%d=a&")]:
            with self.subTest(term):
                self.check_linear(lambda n, start=start, term=term: Request(
                    "GET", f"{PODS}?{start}" + "".join(term % i for i in range(n))[:-1]), 1000, 200)

    def test_limit_ranges_cost_linear_time(self):
        self.check_linear(lambda n: Request("POST", "/api/v1/namespaces/v/limitranges" + DRY, {
            "metadata": {"name": "a"}, "spec": {"limits": [{"type": "Pod", "max": keys(n, 1)}]}}), 300)

    def test_a_message_of_flag_emoji_costs_linear_time(self):
        path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies" + DRY
        self.check_linear(lambda n: Request("POST", path, {"metadata": {"name": "a"}, "spec": {
            "validations": [{"expression": "true", "message": "\U0001f1e9" * n}]}}), 1000)
