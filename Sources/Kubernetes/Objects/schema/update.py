#!/usr/bin/env python3
"""Updates types.txt and resources.txt from a source tree of Kubernetes, and prints what changed.

    python3 update.py DIRECTORY

Field names, protobuf numbers and pointers come from the Go structs, and the other options from the OpenAPI
documents. No description is copied. Only stable group versions are included.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any

DIRECTORY = Path(__file__).resolve().parent
# The Go packages that are not in k8s.io/api.
PACKAGES = {
    "meta.v1": "apimachinery/pkg/apis/meta/v1",
    "runtime": "apimachinery/pkg/runtime",
    "resource": "apimachinery/pkg/api/resource",
    "intstr": "apimachinery/pkg/util/intstr",
    "types": "apimachinery/pkg/types",
    "version": "apimachinery/pkg/version",
    "apiextensions.v1": "apiextensions-apiserver/pkg/apis/apiextensions/v1",
    "apiregistration.v1": "kube-aggregator/pkg/apis/apiregistration/v1",
    "metrics.v1beta1": "metrics/pkg/apis/metrics/v1beta1",
}
SCALARS = {"string": "string", "[]byte": "bytes", "bool": "boolean", "int32": "int32", "int64": "int64",
           "float64": "double", "interface{}": "any"}
STABLE = r"(api|apis__[^_]+)__v\d+"


def package_name(path: str) -> str:
    """Returns apps.v1 for k8s.io/api/apps/v1, and runtime for k8s.io/apimachinery/pkg/runtime."""
    parts = re.split("[./]", path)
    return ".".join(parts[-2:]) if re.match(r"v\d", parts[-1]) else parts[-1]


class GoTypes:
    """The declarations of the Go packages, which are read on demand."""

    def __init__(self, root: Path) -> None:
        self.root = root / "staging/src/k8s.io"
        self.packages: set[str] = set()
        self.structs: dict[str, list[tuple[str, str]]] = {}
        self.aliases: dict[str, str] = {}
        self.enums: dict[str, list[str]] = {}
        # Enums of other packages refer to the constants of the core package.
        core = (self.root / "api/core/v1/types.go").read_text()
        self.constants: dict[str, str] = dict(re.findall(r'^\t(\w+) +\w+ += "(.*?)"', core, re.MULTILINE))

    def load(self, name: str) -> None:
        package = name.rpartition(".")[0]
        if package in self.packages:
            return
        self.packages.add(package)
        directory = self.root / PACKAGES.get(package, "api/" + package.replace(".", "/"))
        texts = [file.read_text() for file in sorted(directory.glob("*.go"))
                 if not file.name.endswith(("_test.go", ".pb.go"))]
        for text in texts:
            self.read(package, text, "\n".join(texts))

    def read(self, package: str, text: str, whole_package: str) -> None:
        imports = {alias or path.split("/")[-1]: package_name(path)
                   for alias, path in re.findall(r'^(?:\t|import )(?:(\w+) )?"(k8s\.io/\S+)"', text, re.MULTILINE)}

        def qualified(go_type: str) -> str:
            return re.sub(r"(?:(\w+)\.)?\b([A-Z]\w*)$", lambda m: f"{imports.get(m[1], package)}.{m[2]}", go_type)

        for name, body in re.findall(r"^type (\w+) struct ?\{(?:\}|\n(.*?)^\})", text, re.MULTILINE | re.DOTALL):
            fields = re.findall(r"^\t(?:\w+ +)?([^\s/]\S*) +`(.*json:.*)`", body, re.MULTILINE)
            self.structs[f"{package}.{name}"] = [(qualified(go_type), tag) for go_type, tag in fields]
        for comment, name, target in re.findall(r"((?:^//.*\n)*)^type (\w+) (?:= )?([^\s{]+)$", text, re.MULTILINE):
            self.aliases[f"{package}.{name}"] = qualified(target)
            if re.search(r"^// ?\+(k8s:)?enum$", comment, re.MULTILINE):
                constant = rf'^\s*(?:const )?\w+ +(?:{name} += |= {name}\()(?:"(.*?)"|\w+\.(\w+))'
                values = re.findall(constant, whole_package, re.MULTILINE)
                self.enums[f"{package}.{name}"] = sorted({self.constants.get(other, value) for value, other in values})

    def resolve(self, go_type: str) -> tuple[str, list[str]]:
        """Returns the type as types.txt writes it, and its enum values."""
        go_type = go_type.removeprefix("*")
        if go_type in SCALARS:
            return SCALARS[go_type], []
        if container := re.match(r"(map)?\[.*?\](.*)", go_type):
            element, values = self.resolve(container[2])
            return f"{container[1] or ''}[]{element}", values
        self.load(go_type)
        if go_type not in self.aliases:
            return go_type, []
        resolved, values = self.resolve(self.aliases[go_type])
        return resolved, self.enums.get(go_type, values)

    def fields(self, name: str, prefix: str = "") -> tuple[dict[str, tuple[str, str, list[str]]], list[str]]:
        """Returns the Go type, protobuf number and JSON options of each field, and the embedded messages."""
        self.load(name)
        fields: dict[str, tuple[str, str, list[str]]] = {}
        embedded = []
        for go_type, tag in self.structs.get(name, []):
            field, *options = re.findall(r'json:"(.*?)"', tag)[0].split(",")
            numbers = re.findall(r'protobuf:"[^"]*?\b(\d+)\b', tag)
            number = prefix + numbers[0] if numbers else "-"
            if go_type == "meta.v1.TypeMeta":
                fields |= {member: ("string", "envelope", []) for member in ("apiVersion", "kind")}
            elif not field:
                fields |= self.fields(go_type, number + ".")[0]
                embedded.append(f"embed={number}:{go_type}")
            elif field != "-":
                fields[field] = (go_type, number, options)
        return fields, embedded


def published_options(schema: dict[str, Any]) -> list[str]:
    options = []
    for word, key in (("list", "list-type"), ("keys", "list-map-keys"), ("patch", "patch-strategy"),
                      ("mergekey", "patch-merge-key"), ("struct", "map-type")):
        if value := schema.get(f"x-kubernetes-{key}"):
            options.append(f"{word}={','.join(value) if isinstance(value, list) else value}")
    return options


def head_options(schema: dict[str, Any]) -> list[str]:
    kinds = schema.get("x-kubernetes-group-version-kind", [])
    words = [f"kind={'/'.join(filter(None, (k['group'], k['version'], k['kind'])))}" for k in kinds]
    if len(kinds) > 1:
        words = [f"kind=*/{kinds[0]['kind']}"]
    words += ["atomic"] * (schema.get("x-kubernetes-map-type") == "atomic")
    for union in schema.get("x-kubernetes-unions", []):
        members = ",".join(f"{field}>{value}" for field, value in union["fields-to-discriminateBy"].items())
        words += [f"union={union.get('discriminator')}:{members}"] * ("discriminator" in union)
    return words


def type_lines(name: str, go: GoTypes, schema: dict[str, Any]) -> list[str]:
    fields, embedded = go.fields(name)
    head = [name, *head_options(schema)]
    if fields and all(number == "-" for _, number, _ in fields.values()):
        head.append("noproto")
    lines = [" ".join(head + embedded)]
    for field, (go_type, number, options) in sorted(fields.items()):
        resolved, values = go.resolve(go_type)
        published = schema["properties"][field]
        words = ["", field, resolved, number] + ["required"] * (field in schema.get("required", []))
        words += ["pointer"] * go_type.startswith("*") + [word for word in options if word.startswith("omit")]
        words += published_options(published)
        if resolved == "map[][]string":
            words.append(f"wire=map<string,{go_type.partition(']')[2]}>")
        elif go_type == "meta.v1.Verbs":
            words.append(f"wire={go_type}")
        if "default" in published:
            words.append(f"default={json.dumps(published['default'])}")
        lines.append(" ".join(words + [f"enum={'|'.join(values)}"] * bool(values)))
    return lines


def blocks(file: str) -> tuple[list[str], list[list[str]]]:
    """Returns the comment of a file, and each line that is not indented together with the indented ones after it."""
    text = (DIRECTORY / file).read_text()
    found = re.findall(r"^\w.*\n(?: .*\n)*", text, re.MULTILINE)
    return re.findall(r"^#.*", text, re.MULTILINE), [block.splitlines() for block in found]


def replace(file: str, comment: list[str], old: list[list[str]], new: list[list[str]]) -> None:
    def flat(all_blocks: list[list[str]]) -> set[str]:
        return {line if line is block[0] else block[0].split()[0] + line for block in all_blocks for line in block}

    before, after = flat(old), flat(new)
    for line in sorted(before ^ after):
        print("+" if line in after else "-", line)
    (DIRECTORY / file).write_text("\n".join(comment + [line for block in new for line in block]) + "\n")


def update_types(root: Path) -> None:
    schemas: dict[str, Any] = {}
    for file in sorted((root / "api/openapi-spec/v3").iterdir()):
        if re.fullmatch(STABLE + r"_openapi\.json", file.name):
            for name, schema in json.loads(file.read_text())["components"]["schemas"].items():
                package, _, short = name.rpartition(".")
                schemas[f"{package_name(package)}.{short}"] = schema
    comment, old = blocks("types.txt")
    types = {block[0].split()[0]: block for block in old}
    go = GoTypes(root)
    # Types with a special JSON form, and those that OpenAPI omits, are edited by hand.
    for name, schema in schemas.items():
        if name not in types or " form=" not in types[name][0]:
            types[name] = type_lines(name, go, schema)
    replace("types.txt", comment, old, [types[name] for name in sorted(types)])


def update_resources(root: Path) -> None:
    comment, old = blocks("resources.txt")
    unstored = {tuple(block[0].split()[:2]) for block in old if " kept " not in block[0]}
    documents = [json.loads(file.read_text()) for file in (root / "api/discovery").iterdir()
                 if re.fullmatch(STABLE + r"\.json", file.name)]

    def order(document: dict[str, Any]) -> tuple[str, int]:
        group, _, version = document["groupVersion"].rpartition("/")
        return group, -int(version[1:])

    new: list[list[str]] = []
    for document in sorted(documents, key=order):
        version = document["groupVersion"]
        for resource in sorted(document["resources"], key=lambda resource: resource["name"].split("/")):
            plural, _, subresource = resource["name"].partition("/")
            verbs = ",".join(sorted(resource["verbs"]))
            if subresource:
                owner = f"{resource['group']}/{resource['version']}" if "group" in resource else version
                new[-1].append(f" {subresource} {owner}/{resource['kind']} {verbs}")
                continue
            words = [plural, version, resource["kind"], "namespaced" if resource["namespaced"] else "cluster"]
            words += ["kept"] * ("watch" in verbs and (plural, version) not in unstored)
            options = {"singular": resource["singularName"], "short": ",".join(resource.get("shortNames", [])),
                       "categories": ",".join(resource.get("categories", [])), "verbs": verbs,
                       "hash": resource.get("storageVersionHash")}
            new.append([" ".join(words + [f"{word}={value}" for word, value in options.items() if value])])
    replace("resources.txt", comment, old, new)


def main() -> None:
    if len(sys.argv) != 2 or not (Path(sys.argv[1]) / "api/discovery").is_dir():
        sys.exit("usage: update.py DIRECTORY, where DIRECTORY is a source tree of Kubernetes")
    update_types(Path(sys.argv[1]))
    update_resources(Path(sys.argv[1]))


main()
