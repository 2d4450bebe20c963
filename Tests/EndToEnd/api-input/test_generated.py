"""Seeded inputs for every route in discovery and every field in the OpenAPI document."""

import json
import random
import re
from urllib.parse import quote

from input_lab import (
    APPLY,
    FIXTURES,
    JSON,
    JSON_PATCH,
    MERGE,
    OPEN,
    PROTOBUF,
    SEED,
    STRATEGIC,
    TABLE,
    WHOLE,
    YAML,
    Case,
    Request,
    managed,
    nest,
)

PIECES = ["a", "K", "\u212a", "\u00e9", "e\u0301", "/", "/\u0301", ".", "..", "%", "\0", "\r\n",
          "\x7f", "\x85", "\u2028", "\ufeff", "\U0001f1e9", "\u200d", "\u0600", '"', "\\", ": ", "-",
          "9", "\u0663", "\u0130", "*", "$(", "[", "0001-01-01T00:00:00+23:59",
          "9999-12-31T23:59:59-23:59", "170141183460469231731687303715884105727n"]
NUMBERS = [0, -1, 2**31 - 1, -2**31, 2**63 - 1, -2**63]
TIMES = ["0001-01-01T00:00:01Z", "9999-12-31T23:59:59Z"]
DEPTHS = [3, 39, 40, 41, 99, 127, 234, 235, 236, 237, 249, 251, 252, 253, 300]
WRITES = [("POST", JSON), ("POST", YAML), ("PUT", JSON), ("PATCH", MERGE), ("PATCH", STRATEGIC),
          ("PATCH", APPLY), ("PATCH", JSON_PATCH)]
# The fields that each subresource writes.
SUBRESOURCES = {"status": ("status",), "approval": ("status",), "finalize": ("spec",),
                "resize": ("spec", "containers", 0, "resources"),
                "ephemeralcontainers": ("spec", "ephemeralContainers")}
QUERY = ["labelSelector", "fieldSelector", "continue", "limit", "fieldManager", "container",
         "gracePeriodSeconds", "propagationPolicy", "tailLines", "ports", "command", "timeout"]


def replaced(value, path, new):
    """Returns a copy with `new` at a path. In a path, 0 is the first element of a list."""
    if not path:
        return new
    if path[0] == 0:
        return [replaced(value[0] if value else None, path[1:], new)]
    value = value or {}
    return {**value, path[0]: replaced(value.get(path[0]), path[1:], new)}


def write(method, kind, collection, sample, body, subresource=""):
    """Returns the request that writes an object in one of the `WRITES`."""
    path = collection
    if method != "POST":
        path += "/" + quote(sample["metadata"]["name"])
        if subresource or body.get("status") != sample.get("status"):
            path += f"/{subresource or 'status'}"
    if kind == JSON_PATCH:
        body = [{"op": "add", "path": f"/{name}", "value": value} for name, value in body.items()]
    query = "?fieldManager=m" + ("&force=true" if kind == APPLY else "")
    return Request(method, path + query, body, kind)


class Generated(Case):
    def setUp(self):
        super().setUp()
        self.random = random.Random(SEED)
        self.types = self.cluster.get("/openapi/v2")["definitions"]

    def text(self):
        pieces = self.random.choices(PIECES, k=self.random.choice([1, 1, 2, 4]))
        return "".join(pieces) * self.random.choice([1, 1, 1, 30, 300])

    def samples(self):
        """Yields the path, a valid object and the schema of each kind."""
        schemas = {(f"{kind['group']}/{kind['version']}".lstrip("/"), kind["kind"]): name
                   for name, schema in self.types.items()
                   for kind in schema.get("x-kubernetes-group-version-kind", [])}
        for row in json.loads((FIXTURES / "registry/defaults-inputs.json").read_text())["rows"]:
            body = row["send"].get("body") or {}
            kind = body.get("apiVersion"), body.get("kind")
            if "name" in body.get("metadata", {}) and not row.get("before") and kind in schemas:
                for webhook in body.get("webhooks", []):
                    webhook["objectSelector"] = {"matchLabels": {"selected": "never"}}
                if body["kind"] == "APIService":
                    # The sample CRD has this group, and its APIService is deleted asynchronously.
                    body["metadata"]["name"], body["spec"]["group"] = "v1.b.example", "b.example"
                if body["kind"] == "Endpoints":
                    # A controller creates and deletes Endpoints with the name of the sample Service.
                    body["metadata"]["name"] = "y"
                yield row["send"]["path"], body, {"$ref": schemas.pop(kind)}

    def resolve(self, schema):
        return self.types[schema["$ref"].split("/")[-1]] if "$ref" in schema else schema

    def fields(self, schema, seen, path=()):
        """Yields the path and schema of each field, visiting each type once."""
        if schema.get("$ref") in seen:
            return
        if "$ref" in schema:
            seen.add(schema["$ref"])
        schema = self.resolve(schema)
        if "items" in schema:
            yield from self.fields(schema["items"], seen, (*path, 0))
        for name, inner in schema.get("properties", {}).items():
            yield (*path, name), self.resolve(inner)
            yield from self.fields(inner, seen, (*path, name))

    def value(self, schema, count, text, number):
        """Returns a value of a schema. A list or a map gets `count` entries."""
        def make(schema, index, count=1):
            is_quantity = schema.get("$ref", "").endswith("Quantity")
            schema = self.resolve(schema)
            if "items" in schema:
                return [make(schema["items"], index + i) for i in range(count)]
            if "additionalProperties" in schema:
                return {text(i): make(schema["additionalProperties"], i) for i in range(count)}
            if "properties" in schema:
                return {name: make(inner, index) for name, inner in schema["properties"].items()
                        if name in ["name", "key", *schema.get("required", [])]}
            if schema.get("type") in ("integer", "number") or is_quantity:
                return number(index)
            return {"string": text(index), "boolean": True}.get(schema.get("type"), {})
        return make(schema, 0, count)

    def mutated(self, body, fields):
        choice = self.random.random()
        if choice < 0.3 or not fields:
            deep = nest(self.random.choice(DEPTHS), "f:" + self.text()[:8])
            if not fields:
                return {**body, "spec": {self.text(): deep, self.text(): self.text()}}
            return replaced(body, ("metadata", "managedFields"), managed(deep))
        path, schema = self.random.choice(fields)
        return replaced(body, path, self.value(
            schema, self.random.choice([1, 2, 20]), lambda _: self.text(),
            lambda _: self.random.choice(NUMBERS)))

    def test_every_route_survives(self):
        roots = ["/api/v1"] + [f"/apis/{version['groupVersion']}"
                               for group in self.cluster.get("/apis")["groups"]
                               for version in group["versions"]]
        paths = self.cluster.get("/")["paths"]
        for root in roots:
            for resource in self.cluster.get(root)["resources"]:
                plural, _, rest = resource["name"].partition("/")
                for scope in "", "/namespaces/v":
                    name = self.random.choice(["x", quote(self.text()[:300], safe="")])
                    paths.append(f"{root}{scope}/{plural}/{name}/{rest}")
                if not rest:
                    paths.append(f"{root}{'/namespaces/v' * resource['namespaced']}/{plural}")
        self.assertGreater(len(paths), 250)
        for path in paths:
            for method, kind in [("GET", JSON), ("DELETE", JSON), *WRITES]:
                body = {"metadata": {"name": self.text()[:300], "managedFields": managed(
                    nest(self.random.choice(DEPTHS)))}, self.text()[:300]: 1}
                if kind in (YAML, APPLY):
                    body = ("a0: &a0 x\n" + "".join(
                        f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n"
                        for i in range(self.random.randrange(8)))).encode()
                elif kind == JSON_PATCH:
                    body = [{"op": "copy", "from": "", "path": "/" + self.text()}] * 20
                query = f"{self.random.choice(QUERY)}={quote(self.text()[:300])}"
                self.send(method, f"{path}?dryRun=All&pretty=true&{query}&fieldManager=m",
                          None if method in ("GET", "DELETE") else body, kind,
                          self.random.choice([JSON, YAML, JSON + TABLE]))

    def test_every_accepted_object_can_be_read_and_deleted(self):
        accepted = 0
        for collection, sample, schema in [*self.samples(), (*self.define("opens", OPEN), {})]:
            # The garbage collector would delete an object whose owner does not exist.
            fields = [field for field in self.fields(schema, set())
                      if "ownerReferences" not in field[0]]
            for method, kind in WRITES * 5 if WHOLE else self.random.sample(WRITES, 2):
                body = self.mutated(sample, fields)
                with self.subTest(f"{method} {collection} {kind} {body!r:.1000}"):
                    accepted += self.write_and_read(method, kind, collection, sample, body)
        self.assertGreater(accepted, 20)

    def test_every_accepted_protobuf_body_can_be_read_and_deleted(self):
        accepted = 0
        for collection, sample, _ in self.samples():
            # A dry run returns a body without a resourceVersion, which a create would refuse.
            valid = self.expect(201, "POST", f"{collection}?dryRun=All", sample, accept=PROTOBUF)
            # Later bytes are mostly the spec. Replacing bytes keeps the enclosing lengths valid.
            for _ in range(40 if WHOLE else 4):
                piece = self.random.choice([self.text().encode()[:8], self.random.randbytes(1), b"\xff\xff\x7f"])
                start = max(self.random.randrange(len(valid) - len(piece)) for _ in range(2))
                body = valid[:start] + piece + valid[start + len(piece):]
                with self.subTest(f"{collection} {body!r:.3000}"):
                    status, response = self.send("POST", collection, body, PROTOBUF)
                    if status < 300:
                        accepted += 1
                        name = json.loads(response)["metadata"]["name"]
                        try:
                            self.check_readable(collection, name)
                        finally:
                            self.check_deletable(collection, name)
        self.assertGreater(accepted, 20)

    def test_every_object_can_be_read_after_a_write_to_a_subresource(self):
        routes = self.cluster.get("/openapi/v2")["paths"]
        cases = []
        for collection, sample, schema in self.samples():
            route = re.sub("/namespaces/[^/]+/", "/namespaces/{namespace}/", collection)
            for subresource, prefix in SUBRESOURCES.items():
                if f"{route}/{{name}}/{subresource}" in routes:
                    cases += [(collection, sample, subresource, path, field)
                              for path, field in self.fields(schema, set())
                              if path[:len(prefix)] == prefix]
        self.assertGreater(len(cases), 400)
        accepted = 0
        for collection, sample, subresource, path, field in (
                cases if WHOLE else self.random.sample(cases, 40)):
            body = replaced(sample, path, self.value(
                field, 1, lambda _: self.random.choice([self.text(), self.text(), *TIMES]),
                lambda _: self.random.choice(NUMBERS)))
            # Only an apply is merged before it is decoded.
            for method, kind in ("PATCH", APPLY), self.random.choice(WRITES[2:]):
                with self.subTest(f"{method} {collection} {subresource} {kind} {body!r:.1000}"):
                    accepted += self.write_and_read(
                        method, kind, collection, sample, body, subresource)
        self.assertGreater(accepted, 10)

    def write_and_read(self, method, kind, collection, sample, body, subresource=""):
        name = None
        if method != "POST":
            created = json.loads(self.expect(201, "POST", collection, sample))["metadata"]
            name = created["name"]
            if method == "PUT":
                body = replaced(body, ("metadata", "resourceVersion"), created["resourceVersion"])
        status, response = self.send(*write(method, kind, collection, sample, body, subresource))
        try:
            if status < 300:
                name = json.loads(response)["metadata"]["name"]
                self.check_readable(collection, name)
        finally:
            if name:
                self.check_deletable(collection, name)
        return status < 300

    def test_every_list_map_and_string_costs_linear_time(self):
        seen = set()
        cases = [(collection, sample, path, field)
                 for collection, sample, schema in self.samples()
                 for path, field in self.fields(schema, seen)
                 if field.get("type") in ("array", "string") or "additionalProperties" in field]
        self.assertGreater(len(cases), 500)
        for case in cases if WHOLE else self.random.sample(cases, 40):
            method, kind = self.random.choice(WRITES)
            with self.subTest(f"{method} {case[0]} {kind} {case[2]}"):
                self.check_field(method, kind, *case)

    def check_field(self, method, kind, collection, sample, path, field):
        piece = self.random.choice(["a", "a.", "1,", "e\u0301", "\U0001f1e9"])

        def make(n):
            value = piece * 5 * n if field.get("type") == "string" else self.value(
                field, n, lambda i: f"k{i:07}", lambda i: i + 1)
            request = write(method, kind, collection, sample, replaced(sample, path, value))
            return request._replace(path=request.path + "&dryRun=All")

        if method != "POST":
            self.expect(201, "POST", collection, sample)
        try:
            self.check_linear(make, 150)
        finally:
            if method != "POST":
                self.check_deletable(collection, sample["metadata"]["name"])
