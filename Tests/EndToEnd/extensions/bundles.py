#!/usr/bin/env python3
"""Tries the CustomResourceDefinitions of public bundles, and their sample objects, on a cluster.

    bundles.py CLUSTER BUNDLES [--kubectl PATH]

CLUSTER is the folder of `keelson up`. Each folder within BUNDLES is a bundle: its YAML files, at any
depth, hold definitions and objects of their kinds. Other documents are left out, and so are
conversion webhooks, because nothing of a bundle runs. The script needs PyYAML.

It prints one line for each bundle, and fails if anything is wrong or if there is no definition.
"""

import argparse
import copy
import http.client
import json
import pathlib
import subprocess
import sys
import time

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "python-clients"))
from cluster import Cluster, until

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
NAMESPACE = "default"


class Loader(getattr(yaml, "CSafeLoader", yaml.SafeLoader)):
    """Reads times and `=` as texts, as Kubernetes does."""


for tag in ("timestamp", "value"):
    Loader.add_constructor(f"tag:yaml.org,2002:{tag}", lambda loader, node: node.value)


def documents(folder):
    for path in sorted(folder.rglob("*.y*ml")):
        try:
            found = list(yaml.load_all(path.read_text(), Loader))
        except yaml.YAMLError:
            print(f"   {path} is no YAML and is left out")
            continue
        yield from ((path, one) for one in found if isinstance(one, dict) and "kind" in one)


# What the schema says, worked out here so that the server's answers have a witness.


def parts(value, schema):
    """Yields the key, the value and the schema of each part that the schema describes."""
    if isinstance(value, dict):
        entries = schema.get("additionalProperties")
        for key, part in list(value.items()):
            inner = schema.get("properties", {}).get(key, entries)
            if isinstance(inner, dict):
                yield key, part, inner
    elif isinstance(value, list) and "items" in schema:
        for index, part in enumerate(value):
            yield index, part, schema["items"]


def fill_defaults(value, schema):
    if isinstance(value, dict):
        for key, part, inner in parts(value, schema):
            if part is None and not inner.get("nullable"):
                del value[key]
        for key, inner in schema.get("properties", {}).items():
            if key not in value and inner.get("default") is not None:
                value[key] = copy.deepcopy(inner["default"])
    for _, part, inner in parts(value, schema):
        fill_defaults(part, inner)


def is_flawed(value, schema, known=("apiVersion", "kind", "metadata")):
    """Tells whether a sample lacks a field, has an unknown one, or has a map in place of a list.
    Public bundles have such samples: fragments, and those that their schema has outgrown."""
    if isinstance(value, dict):
        is_open = any(schema.get(keyword) for keyword in (
            "additionalProperties", "x-kubernetes-preserve-unknown-fields",
            "x-kubernetes-embedded-resource"))
        if (schema.get("type") == "array" or set(schema.get("required", [])) - value.keys()
                or not is_open and value.keys() - {*known, *schema.get("properties", {})}):
            return True
    return any(is_flawed(part, inner, ()) for key, part, inner in parts(value, schema)
               if key not in known)


def mistakes(value, schema, path):
    """Yields ways to make a value wrong: the cause's reason, the path, and the new value there."""
    if schema.get("type") in ("string", "integer", "boolean"):
        yield "FieldValueTypeInvalid", path, []
    if schema.get("type") == "string" and "enum" in schema:
        yield "FieldValueNotSupported", path, "none-of-these"
    if schema.get("type") == "string" and schema.get("maxLength", 1 << 20) < 10_000:
        yield "FieldValueTooLong", path, "a" * (schema["maxLength"] + 1)
    if "minimum" in schema:
        yield "FieldValueInvalid", path, int(schema["minimum"]) - 1
    if isinstance(value, list) and value and schema.get("x-kubernetes-list-type") in ("set", "map"):
        yield "FieldValueDuplicate", path, value + value[:1]
    for key, part, inner in parts(value, schema):
        if key in schema.get("required", []) and "default" not in inner:
            yield "FieldValueRequired", path + [key], None
        yield from mistakes(part, inner, path + [key])


def changed(sample, path, value):
    """Returns the sample with a new value at the path. None takes the field away."""
    result = holder = copy.deepcopy(sample)
    for key in path[:-1]:
        holder = holder[key]
    if value is None:
        del holder[path[-1]]
    else:
        holder[path[-1]] = value
    return result


class Bundle:
    def __init__(self, folder, cluster, kubectl):
        self.name = folder.name
        self.cluster = cluster
        self.kubectl_path = kubectl
        self.connection = http.client.HTTPSConnection(
            *cluster.servers[0], context=cluster.context, timeout=60)
        self.faults = []
        self.refused = 0
        self.flawed = 0
        self.printed = set()
        found = list(documents(folder))
        self.definitions = {
            one["metadata"]["name"]: one for _, one in found
            if (one.get("apiVersion"), one["kind"])
            == ("apiextensions.k8s.io/v1", "CustomResourceDefinition")}
        served = {
            (f"{one['spec']['group']}/{version['name']}", one["spec"]["names"]["kind"]):
            (one, version) for one in self.definitions.values()
            for version in one["spec"]["versions"] if version["served"]}
        self.samples = [(path, one, *served[key]) for path, one in found
                        if (key := (one.get("apiVersion"), one["kind"])) in served]

    def ask(self, method, path, body=None, kind="application/json"):
        self.connection.request(
            method, path, None if body is None else json.dumps(body), {"Content-Type": kind})
        answer = self.connection.getresponse()
        text = answer.read()
        return answer.status, json.loads(text) if text.startswith(b"{") else {"message": text}

    def apply(self, path, body):
        return self.ask("PATCH", f"{path}?fieldManager=bundles&fieldValidation=Strict", body,
                        "application/apply-patch+yaml")

    def kubectl(self, *arguments):
        done = subprocess.run(
            [self.kubectl_path, "--kubeconfig", f"{self.cluster.folder}/kubeconfig", "--cache-dir",
             f"{self.cluster.folder}/kubectl-cache/{self.name}", *arguments],
            capture_output=True, text=True, timeout=120)
        self.expect(done.returncode == 0, f"kubectl {' '.join(arguments)}: {done.stderr}")
        return done.stdout

    def expect(self, holds, fault):
        if not holds:
            self.faults.append(fault[:600])
        return holds

    def run(self):
        began = time.monotonic()
        for name, definition in self.definitions.items():
            definition["spec"].pop("conversion", None)
            definition.pop("status", None)
            status, answer = self.apply(f"{DEFINITIONS}/{name}", definition)
            self.expect(status == 201, f"{name}: {status} {answer.get('message')}")
        if self.faults:
            return self.finish(0)
        self.kubectl("wait", "--for", "condition=Established", "crd", *self.definitions)
        seconds = time.monotonic() - began
        for definition in self.definitions.values():
            self.refuse_wrong_definitions(definition)
        for sample in self.samples:
            self.try_sample(*sample)
        return self.finish(seconds)

    def finish(self, seconds):
        self.kubectl("delete", "--ignore-not-found", "--timeout=60s", "crd", *self.definitions)
        for _, sample, definition, _ in self.samples:
            path = self.collection(sample, definition)
            until(lambda: self.ask("GET", path)[0] == 404, f"{path} is still served")
        print(f"{'FAILED' if self.faults else 'ok'} {self.name}: {len(self.definitions)} definitions "
              f"established in {seconds:.1f} s, {len(self.samples)} objects of which "
              f"{self.flawed} are flawed, "
              f"{self.refused} wrong ones refused", *self.faults, sep="\n   ", flush=True)
        return not self.faults

    def expect_refusal(self, path, body, reason, what):
        status, answer = self.ask("POST", f"{path}?dryRun=All", body)
        reasons = [cause["reason"] for cause in answer.get("details", {}).get("causes", [])]
        self.refused += self.expect(
            status == 422 and reason in reasons,
            f"{what}: {reason} is expected, not {status} {answer.get('message')}")

    def refuse_wrong_definitions(self, definition):
        root = ["spec", "versions", 0, "schema", "openAPIV3Schema"]
        for reason, path, value in [
                ("FieldValueNotSupported", root + ["type"], "text"),
                ("FieldValueInvalid", root + ["x-kubernetes-validations"], [{"rule": "self.zz"}])]:
            self.expect_refusal(DEFINITIONS, changed(definition, path, value), reason,
                                definition["metadata"]["name"])

    @staticmethod
    def collection(sample, definition):
        space = f"/namespaces/{NAMESPACE}" if definition["spec"]["scope"] == "Namespaced" else ""
        return f"/apis/{sample['apiVersion']}{space}/{definition['spec']['names']['plural']}"

    def try_sample(self, source, sample, definition, version):
        schema = version["schema"]["openAPIV3Schema"]
        name = sample.get("metadata", {}).get("name", "sample")
        sample = {**sample, "metadata": {"name": name}}
        sample.pop("status", None)
        wanted = copy.deepcopy(sample)
        fill_defaults(wanted, schema)
        collection = self.collection(sample, definition)
        what = f"{source.name}: {sample['kind']} {name}"

        status, stored = self.apply(f"{collection}/{name}", sample)
        if is_flawed(wanted, schema):
            self.flawed += self.expect(status in (400, 422), f"{what} is flawed, and gets {status}")
            return
        if not self.expect(status == 201, f"{what}: {status} {stored.get('message')}"):
            return
        # What is read from the store also has the defaults of the version in which it is stored.
        reread = copy.deepcopy(wanted)
        storage = next(one for one in definition["spec"]["versions"] if one["storage"])
        fill_defaults(reread, storage["schema"]["openAPIV3Schema"])
        for key in wanted.keys() - {"metadata", "status"}:
            self.expect(stored.get(key) in (wanted[key], reread[key]),
                        f"{what}: {key} is {stored.get(key)}, not {wanted[key]}")
        self.print_once(name, definition, version)
        self.expect(self.ask("DELETE", f"{collection}/{name}")[0] == 200, f"{what} is not deleted")

        status, _ = self.ask("POST", f"{collection}?fieldValidation=Strict", {**sample, "zz": 1})
        if not schema.get("x-kubernetes-preserve-unknown-fields"):
            self.refused += self.expect(status == 400, f"{what}: an unknown field gives {status}")
        self.ask("DELETE", f"{collection}/{name}")
        # The last mistake of each sort lies deepest.
        found = mistakes(wanted.get("spec"), schema.get("properties", {}).get("spec", {}), ["spec"])
        for reason, (path, value) in {reason: rest for reason, *rest in found}.items():
            self.expect_refusal(collection, changed(wanted, path, value), reason, f"{what} {path}")

    def print_once(self, name, definition, version):
        """Has kubectl print and explain the first sample of each kind."""
        spec = definition["spec"]
        resource = f"{spec['names']['plural']}.{version['name']}.{spec['group']}"
        if resource in self.printed:
            return
        self.printed.add(resource)
        table = self.kubectl("get", resource, "-n", NAMESPACE, "-o", "wide")
        columns = version.get("additionalPrinterColumns") or [{"name": "Age"}]
        heading = " ".join(["NAME"] + [column["name"].upper() for column in columns]).split()
        rows = [line.split() for line in table.splitlines()]
        self.expect(rows[:1] == [heading] and [row[0] for row in rows[1:]] == [name],
                    f"{resource} is printed as {table}")
        explain = ["explain", spec["names"]["plural"], "--api-version",
                   f"{spec['group']}/{version['name']}"]
        if len(self.printed) == 1:
            # For this output kubectl reads all of OpenAPI 2, in protobuf.
            self.kubectl(*explain, "--output", "plaintext-openapiv2")
        text = self.kubectl(*explain)
        fields = version["schema"]["openAPIV3Schema"].get("properties", {})
        self.expect(all(f"  {field}\t" in text for field in fields),
                    f"{resource} is explained as {text}")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("cluster")
    parser.add_argument("bundles", type=pathlib.Path)
    parser.add_argument("--kubectl", default="kubectl")
    options = parser.parse_args()
    cluster = Cluster(options.cluster)
    outcomes = []
    for folder in sorted(path for path in options.bundles.iterdir() if path.is_dir()):
        bundle = Bundle(folder, cluster, options.kubectl)
        if bundle.definitions:
            outcomes.append(bundle.run())
    if not outcomes:
        sys.exit(f"no folder within {options.bundles} has a CustomResourceDefinition")
    sys.exit(0 if all(outcomes) else 1)


if __name__ == "__main__":
    main()
