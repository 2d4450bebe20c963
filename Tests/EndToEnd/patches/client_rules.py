"""Responses that clients depend on. With $PEER, the same tests run against that kube-apiserver."""

import contextlib
import json
import os
import socket
import ssl
import sys
import tempfile
import unittest

import server_side_apply
from server_side_apply import lab, real_kubernetes

STRATEGIC, MERGE = "application/strategic-merge-patch+json", "application/merge-patch+json"
APPS, CORE = "/apis/apps/v1/namespaces/default", "/api/v1/namespaces/default"
PODS = {"selector": {"matchLabels": {"a": "b"}}, "replicas": 0,
        "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}}


def manifest(version, kind, name, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def container(name="c", **resources):
    return {"name": name, "image": "i", "resources": resources}


class Rules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        lab.SCRATCH = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="keelson-rules-"))
        if "PEER" in os.environ:
            cls.server = server_side_apply.Peer(os.path.abspath(os.environ["PEER"]), lab.SCRATCH)
            cls.addClassCleanup(cls.server.kill)
            cls.port, cls.fields = real_kubernetes.PORT, cls.server.api.headers
            cls.tls = ssl._create_unverified_context()
        else:
            cls.server = cls.enterClassContext(lab.Cluster("--runtime=process", "--nodes=0"))
            cls.port, cls.fields, cls.tls = cls.server.port, {}, cls.server.tls
        account = manifest("v1", "ServiceAccount", "default")
        lab.until(lambda: cls.ask("POST", f"{CORE}/serviceaccounts", account)[0] in (201, 409), "the default account")

    @classmethod
    def ask(cls, method, path, body=None, content_type="application/json"):
        return cls.server.ask(method, path, body, content_type)

    def call(self, method, path, body=None, content_type="application/json"):
        code, text = self.ask(method, path, body, content_type)
        self.assertLess(code, 300, text)
        return json.loads(text)

    def refusal(self, *request):
        code, text = self.ask(*request)
        self.assertEqual(code, 422, text)
        return json.loads(text)["message"]

    @contextlib.contextmanager
    def get(self, path, **fields):
        """Yields the lowercase head of the response, and a file for its body."""
        with self.tls.wrap_socket(socket.create_connection(("127.0.0.1", self.port), 30), server_hostname="127.0.0.1") as link:
            lines = [f"{name.replace('_', '-')}: {value}\r\n" for name, value in {"Host": "localhost", **self.fields, **fields}.items()]
            link.sendall(f"GET {path} HTTP/1.{int('Upgrade' in fields)}\r\n{''.join(lines)}\r\n".encode())
            with link.makefile("rb") as file:
                yield b"".join(iter(file.readline, b"\r\n")).decode().lower(), file

    def test_quantities_are_canonical_strings(self):
        template = {"metadata": {"name": "d"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1.5Gi"}}}}
        made = self.call("POST", f"{APPS}/statefulsets", manifest("apps/v1", "StatefulSet", "q", spec={**PODS, "volumeClaimTemplates": [template]}))
        self.assertEqual(made["spec"]["volumeClaimTemplates"][0]["spec"]["resources"], {"requests": {"storage": "1536Mi"}})
        metric = {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "AverageValue", "averageValue": 0.5}}}
        spec = {"maxReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "none"}, "metrics": [metric]}
        made = self.call("POST", "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
                         manifest("autoscaling/v2", "HorizontalPodAutoscaler", "q", spec=spec))
        self.assertEqual(made["spec"]["metrics"][0]["resource"]["target"]["averageValue"], "500m")

    def test_another_spelling_of_a_quantity_is_no_change(self):
        old, new = ({"containers": [container(limits={"memory": size})]} for size in ("1Gi", "1073741824"))
        self.call("POST", f"{CORE}/pods", manifest("v1", "Pod", "same", spec=old))
        self.call("PATCH", f"{CORE}/pods/same", {"spec": new}, STRATEGIC)
        self.refusal("PATCH", f"{CORE}/pods/same", {"spec": {"containers": [container(limits={"memory": "1073741825"})]}}, STRATEGIC)
        self.call("POST", f"{APPS}/deployments", manifest("apps/v1", "Deployment", "same", spec=PODS | {"template": PODS["template"] | {"spec": old}}))
        changed = self.call("PATCH", f"{APPS}/deployments/same", {"spec": {"template": {"spec": new}}}, STRATEGIC)
        self.assertEqual((changed["metadata"]["generation"], changed["spec"]["template"]["spec"]["containers"][0]["resources"]),
                         (1, {"limits": {"memory": "1073741824"}}))

    def test_only_a_strategic_patch_of_a_scale_can_name_another_kind(self):
        self.call("POST", f"{APPS}/statefulsets", manifest("apps/v1", "StatefulSet", "scaled", spec=PODS))
        request = "PATCH", f"{APPS}/statefulsets/scaled/scale", {"kind": "StatefulSet", "apiVersion": "apps/v1", "spec": {"replicas": 1}}
        self.assertEqual(self.call(*request, STRATEGIC)["spec"], {"replicas": 1})
        self.assertGreaterEqual(self.ask(*request, MERGE)[0], 400)

    def test_applying_an_empty_key_again_changes_nothing(self):
        template = PODS["template"] | {"spec": PODS["template"]["spec"] | {"imagePullSecrets": [{"name": ""}]}}
        for _ in range(2):
            applied = self.call("PATCH", f"{APPS}/deployments/keys?fieldManager=m",
                                manifest("apps/v1", "Deployment", "keys", spec=PODS | {"template": template}), "application/apply-patch+yaml")
        self.assertEqual((applied["metadata"]["generation"], applied["spec"]["template"]["spec"]["imagePullSecrets"]), (1, [{}]))

    def test_a_resize_cannot_remove_limits_or_reorder_containers(self):
        containers = [container(name, limits={"cpu": "1"}, requests={"cpu": "100m"}) for name in "ab"]
        made = self.call("POST", f"{CORE}/pods", manifest("v1", "Pod", "resized", spec={"containers": containers}))
        path = f"{CORE}/pods/resized/resize"
        self.assertIn("spec.containers[0].resources.limits: Forbidden: resource limits cannot be removed",
                      self.refusal("PATCH", path, {"spec": {"containers": [container("a", limits=None)]}}, STRATEGIC))
        self.assertIn("spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize",
                      self.refusal("PATCH", path, {"spec": {"containers": made["spec"]["containers"][::-1]}}, MERGE))

    def test_a_pod_has_resources_of_its_own(self):
        def pod(own, **resources):
            return "POST", f"{CORE}/pods?dryRun=All", manifest("v1", "Pod", "own", spec={"resources": own, "containers": [container(**resources)]})

        limits = {"cpu": "1", "memory": "32Mi"}
        for requests, expected in ({}, "Guaranteed"), ({"cpu": "100m"}, "Burstable"):
            made = self.call(*pod({"limits": limits}, requests=requests))
            self.assertEqual((made["spec"]["resources"]["requests"], made["status"]["qosClass"]), (limits | requests, expected))
        for request, message in (
                (pod({"requests": limits}, requests={"cpu": "2"}),
                 'requests[cpu]: Invalid value: "1": must be greater than or equal to aggregate container requests of 2'),
                (pod({"limits": limits}, requests={"cpu": "1"}, limits={"cpu": "2"}),
                 'containers[0][cpu].limits: Invalid value: "2": must be less than or equal to pod limits of 1'),
                (pod({"limits": {"ephemeral-storage": "1"}}), "limits[ephemeral-storage]: Unsupported value")):
            self.assertIn(f"spec.resources.{message}", self.refusal(*request))

    def test_transition_rules_apply_to_a_change_of_labels(self):
        serial = {"type": "integer", "x-kubernetes-validations": [{"rule": "self > oldSelf", "message": "must grow"}]}
        version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "properties": {"serial": serial}}}}
        self.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", manifest(
            "apiextensions.k8s.io/v1", "CustomResourceDefinition", "zones.example.com",
            spec={"group": "example.com", "scope": "Cluster", "names": {"plural": "zones", "kind": "Zone"}, "versions": [version]}))
        lab.until(lambda: self.ask("POST", "/apis/example.com/v1/zones", manifest("example.com/v1", "Zone", "z", serial=1))[0] == 201, "Zones")
        self.assertIn("must grow", self.refusal("PATCH", "/apis/example.com/v1/zones/z", {"metadata": {"labels": {"a": "b"}}}, MERGE))

    def test_admission_comes_before_the_check_of_the_resource_version(self):
        group, base = "admissionregistration.k8s.io/v1", "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["podtemplates"]}
        self.call("POST", f"{base}ies", manifest(group, "ValidatingAdmissionPolicy", "never", spec={
            "matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]}))
        self.call("POST", f"{base}ybindings", manifest(group, "ValidatingAdmissionPolicyBinding", "never", spec={
            "policyName": "never", "validationActions": ["Deny"]}))
        template = manifest("v1", "PodTemplate", "t", template=PODS["template"]) | {"metadata": {"name": "t", "resourceVersion": "5"}}
        lab.until(lambda: "denied request" in self.ask("POST", f"{CORE}/podtemplates", template)[1], "the policy's refusal")

    def test_small_things_of_the_server(self):
        self.assertEqual(self.ask("GET", "/version?timeout=soon")[0], 400)
        self.assertIn("[+]etcd ok", self.ask("GET", "/healthz?verbose")[1])
        self.assertIn("nodes/proxy", [each["name"] for each in self.call("GET", "/api/v1")["resources"]])
        lab.run("curl", "--http2", "-fksm10", "-A", " spaces ", f"https://127.0.0.1:{self.port}/healthz")
        with self.get("/api/v1/namespaces", Accept="application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1") as (_, body):
            item = json.load(body)["items"][0]
        self.assertEqual((item["kind"], item["apiVersion"]), ("PartialObjectMetadata", "meta.k8s.io/v1"))

    def test_the_last_initial_event_of_a_table_has_a_row(self):
        query = "watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
        with self.get(f"/api/v1/namespaces?{query}", Accept="application/json;as=Table;g=meta.k8s.io;v=v1") as (_, body):
            table = next(event["object"] for event in map(json.loads, body) if event["type"] == "BOOKMARK")
        self.assertEqual([row["object"]["metadata"]["annotations"] for row in table["rows"]], [{"k8s.io/initial-events-end": "true"}])

    def test_a_watch_can_use_a_websocket(self):
        def message(file):
            kind, length = file.read(2)
            return kind, file.read(int.from_bytes(file.read(2)) if length == 126 else length)

        # The key and its proof are the example of RFC 6455.
        handshake = {"Upgrade": "websocket", "Connection": "Upgrade", "Origin": "https://localhost",
                     "Sec_WebSocket_Version": "13", "Sec_WebSocket_Key": "dGhlIHNhbXBsZSBub25jZQ=="}
        self.call("POST", f"{CORE}/secrets", manifest("v1", "Secret", "before"))
        with self.get(f"{CORE}/secrets?watch=1", **handshake) as (head, body):
            self.assertRegex(head, r"(?s)^http/1.1 101.*s3pplmbitxaq9kygzzhzrbk\+xoo=")
            self.call("POST", f"{CORE}/secrets", manifest("v1", "Secret", "after"))
            events = [message(body) for _ in range(2)]
        self.assertEqual([(kind, json.loads(text)["object"]["metadata"]["name"]) for kind, text in events], [(0x81, "before"), (0x81, "after")])
        with self.get(f"{CORE}/secrets?watch=1&timeoutSeconds=1", Accept="application/vnd.kubernetes.protobuf", **handshake) as (_, body):
            self.assertEqual([(kind, data[:7]) for kind, data in (message(body) for _ in range(3))],
                             [(0x82, b"\n\x05ADDED")] * 2 + [(0x88, b"\x03\xe8")])


if __name__ == "__main__":
    sys.exit(unittest.main())
