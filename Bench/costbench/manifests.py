"""The objects that the workloads create. Their size and structure follow common Helm charts."""

import base64
import hashlib
import random

RUN_TIME = {"keelson.dev/hollow-run-time": "1ms"}


def selector(name: str) -> dict:
    return {"app.kubernetes.io/instance": name, "app.kubernetes.io/name": "server"}


def metadata(name: str) -> dict:
    return {"name": name, "labels": selector(name) | {
        "app.kubernetes.io/component": "backend", "app.kubernetes.io/managed-by": "Helm",
        "app.kubernetes.io/version": "4.2.1", "helm.sh/chart": "server-11.3.0"}}


def container(name: str, role: str, **fields: object) -> dict:
    return {
        "name": role, "image": f"registry.example/{name}/{role}:4.2.1", "imagePullPolicy": "IfNotPresent",
        "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}},
        "securityContext": {
            "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "readOnlyRootFilesystem": True,
            "runAsNonRoot": True, "runAsUser": 1001, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumeMounts": [{"name": "scratch", "mountPath": f"/opt/{role}/{path}", "subPath": path}
                         for path in ("conf", "logs", "tmp")]} | fields


def template(name: str, version: int = 1) -> dict:
    """Returns a pod template of about 4 kB, with an init container and two containers."""
    settings = ["DATABASE_HOST", "DATABASE_NAME", "DATABASE_USER", "CACHE_HOST", "QUEUE_HOST", "PUBLIC_URL",
                "LOG_PREFIX", "TRACING_SERVICE_NAME", "STORAGE_BUCKET", "SESSION_COOKIE"]
    variables: list[dict] = [{"name": key, "value": f"{name}-{key.lower()}"} for key in settings]
    variables += [{"name": key, "valueFrom": {"fieldRef": {"fieldPath": path}}}
                  for key, path in {"POD_NAME": "metadata.name", "POD_IP": "status.podIP"}.items()]
    probe = {"httpGet": {"path": "/healthz", "port": "http"}, "periodSeconds": 10, "timeoutSeconds": 5}
    checksum = hashlib.sha256(f"{name}/{version}".encode()).hexdigest()
    return {
        "metadata": {"labels": metadata(name)["labels"], "annotations": {
            "checksum/config": checksum, "prometheus.io/scrape": "true", "prometheus.io/port": "9100"}},
        "spec": {
            "securityContext": {"fsGroup": 1001, "fsGroupChangePolicy": "Always"},
            "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [
                {"weight": 1, "podAffinityTerm": {
                    "topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": selector(name)}}}]}},
            "initContainers": [container(name, "prepare", command=["sh", "-ec", "cp -r /defaults/. /opt/prepare/conf"])],
            "containers": [
                container(name, "server", env=variables, ports=[{"name": "http", "containerPort": 8080}],
                          livenessProbe=probe | {"failureThreshold": 6}, readinessProbe=probe),
                container(name, "metrics", args=["--listen=:9100", f"--label=application={name}"],
                          ports=[{"name": "metrics", "containerPort": 9100}])],
            "volumes": [{"name": "scratch", "emptyDir": {}}]}}


def controller(name: str, replicas: int, **spec: object) -> dict:
    """Returns a Deployment or a StatefulSet."""
    return {"metadata": metadata(name), "spec": {
        "replicas": replicas, "selector": {"matchLabels": selector(name)}, "template": template(name)} | spec}


def configured_deployment(name: str) -> dict:
    """Returns a Deployment that reads the ConfigMap and the Secret of the same name."""
    deployment = controller(name, 1)
    spec = deployment["spec"]["template"]["spec"]
    spec["volumes"].append({"name": "settings", "configMap": {"name": name}})
    spec["containers"][0]["volumeMounts"].append({"name": "settings", "mountPath": "/etc/server"})
    spec["containers"][0]["envFrom"] = [{"secretRef": {"name": name}}]
    return deployment


def job(name: str, **spec: object) -> dict:
    pod = template(name)
    pod["metadata"]["annotations"] |= RUN_TIME
    pod["spec"]["restartPolicy"] = "Never"
    return {"metadata": metadata(name), "spec": {"template": pod} | spec}


def service(name: str) -> dict:
    return {"metadata": metadata(name), "spec": {"selector": selector(name), "ports": [
        {"name": "http", "port": 80, "targetPort": "http"}, {"name": "metrics", "port": 9100}]}}


def config_map(name: str) -> dict:
    lines = (f"setting_{number} = {name}-{number}" for number in range(60))
    return {"metadata": metadata(name), "data": {"server.conf": "\n".join(lines)}}


def secret(name: str) -> dict:
    return {"metadata": metadata(name), "stringData": {"PASSWORD": hashlib.sha256(name.encode()).hexdigest()}}


def budget(name: str) -> dict:
    return {"metadata": metadata(name), "spec": {"maxUnavailable": 1, "selector": {"matchLabels": selector(name)}}}


def network_policy(name: str, client: str) -> dict:
    return {"metadata": metadata(name), "spec": {"podSelector": {"matchLabels": selector(name)}, "ingress": [
        {"from": [{"podSelector": {"matchLabels": selector(client)}}], "ports": [{"port": 8080}]}]}}


def claim_spec() -> dict:
    return {"storageClassName": "static", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def volume(name: str) -> dict:
    return {"metadata": {"name": name}, "spec": {
        "storageClassName": "static", "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
        "hostPath": {"path": f"/srv/{name}"}}}


def helm_release(name: str, version: int, status: str) -> dict:
    """Returns the Secret in which Helm stores a release: 100 kB of compressed data, in Base64 twice."""
    data = base64.b64encode(base64.b64encode(random.Random(f"{name}/{version}/{status}").randbytes(56_250)))
    return {"type": "helm.sh/release.v1", "data": {"release": data.decode()}, "metadata": {
        "name": f"sh.helm.release.v1.{name}.v{version}",
        "labels": {"owner": "helm", "name": name, "status": status, "version": str(version)}}}


def application_definition() -> dict:
    """Returns the CustomResourceDefinition of an operator whose objects embed a pod template."""
    condition = {"type": "object", "required": ["type"], "properties": {
        name: {"type": "string"} for name in ("type", "status", "reason", "message")}}
    schema = {"type": "object", "properties": {
        "spec": {"type": "object", "properties": {
            "replicas": {"type": "integer", "minimum": 0, "default": 1},
            "template": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}},
        "status": {"type": "object", "properties": {"observedGeneration": {"type": "integer"}, "conditions": {
            "type": "array", "items": condition, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"]}}}}}
    return {"metadata": {"name": "applications.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "applications", "kind": "Application"},
        "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}},
                      "schema": {"openAPIV3Schema": schema}}]}}


def application(name: str) -> dict:
    return {"apiVersion": "example.com/v1", "kind": "Application", "metadata": metadata(name),
            "spec": {"template": template(name)}}
