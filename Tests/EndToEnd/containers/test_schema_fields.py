"""Every field of a pod, a Service or a claim is implemented, refused or warned about."""

import copy
import http.client
import json
import sys
from pathlib import Path

import lab
import yaml

sys.path.append(str(Path(__file__).resolve().parents[1] / "patches"))
from write_sequences import ROOT, TYPES

IMPLEMENTED = {f"core.v1.{name}": fields.split() for name, fields in
               yaml.safe_load((ROOT / "Fixtures/patches/implemented.yaml").read_text()).items()}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
# The objects on the way to a field, which make the request valid.
PARENTS = {"PodSpec": lab.pod("")["spec"] | {"schedulerName": "none"}, "ServiceSpec": {"ports": [{"port": 80}]},
           "PersistentVolumeClaimSpec": CLAIM, "VolumeResourceRequirements": CLAIM["resources"],
           "Container": lab.container("other"), "EphemeralContainer": lab.container("other"), "Volume": {"name": "a"},
           "TypedObjectReference": {"kind": "PersistentVolumeClaim", "name": "a"}}
VALUES = {"seLinuxChangePolicy": "Recursive", "limits": {"storage": "1Mi"}, "resources": {"limits": {"cpu": "1"}}}


def sample(type_name):
    if type_name.startswith("[]"):
        return [sample(type_name[2:])]
    if type_name not in TYPES:
        return {"string": "a", "boolean": True, "int32": 1, "int64": 1}[type_name]
    fields = TYPES[type_name]
    names = [name for name in fields if fields[name].is_required or fields[name].type == "string"]
    return {name: sample(fields[name].type) for name in names or fields if name not in ("httpGet", "tcpSocket")
            and (names or name in ("exec", "postStart"))} or {"command": ["a"]}


def unimplemented(type_name):
    """Yields the path of each field that is not implemented, and a value of the type with that field set."""
    if type_name.startswith("[]"):
        yield from ((path, [value]) for path, value in unimplemented(type_name[2:]))
    elif type_name.startswith("core.v1."):
        parent = PARENTS.get(type_name.removeprefix("core.v1."), {})
        for name, field in TYPES[type_name].items():
            inner = (unimplemented(field.type) if name in IMPLEMENTED.get(type_name, ())
                     else [((), VALUES.get(name) or sample(field.type))])
            yield from (((name, *path), copy.deepcopy(parent) | {name: value}) for path, value in inner)


class Fields(lab.Case):
    def response(self, method, path, body):
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.port, context=self.cluster.tls)
        self.addCleanup(connection.close)
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        connection.request(method, f"{path}?dryRun=All", json.dumps(body), {"Content-Type": content_type})
        response = connection.getresponse()
        return response.status, response.getheader("Warning", ""), response.read().decode()

    def test_the_list_has_only_fields_of_the_schema(self):
        self.assertEqual([(name, field) for name in IMPLEMENTED for field in IMPLEMENTED[name] if field not in TYPES[name]], [])

    def test_no_field_is_silently_ignored(self):
        self.create(lab.pod("debugged", schedulerName="none"))
        checked = []
        for resource, name in ("pods", "Pod"), ("services", "Service"), ("persistentvolumeclaims", "PersistentVolumeClaim"):
            for path, spec in unimplemented(f"core.v1.{name}Spec"):
                request = "POST", self.path(resource), {"metadata": {"name": "a"}, "spec": spec}
                if path[0] == "ephemeralContainers":
                    request = "PATCH", self.path("pods", "debugged/ephemeralcontainers"), {"spec": {path[0]: spec[path[0]]}}
                code, warnings, body = self.response(*request)
                with self.subTest(".".join(path), body=body[:400]):
                    expected = f".{path[-1]}: " + "Forbidden" * (code == 422)
                    self.assertIn(expected.lower(), (body if code == 422 else warnings).lower())
                checked.append(path[-1])
        self.assertIn("windowsOptions", checked)
