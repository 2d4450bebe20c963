"""Settings that restrict a namespace, and requests that used to avoid them."""

import json

from input_lab import APPLY, MAPS, MERGE, PODS, Case, pod, until

CORE = "/api/v1/namespaces/v"
CLAIMS = f"{CORE}/persistentvolumeclaims"


def claim(name, **spec):
    return {"metadata": {"name": name},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}, **spec}}


def pod_with(name, container=None, **spec):
    body = pod(name, **container or {})
    body["spec"] |= spec
    return body


class Restrictions(Case):
    def quota(self, hard, **spec):
        path = f"{CORE}/resourcequotas"
        self.expect(201, "POST", path, {"metadata": {"name": "q"}, "spec": {"hard": hard, **spec}})
        self.addCleanup(self.expect, 200, "DELETE", f"{path}/q")
        until(lambda: self.cluster.get(f"{path}/q")["status"], "the quota has no status")

    def test_an_annotation_cannot_move_a_claim_to_another_class(self):
        self.expect(201, "POST", CLAIMS, claim("moved", storageClassName=""))
        self.assertIn(b"field is immutable", self.expect(422, "PATCH", f"{CLAIMS}/moved", {"metadata": {
            "annotations": {"volume.beta.kubernetes.io/storage-class": "gold"}}}, MERGE))

    def test_an_update_cannot_move_a_pod_into_a_full_quota(self):
        self.quota({"pods": 0}, scopes=["Terminating"])
        self.expect(201, "POST", PODS, pod("moved"))
        self.assertIn(b"exceeded quota", self.expect(
            403, "PATCH", f"{PODS}/moved", {"spec": {"activeDeadlineSeconds": 99}}, MERGE))

    def test_a_quota_limits_a_volume_attributes_class(self):
        self.quota({"persistentvolumeclaims": 0}, scopeSelector={"matchExpressions": [
            {"scopeName": "VolumeAttributesClass", "operator": "In", "values": ["gold"]}]})
        self.expect(403, "POST", CLAIMS, claim("gold", volumeAttributesClassName="gold"))
        self.expect(201, "POST", CLAIMS, claim("silver", volumeAttributesClassName="silver"))

    def test_a_service_account_limits_the_secrets_of_its_pods(self):
        self.expect(201, "POST", f"{CORE}/serviceaccounts", {
            "metadata": {"name": "a", "annotations": {"kubernetes.io/enforce-mountable-secrets": "true"}},
            "secrets": [{"name": "own"}], "imagePullSecrets": [{"name": "pull"}]})
        for name, code in ("other", 403), ("pull", 403), ("own", 201):
            variables = {"envFrom": [{"secretRef": {"name": name}}]}
            for body in (pod_with("x", variables, serviceAccountName="a"),
                         pod_with("x", serviceAccountName="a", volumes=[{"name": "v", "secret": {"secretName": name}}])):
                self.expect(code, "POST", f"{PODS}?dryRun=All", body)
        self.expect(403, "POST", PODS, pod_with("x", serviceAccountName="a", imagePullSecrets=[{"name": "own"}]))
        self.expect(201, "POST", PODS, pod_with("debugged", serviceAccountName="a", imagePullSecrets=[{"name": "pull"}]))
        for name, code in ("other", 403), ("pull", 403), ("own", 200):
            self.expect(code, "PATCH", f"{PODS}/debugged/ephemeralcontainers", {"spec": {"ephemeralContainers": [
                {"name": "e", "image": "a", "envFrom": [{"secretRef": {"name": name}}]}]}}, MERGE)

    def test_baseline_of_1_34_refuses_a_probe_of_another_host(self):
        for version, code in ("v1.33", 201), ("v1.34", 403):
            namespace = version.replace(".", "-")
            self.expect(201, "POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": {
                "pod-security.kubernetes.io/enforce": "baseline", "pod-security.kubernetes.io/enforce-version": version}}})
            self.expect(code, "POST", f"/api/v1/namespaces/{namespace}/pods",
                        pod("x", livenessProbe={"tcpSocket": {"host": "192.0.2.1", "port": 1}}))

    def test_an_ingress_with_restrictions_of_other_controllers_is_not_served(self):
        self.expect(201, "POST", "/apis/networking.k8s.io/v1/ingressclasses",
                    {"metadata": {"name": "k"}, "spec": {"controller": "keelson.dev/ingress"}})
        for name in ("k8s.apisix.apache.org/http-block-methods", "konghq.com/headers.x-team", "bunkerweb.io/USE_AUTH_BASIC",
                     "appgw.ingress.kubernetes.io/use-private-ip", "ingress.appscode.com/whitelist-source-range",
                     "k8s.ngrok.com/traffic-policy"):
            self.connection.request("POST", "/apis/networking.k8s.io/v1/namespaces/v/ingresses?dryRun=All", json.dumps({
                "metadata": {"name": "x", "annotations": {name: "true"}},
                "spec": {"ingressClassName": "k", "defaultBackend": {"service": {"name": "s", "port": {"number": 1}}}}}))
            with self.connection.getresponse() as response:
                self.assertIn(f"cannot enforce {name}", response.getheader("Warning", ""), response.read())

    def test_an_empty_or_misspelled_restriction_of_an_ingress_is_not_served(self):
        self.expect(201, "POST", "/apis/networking.k8s.io/v1/ingressclasses", {
            "metadata": {"name": "n", "annotations": {"keelson.dev/defaults": "ingress-nginx"}},
            "spec": {"controller": "keelson.dev/ingress"}})
        for name, value in (("nginx.ingress.kubernetes.io/allowlist-source-range", ""), ("nginx.ingress.kubernetes.io/auth-url", ""),
                            ("nginx.kubernetes.io/whitelist-source-range", "192.0.2.0/24")):
            self.connection.request("POST", "/apis/networking.k8s.io/v1/namespaces/v/ingresses?dryRun=All", json.dumps({
                "metadata": {"name": "x", "annotations": {name: value}},
                "spec": {"ingressClassName": "n", "defaultBackend": {"service": {"name": "s", "port": {"number": 1}}}}}))
            with self.connection.getresponse() as response:
                self.assertIn(f"is not served: {name}", response.getheader("Warning", ""), response.read())


class SavedManifests(Case):
    def test_an_apply_creates_an_object_despite_its_resource_version(self):
        self.expect(201, "PATCH", f"{MAPS}/saved?fieldManager=m", {
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "saved", "resourceVersion": "12345"}}, APPLY)
