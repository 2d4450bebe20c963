"""Generates seeded sequences of writes to objects of every built-in kind, from Kubernetes' schema."""

import copy
import functools
import json
import random
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import write_differences
import yaml

ROOT = Path(__file__).resolve().parents[3]
SCHEMA = ROOT / "Sources/Kubernetes/Objects/schema"
NAMESPACE = "trial"
SAMPLES: dict[str, Any] = yaml.safe_load((ROOT / "Fixtures/patches/kinds.yaml").read_text())["kinds"]
STRINGS = ["a", "a", "b", "", "Not valid!"]
VALUES: dict[str, list[Any]] = {
    "string": STRINGS, "bytes": ["YQ==", ""], "boolean": [True, False], "double": [1.5],
    "int32": [0, 1, 2, -1, 70000], "int64": [0, 1, 2, -1, 70000],
    "resource.Quantity": ["1", "1000m", "0.5", "2Gi", "0", "-1"], "intstr.IntOrString": [0, 1, "a", "50%"],
    "meta.v1.Time": ["2026-01-02T03:04:05Z"], "meta.v1.MicroTime": ["2026-01-02T03:04:05.000006Z"],
    "runtime.RawExtension": [{"a": "b"}]}
KEYS = {"resource.Quantity": ["cpu", "memory", "storage", "example.com/a"]}
Path_ = tuple[str | int, ...]


@dataclass
class Field:
    type: str
    is_required: bool = False
    values: tuple[str, ...] = ()

    def element(self) -> "Field":
        return Field(self.type.partition("]")[2], values=self.values)


def read_schema() -> tuple[dict[str, dict[str, Field]], dict[str, str]]:
    """Returns the fields of each type, and the type of each kind."""
    types: dict[str, dict[str, Field]] = {}
    kinds: dict[str, str] = {}
    for head, body in re.findall(r"^(\w.*)\n((?: .*\n)*)", (SCHEMA / "types.txt").read_text(), re.MULTILINE):
        name = head.split()[0]
        kinds |= dict.fromkeys(re.findall(r"kind=(\S+)", head), name)
        types[name] = {
            line.split()[0]: Field(line.split()[1], " required" in line,
                                   tuple(filter(None, line.partition(" enum=")[2].split("|"))))
            for line in body.splitlines()}
    return types, kinds


def read_collections() -> dict[str, str]:
    """Returns the path of each stored kind's collection."""
    rows = re.findall(r"^(\w+) (\S+) (\w+) (\w+) kept", (SCHEMA / "resources.txt").read_text(), re.MULTILINE)
    return {f"{version}/{kind}": f"/{'apis' if '/' in version else 'api'}/{version}"
            + f"/namespaces/{NAMESPACE}" * (scope == "namespaced") + f"/{plural}"
            for plural, version, kind, scope in rows}


TYPES, KINDS = read_schema()
COLLECTIONS = read_collections()


@functools.cache
def changeable(type_name: str) -> dict[str, Field]:
    if type_name == "meta.v1.ObjectMeta":
        return {name: TYPES[type_name][name] for name in ("labels", "annotations")}
    if type_name in VALUES:
        return {}
    skipped = {"apiVersion", "kind", "status"} if type_name in KINDS.values() else set()
    return {name: field for name, field in TYPES.get(type_name, {}).items()
            if name not in skipped and not write_differences.is_excluded(type_name, name)}


def invent(field: Field, rng: random.Random, depth: int = 0) -> Any:
    """Returns a value of the field's type, which may be invalid."""
    if field.type.startswith("[]"):
        return [invent(field.element(), rng, depth) for _ in range(rng.choice([0, 1, 1, 1, 2]))]
    if field.type.startswith("map[]"):
        return {rng.choice(KEYS.get(field.element().type, STRINGS)): invent(field.element(), rng, depth)}
    if field.values:
        return rng.choice([*field.values, *field.values, "Other"])
    if field.type in VALUES:
        return rng.choice(VALUES[field.type])
    fields = changeable(field.type)
    return {name: invent(inner, rng, depth + 1) for name, inner in fields.items()
            if inner.is_required or depth < 3 and rng.random() < min(0.6, 1.5 / len(fields))}


def places(value: Any, field: Field, path: Path_ = ()) -> Iterator[tuple[Path_, Field]]:
    """Yields every field, entry and element that the value has, and every field that it could have."""
    children: dict[Any, Field] = {}
    if isinstance(value, list):
        children = dict.fromkeys(range(len(value)), field.element())
    elif isinstance(value, dict):
        children = dict.fromkeys(value, field.element()) if "]" in field.type else changeable(field.type)
    for step, inner in children.items():
        yield (*path, step), inner
        if isinstance(step, int) or step in value:
            yield from places(value[step], inner, (*path, step))


def changed(document: dict[str, Any], kind: str, rng: random.Random) -> tuple[dict[str, Any], dict[str, Any]]:
    """Returns a copy with one field set or removed, and that change as a JSON patch operation."""
    path, field = rng.choice([place for place in places(document, Field(KINDS[kind])) if place[0] != ("metadata",)])
    result = copy.deepcopy(document)
    parent: Any = result
    for step in path[:-1]:
        parent = parent[step]
    pointer = "".join("/" + str(step).replace("/", "~1") for step in path)
    exists = isinstance(parent, list) or path[-1] in parent
    if exists and rng.random() < 0.3:
        del parent[path[-1]]
        return result, {"op": "remove", "path": pointer}
    parent[path[-1]] = invent(field, rng)
    return result, {"op": "replace" if isinstance(parent, list) else "add", "path": pointer, "value": parent[path[-1]]}


def merge_patch(old: Any, new: Any) -> Any:
    if not isinstance(old, dict) or not isinstance(new, dict):
        return new
    return {name: merge_patch(old.get(name), new.get(name)) for name in old | new if old.get(name) != new.get(name)}


def sample(kind: str, seed: int) -> dict[str, Any]:
    version, _, name = kind.rpartition("/")
    document = {"apiVersion": version, "kind": name, "metadata": {"name": "NAME"}} | SAMPLES[kind]
    text = json.dumps(document).replace("NAME", f"s{seed}").replace("ADDRESS", f"{seed // 250}.{seed % 250 + 1}")
    return dict(json.loads(text))


def write(method: str, old: dict[str, Any], new: dict[str, Any], operation: dict[str, Any]) -> tuple[str, Any, str]:
    """Returns the HTTP method, the body and the content type of a write."""
    return {
        "create": ("POST", new, "json"), "update": ("PUT", new, "json"),
        "merge": ("PATCH", merge_patch(old, new), "merge-patch+json"),
        "strategic": ("PATCH", merge_patch(old, new), "strategic-merge-patch+json"),
        "json": ("PATCH", [operation], "json-patch+json"), "apply": ("PATCH", new, "apply-patch+yaml"),
    }[method]
