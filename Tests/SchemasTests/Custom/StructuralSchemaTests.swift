import Base
import CEL
import JSON
import Objects
import Schemas
import Testing

func yaml(_ text: String) throws -> JSONObject {
  try #require(YAMLDocument.documents(in: Bytes(text)).first?.value.object)
}

@Suite struct `A structural schema` {
  private func schema(_ properties: String) throws -> StructuralSchema {
    StructuralSchema(try yaml("{type: object, properties: \(properties)}"))
  }

  private func check(_ schema: StructuralSchema, _ new: String, replacing old: String? = nil) throws
    -> [String]
  {
    let (errors, warnings) = schema.validate(try yaml(new), replacing: try old.map(yaml))
    return errors.map(\.description) + warnings.map { "warning: \($0)" }
  }

  @Test func `a value that is too expensive to validate is rejected, unless it is unchanged`()
    throws
  {
    let branches = Array(repeating: "{minLength: 1}", count: 1000).joined(separator: ",")
    let schema = try schema("{s: {type: string, allOf: [\(branches)]}, i: {type: integer}}")
    let long = String(repeating: "x", count: 100_000)
    #expect(try check(schema, "{s: \(long.prefix(10_000))}").isEmpty)
    #expect(try check(schema, "{s: \(long)}").map { $0.contains("too expensive") } == [true])
    #expect(try check(schema, "{s: \(long), i: 1}", replacing: "{s: \(long)}").isEmpty)
  }

  @Test func `numbers are preserved, and a null default is ignored`() throws {
    let schema = try schema("{i: {type: integer}, f: {type: number}, d: {default: null}}")
    let object = try yaml("{i: 1, f: 1.5}")
    #expect(schema.defaulted(try schema.pruned(object).object) == object)
  }

  /// The Gateway API defines its addresses this way, and kube-apiserver 1.33 names the format.
  @Test func `oneOf errors are reported for the alternative that matches the value best`() throws {
    let schema = try schema(
      """
      {a: {type: object, properties: {type: {type: string}, value: {type: string}}, oneOf: [
        {properties: {type: {enum: [IP]}, value: {anyOf: [{format: ipv4}, {format: ipv6}]}}},
        {properties: {type: {not: {enum: [IP]}}}}]}}
      """)
    let errors = try check(schema, "{a: {type: IP, value: nonsense}}")
    #expect(errors.last?.contains("must be of type ipv4") == true, "\(errors)")
  }

  // These cases are described in section 3 of Fixtures/registry/extensions.md.
  @Test func `an update may keep an unchanged invalid value, also in maps and map lists`() throws {
    let schema = try schema(
      """
      {s: &s {type: string, maxLength: 2}, l: {type: array, items: *s},
       m: {type: object, additionalProperties: *s},
       k: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [id],
           items: {type: object, properties: {id: {type: integer}, v: *s}}}}
      """)
    let old = "{s: long, l: [long], m: {a: long}, k: [{id: 1, v: long}]}"
    let kept = "{s: long, l: [long], m: {b: ok, a: long}, k: [{id: 2}, {id: 1, v: long}]}"
    #expect(try check(schema, kept, replacing: old) == [])
    let changed = "{s: longer, l: [long, ok], m: {b: long}, k: [{id: 2, v: long}]}"
    #expect(
      try check(schema, changed, replacing: old)
        == ["s", "l[0]", "m.b", "k[0].v"].map { "\($0): Too long: may not be more than 2 bytes" })
  }

  @Test func `a CEL rule that an unchanged field violates causes only a warning`() throws {
    let schema = try schema(
      """
      {o: {type: object, properties: {a: {type: integer}, b: {type: integer}},
           x-kubernetes-validations: [{rule: has(self.a), message: a needed}]}}
      """)
    let text = #"o: Invalid value: "object": a needed"#
    #expect(try check(schema, "{o: {}, x: 1}", replacing: "{o: {}}") == ["warning: " + text])
    #expect(try check(schema, "{o: {b: 1}}", replacing: "{o: {}}") == [text])
  }

  @Test func `CEL rules run despite duplicate items, and oldSelf is the item with the same key`()
    throws
  {
    let schema = try schema(
      """
      {k: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [id],
           x-kubernetes-validations: [{rule: self.size() < 3, message: few}],
           items: {type: object, properties: {id: {type: integer}, v: {type: integer,
             x-kubernetes-validations: [{rule: self >= oldSelf, message: grows}]}}}}}
      """)
    #expect(
      try check(
        schema, "{k: [{id: 2, v: 1}, {id: 1, v: 2}, {id: 3}, {id: 3}]}",
        replacing: "{k: [{id: 1, v: 1}, {id: 2, v: 2}]}") == [
          #"k[3]: Duplicate value: map[string]interface {}{"id":3}"#,
          #"k: Invalid value: "array": few"#, #"k[0].v: Invalid value: "integer": grows"#,
        ])
  }

  @Test func `sets are concatenated as unions, and compared without order`() throws {
    let schema = try schema(
      """
      {s: {type: array, items: {type: integer}, x-kubernetes-list-type: set,
           x-kubernetes-validations: [{rule: "self + [2, 3] == [3, 2, 1]"}]}}
      """)
    #expect(try check(schema, "{s: [1, 2]}") == [])
    #expect(try check(schema, "{s: [4, 2]}").count == 1)
  }

  @Test func `rules stop when the object's cost budget is exhausted`() throws {
    let schema = try schema(
      """
      {l: {type: array, items: {type: string,
           x-kubernetes-validations: [{rule: self.contains(self)}]}}}
      """)
    // Each item costs 900 × 900, which is within the limit of one rule.
    let items = Array(repeating: String(repeating: "a", count: 9000), count: 20)
    #expect(
      try check(schema, "{l: [\(items.joined(separator: ", "))]}") == [
        #"l[12]: Invalid value: "string": validation failed due to running out of cost budget, "#
          + "no further validation rules will be run"
      ])
  }

  @Test func `the status subresource validates only the status`() throws {
    let schema = try schema(
      "{spec: {type: string}, status: {type: object, properties: {x: {type: string}}}}")
    let errors = schema.validate(
      try yaml("{spec: 1, status: {x: 1}}"), replacing: JSONObject(), statusOnly: true
    ).errors
    #expect(errors.map(\.path) == ["status.x"])
  }

  @Test func `a schema that was stored without validation does not cause a crash`() throws {
    let schema = try schema(
      """
      {a: 1, b: {type: 7, items: [1], pattern: (, enum: x, required: [1]},
       c: {type: integer, multipleOf: 0, x-kubernetes-validations: [3, {rule: "self."}]},
       d: {x-kubernetes-list-type: map, x-kubernetes-validations: [{rule: "true"}]}}
      """)
    let object = try yaml("{a: {x: 1}, b: t, c: 1, d: [1, 1]}")
    #expect(try schema.pruned(object).unknownFields == ["a.x"])
    #expect(schema.defaulted(object) == object)
    let errors = schema.validate(object, replacing: nil).errors
    #expect(errors.map(\.path) == ["b", "c", "d[1]", "c", "c", "d"])
  }

  @Test(arguments: [
    ("bsonobjectid", "507f1f77bcf86cd799439011", "507f"), ("uri", "https://a.example/x", "a b"),
    ("email", "A B <a.b@c.example>", "a..b@c"), ("hostname", "a-1.example", "a.b_c"),
    ("ipv4", "10.0.0.1", "10.0.0.256"), ("ipv6", "fe80::1", "10.0.0.1"),
    ("cidr", "fe80::/64", "10.0.0.0/33"), ("mac", "00:00:5e:00:53:01", "00:00:5e:00:53"),
    ("uuid4", "f47ac10b-58cc-4372-a567-0e02b2c3d479", "f47ac10b-58cc-1372-a567-0e02b2c3d479"),
    ("isbn", "0321751043", "0321751044"), ("isbn13", "978-0321751041", "978-0321751042"),
    ("creditcard", "4111 1111 1111 1111", "4111 1111 1111 1112"), ("ssn", "111-11-1111", "111"),
    ("hexcolor", "#A0b", "#A0b1"), ("rgbcolor", "rgb(0, 99,255)", "rgb(0,0,256)"),
    ("byte", "YQ==", "YQ="), ("date", "2024-02-29", "2023-02-29"),
    ("duration", "3 weeks 2d", "3"), ("date-time", "2020-01-01T00:00:00.5+01:00", "2020-01-01"),
  ])
  func `string formats are validated`(name: String, good: String, bad: String) throws {
    let format = try #require(StringFormat(name: name))
    #expect(format.accepts(good) && !format.accepts(bad))
  }
}

@Suite struct `A JSONPath` {
  private let object: JSONValue = [
    "a.b": 1,
    "l": [
      ["type": "A", "n": 1, "on": false], ["type": "B", "n": 2, "in": ["deep": "x"]],
      ["type": "C", "n": 3, "on": true],
    ],
  ]

  @Test(arguments: [
    (#".a\.b"#, "1"), ("['a.b']", "1"), (".l[0].type", #""A""#), (".l[-1].n", "3"),
    (".l[1:].n", "2"), (".l[::2].in", nil), (".l[*].in.deep", #""x""#), ("..deep", #""x""#),
    (".l[2,0].n", "3"), (".l[3]", nil), (".l.type", nil), (".l[1].in.*", #""x""#),
    (#".l[?(@.type=="B")].n"#, "2"), (".l[?(@.type != 'A')].n", "2"), (".l[?(@.n>2)].n", "3"),
    (".l[?(@.n >= 1.5)].n", "2"), (".l[?(@.n<1)].n", nil), (".l[?(@.n<=1)].n", "1"),
    (".l[?(@.on==true)].n", "3"), (".l[?(@.in)].n", "2"), (".l[?(@.in.deep=='x')].n", "2"),
  ])
  func `a JSONPath selects its first matching value`(path: String, found: String?) throws {
    var budget = 1000
    #expect(try #require(JSONPath(path)).firstMatch(in: object, budget: &budget)?.text() == found)
  }

  @Test(arguments: [".a[", ".a[x]", ".a[::0]", ".a[?(@.b==)]", ".a['b]", ".a}"])
  func `a malformed JSONPath is rejected`(path: String) { #expect(JSONPath(path) == nil) }

  @Test func `a JSONPath search that would take exponential time is aborted`() throws {
    let deep = (0..<100).reduce(JSONValue.null) { inner, _ in ["a": inner] }
    let path = try #require(JSONPath(String(repeating: "..a", count: 20) + ".b"))
    var budget = 1_000_000
    #expect(path.firstMatch(in: deep, budget: &budget) == nil && budget <= 0)
  }
}
