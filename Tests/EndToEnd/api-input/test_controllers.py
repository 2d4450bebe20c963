"""Extreme numbers, quantities and times in objects that controllers and a node act on."""

import copy
import json
import random
import re

from input_lab import MERGE, SEED, WHOLE, Case, until

EXTREMES = {
    r"-?\d+": [0, 1, -1, 2**31 - 1, -2**31, 2**63 - 1, -2**63],
    r"\d+%": ["0%", "100%", f"{2**31 - 1}%", f"{2**63 - 1}%", 2**31 - 1],
    r"\d+(m|Mi)": ["0", "1n", "7Ei", f"{2**63 - 1}", f"{2**63 - 1}m", "1e30"],
    r"\d{4}-.*Z": ["0001-01-01T00:00:01Z", "1969-12-31T23:59:59Z", "9999-12-31T23:59:59Z"],
}
AMOUNTS = {"cpu": "1m", "memory": "8Mi", "ephemeral-storage": "8Mi"}
STORAGE = {"storage": "16Mi"}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": STORAGE}}
LABELS = {"app": "x"}
SELECTOR = {"matchLabels": LABELS}
MINIMAL = {"terminationGracePeriodSeconds": 1,
           "containers": [{"name": "c", "image": "none", "command": ["sleep", "600"]}]}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": MINIMAL}
PROBE = {"exec": {"command": ["true"]}, "initialDelaySeconds": 0, "periodSeconds": 1, "timeoutSeconds": 1,
         "successThreshold": 1, "failureThreshold": 1}
TERM = {"labelSelector": SELECTOR, "topologyKey": "kubernetes.io/hostname"}
POD = {
    "terminationGracePeriodSeconds": 1, "activeDeadlineSeconds": 600,
    "tolerations": [{"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 1}],
    "topologySpreadConstraints": [TERM | {"maxSkew": 9, "minDomains": 1, "whenUnsatisfiable": "DoNotSchedule"}],
    "affinity": {"podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [
        {"weight": 1, "podAffinityTerm": TERM}]}},
    "containers": [MINIMAL["containers"][0] | {
        "resources": {"requests": AMOUNTS, "limits": AMOUNTS},
        "env": [{"name": "A", "valueFrom": {"resourceFieldRef": {"resource": "limits.memory", "divisor": "1Mi"}}}],
        "lifecycle": {"postStart": {"sleep": {"seconds": 0}}, "preStop": {"sleep": {"seconds": 0}}},
        "readinessProbe": PROBE,
        "livenessProbe": PROBE | {"exec": {"command": ["false"]}, "terminationGracePeriodSeconds": 1}}]}
JOB = {"parallelism": 2, "completions": 3, "backoffLimit": 1, "activeDeadlineSeconds": 600,
       "ttlSecondsAfterFinished": 600,
       "template": {"spec": {"restartPolicy": "Never", "containers": [
           {"name": "c", "image": "none", "command": ["false"]}]}}}
WORKLOAD = {"selector": SELECTOR, "template": TEMPLATE, "minReadySeconds": 0, "revisionHistoryLimit": 1}
SCALING = {"stabilizationWindowSeconds": 0, "policies": [
    {"type": kind, "value": 1, "periodSeconds": 1} for kind in ("Pods", "Percent")]}
SAMPLES = [
    ("api/v1", "pods", POD),
    ("api/v1", "persistentvolumeclaims", CLAIM),
    ("api/v1", "resourcequotas", {"hard": {"pods": 9, "requests.storage": "64Mi"}}),
    ("api/v1", "limitranges", {"limits": [
        {"type": "Container", "default": AMOUNTS, "defaultRequest": AMOUNTS, "maxLimitRequestRatio": {"cpu": "2000m"}}]}),
    ("api/v1", "services", {"selector": LABELS, "ports": [{"port": 80, "targetPort": 80}], "sessionAffinity": "ClientIP",
                            "sessionAffinityConfig": {"clientIP": {"timeoutSeconds": 1}}}),
    ("apis/apps/v1", "deployments", WORKLOAD | {
        "replicas": 2, "progressDeadlineSeconds": 2**31 - 2,
        "strategy": {"rollingUpdate": {"maxSurge": "50%", "maxUnavailable": "50%"}}}),
    ("apis/apps/v1", "replicasets", {"replicas": 1, "minReadySeconds": 0, "selector": SELECTOR, "template": TEMPLATE}),
    ("apis/apps/v1", "statefulsets", WORKLOAD | {
        "replicas": 2, "ordinals": {"start": 1}, "podManagementPolicy": "Parallel",
        "updateStrategy": {"rollingUpdate": {"partition": 0}}}),
    ("apis/apps/v1", "daemonsets", WORKLOAD | {
        "updateStrategy": {"rollingUpdate": {"maxSurge": "50%", "maxUnavailable": 0}}}),
    ("apis/batch/v1", "jobs", JOB),
    ("apis/batch/v1", "jobs", JOB | {"completionMode": "Indexed", "backoffLimitPerIndex": 1, "maxFailedIndexes": 1,
                                     "successPolicy": {"rules": [{"succeededCount": 1}]}}),
    ("apis/batch/v1", "cronjobs", {"schedule": "* * * * *", "startingDeadlineSeconds": 600, "jobTemplate": {"spec": JOB},
                                   "successfulJobsHistoryLimit": 1, "failedJobsHistoryLimit": 1}),
    ("apis/policy/v1", "poddisruptionbudgets", {"selector": SELECTOR, "minAvailable": "50%"}),
    ("apis/policy/v1", "poddisruptionbudgets", {"selector": SELECTOR, "maxUnavailable": "50%"}),
    ("apis/autoscaling/v2", "horizontalpodautoscalers", {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "target"},
        "minReplicas": 1, "maxReplicas": 3, "behavior": {"scaleUp": SCALING, "scaleDown": SCALING},
        "metrics": [{"type": "Resource", "resource": {"name": name, "target": target}} for name, target in [
            ("cpu", {"type": "Utilization", "averageUtilization": 50}),
            ("memory", {"type": "AverageValue", "averageValue": "1Mi"})]]}),
]
# Fields that controllers read back, and that a status may lack.
STATUS = {"cronjobs": {"lastScheduleTime": "2026-01-01T00:00:00Z"},
          "jobs": {"failed": 0, "succeeded": 0},
          "deployments": {"collisionCount": 0}, "statefulsets": {"collisionCount": 0},
          "daemonsets": {"collisionCount": 0}}


def with_extremes(value, rng):
    """Returns a copy in which up to three scalars have an extreme value."""
    def places(parent):
        for key in parent if isinstance(parent, dict) else range(len(parent)):
            if isinstance(parent[key], (dict, list)):
                yield from places(parent[key])
            else:
                yield from ((parent, key, choices) for pattern, choices in EXTREMES.items()
                            if re.fullmatch(pattern, str(parent[key])))

    # Unlike a deep copy, this separates parts that the samples share.
    value = json.loads(json.dumps(value))
    candidates = list(places(value))
    for parent, key, choices in rng.sample(candidates, min(len(candidates), rng.randint(1, 3))):
        parent[key] = rng.choice(choices)
    return value


class Controllers(Case):
    nodes = 1

    def sync(self):
        """Waits for a Job, which needs the controller manager, the scheduler and the node."""
        job = copy.deepcopy(JOB["template"])
        job["spec"]["containers"][0]["command"] = ["true"]
        jobs = "/apis/batch/v1/namespaces/v/jobs"
        name = json.loads(self.expect(201, "POST", jobs, {
            "metadata": {"generateName": "sync-"}, "spec": {"template": job}}))["metadata"]["name"]

        def has_succeeded():
            self.tearDown()
            return self.cluster.get(f"{jobs}/{name}")["status"].get("succeeded")
        until(has_succeeded, "a new Job did not complete")
        self.expect(200, "DELETE", f"{jobs}/{name}?propagationPolicy=Background")

    def send_extremes(self, rng, method, path, field, value, **members):
        """Sends variants of a field until one is accepted."""
        for _ in range(30):
            body = members | {field: with_extremes(value, rng)}
            if self.send(method, path, body, **({"content_type": MERGE} if method == "PATCH" else {}))[0] < 300:
                self.history.append(f"{method} {path} {json.dumps(body)}")
                return

    def test_extreme_values_stop_no_controller_or_node(self):
        for seed in range(SEED, SEED + (20 if WHOLE else 1)):
            self.history = []
            try:
                self.exercise(f"extremes-{seed}", random.Random(seed))
            except AssertionError as error:
                error.add_note("\n".join([f"KEELSON_SEED={seed}", *self.history]))
                raise

    def exercise(self, namespace, rng):
        self.expect(201, "POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        core = f"/api/v1/namespaces/{namespace}"
        self.expect(201, "POST", f"{core}/resourcequotas", {"metadata": {"name": "all"}, "spec": {"hard": {"pods": 20}}})
        until(lambda: self.send("GET", f"{core}/serviceaccounts/default")[0] == 200
              and self.cluster.get(f"{core}/resourcequotas/all")["status"], "the namespace is not ready")
        self.expect(201, "POST", f"/apis/apps/v1/namespaces/{namespace}/deployments",
                    {"metadata": {"name": "target"}, "spec": WORKLOAD})
        objects = [(f"/{root}/namespaces/{namespace}/{plural}", f"o{number}", plural, spec)
                   for number, (root, plural, spec) in enumerate(SAMPLES)]
        # Quotas and limit ranges come last, because they can refuse every pod.
        for path, name, _, spec in sorted(objects, key=lambda each: each[2] in ("resourcequotas", "limitranges")):
            self.send_extremes(rng, "POST", path, "spec", spec, metadata={"name": name})
        self.assertGreater(len(self.history), len(SAMPLES) - 3)
        self.sync()
        for path, name, plural, _ in objects:
            code, found = self.send("GET", f"{path}/{name}")
            status = STATUS.get(plural, {}) | (json.loads(found).get("status", {}) if code == 200 else {})
            self.send_extremes(rng, "PATCH", f"{path}/{name}/status", "status", status)
        self.sync()
        for path, name, _, spec in objects:
            if "revisionHistoryLimit" in spec:
                spec = spec | {"template": {"metadata": {"annotations": {"restarted": "yes"}}}}
            self.send_extremes(rng, "PATCH", f"{path}/{name}", "spec", spec)
        self.sync()
        self.expect(200, "DELETE", core)

        def is_deleted():
            self.tearDown()
            # A hook may outlast any deadline.
            self.send("DELETE", f"{core}/pods?gracePeriodSeconds=0")
            return self.send("GET", core)[0] == 404
        until(is_deleted, "the namespace was not deleted")
