#!/usr/bin/env python3
"""Writes ../Views/*.generated.swift, the typed views of the types in views.txt. Takes no arguments."""

import re
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parent
HEADER = """\
// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

"""
KEYWORDS = {"continue", "default", "operator", "protocol"}
# For each schema type: the Swift type, and the label of its subscripts in JSONObject+Fields.swift.
SCALARS = {
    "string": ("String", "string"),
    "bytes": ("String", "string"),
    "boolean": ("Bool", "bool"),
    "int32": ("Int64", "int32"),
    "int64": ("Int64", "int64"),
}
OTHERS = {
    "[]string": ("[String]", "strings"),
    "[]int32": ("[Int64]", "integers"),
    "[]int64": ("[Int64]", "integers"),
    "map[]string": ("StringMap", "map"),
    "map[]bytes": ("StringMap", "map"),
    "map[]resource.Quantity": ("ResourceList", "resources"),
    "intstr.IntOrString": ("IntOrString?", "intOrString"),
    "meta.v1.Time": ("WallTime?", "time"),
    "meta.v1.MicroTime": ("WallTime?", "microTime"),
    "resource.Quantity": ("Quantity?", "quantity"),
}
UNTYPED = ("JSONObject?", "optionalObject")


@dataclass
class Field:
    name: str
    type: str
    options: list[str]


def read_types(name: str) -> dict[str, list[Field]]:
    types: dict[str, list[Field]] = {}
    fields: list[Field] = []
    for line in (DIRECTORY / name).read_text().splitlines():
        words = line.split()
        if line.startswith(" "):
            fields.append(Field(words[0], words[1], words[3:]))
        elif not line.startswith("#"):
            fields = types[words[0]] = []
    return types


def swift_name(name: str) -> str:
    """Returns CoreV1.Pod for core.v1.Pod."""
    *package, short = name.split(".")
    namespace = "".join(map(str.capitalize, package)).replace("Apiregistration", "APIRegistration")
    return f"{namespace.replace('Rbac', 'RBAC')}.{short}"


def view_type(field: Field, types: dict[str, list[Field]], listed: set[str]) -> str | None:
    """Returns the type of the field or of its elements, if that type gets a view."""
    name = field.type.removeprefix("[]")
    if field.name == "conditions" and field.type.startswith("[]"):
        return "any.kind.Condition"
    return name if types.get(name) and (name in listed or not re.search("VolumeSource$", name)) else None


def accessors(field: Field, view: str | None) -> tuple[str, str, str]:
    """Returns the Swift type of a field, its getter and its setter."""
    key = f'"{field.name}"'
    is_pointer, is_omitted = "pointer" in field.options, "omitempty" in field.options
    omission = "" if is_omitted else ", omitsEmpty: false"
    if view is not None and not field.type.startswith("[]"):
        if is_pointer:
            member = f"json[optionalObject: {key}]"
            return f"{swift_name(view)}?", f"{member}.map {{ .init($0) }}", f"{member} = newValue?.json"
        return swift_name(view), f".init(json[object: {key}])", f"json[object: {key}] = newValue.json"
    if view is not None:
        swift, member = f"[{swift_name(view)}]", f"json[views: {key}{omission}]"
    elif field.type in SCALARS:
        swift, label = SCALARS[field.type]
        member = f"json[{label}: {key}{omission}]"
        if is_pointer:
            swift, member = f"{swift}?", f"json[optional{label.capitalize()}: {key}]"
    else:
        swift, label = OTHERS.get(field.type, UNTYPED)
        member = f"json[{label}: {key}{omission if field.type == '[]string' else ''}]"
    return swift, member, f"{member} = newValue"


def declaration(name: str, types: dict[str, list[Field]], listed: set[str]) -> str:
    lines = [f"  public struct {name.split('.')[-1]}: ObjectView {{", "    public var json: JSONObject",
             "    public init(_ json: JSONObject) { self.json = json }"]
    for field in types[name]:
        swift, getter, setter = accessors(field, view_type(field, types, listed))
        identifier = f"`{field.name}`" if field.name in KEYWORDS else field.name
        lines.append(f"    public var {identifier}: {swift} {{ get {{ {getter} }} set {{ {setter} }} }}")
    return "\n".join([*lines, "  }"])


def main() -> None:
    listed = read_types("views.txt")
    types = read_types("types.txt") | {name: fields for name, fields in listed.items() if fields}
    pending = list(listed)
    namespaces: dict[str, set[str]] = defaultdict(set)
    while pending:
        name = pending.pop()
        names = namespaces[swift_name(name).split(".")[0]]
        if name not in names:
            names.add(name)
            pending += filter(None, (view_type(field, types, set(listed)) for field in types[name]))
    for namespace, names in namespaces.items():
        body = "\n\n".join(declaration(name, types, set(listed)) for name in sorted(names))
        imports = "public import Base\n" * ("WallTime" in body) + "public import JSON\n"
        text = f"{HEADER}{imports}\npublic enum {namespace} {{\n{body}\n}}\n"
        (DIRECTORY.parent / "Views" / f"{namespace}.generated.swift").write_text(text)


main()
