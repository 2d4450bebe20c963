import Base
import JSON
import Objects
import Regex

/// Checks that a schema is structural: each field has a type outside `allOf`, `anyOf`, `oneOf` and
/// `not`, and those keywords only restrict values. Pruning and defaulting rely on this.
struct StructuralSchemaValidator: SchemaWalker {
  var findings: FieldErrorCollector
  /// The patterns already validated. Large definitions repeat a few patterns hundreds of times.
  private var validPatterns: Set<String> = []

  private enum SchemaPosition: String {
    case root = "at the root"
    case item = "for specified array items"
    case field = "for specified object fields"
  }

  /// Returns the errors, sorted by their text.
  static func errors(in schema: JSONObject, at path: String) -> [FieldError] {
    var check = StructuralSchemaValidator(findings: FieldErrorCollector(at: path))
    check.check(schema, .root)
    for (location, branch) in schema.branches {
      check.checkFieldsAreDeclared(branch, at: "\(path).\(location)", in: schema)
    }
    return check.findings.errors.sorted { Bytes($0.description) < Bytes($1.description) }
  }

  private mutating func check(_ schema: JSONObject, _ level: SchemaPosition) {
    if let items = schema["items"]?.object {
      withPath(.field("items")) { $0.check(items, .item) }
    } else if schema["type"] == "array" {
      findings.report(.required, "items", "must be specified")
    }
    for (name, property) in schema.properties {
      withPath(.field("properties"), .key(name)) { $0.check(property, .field) }
    }
    if level == .root, schema.hasKeyword("additionalProperties") {
      findings.report(.forbidden, "additionalProperties", "must not be used at the root")
    }
    if let entries = schema["additionalProperties"]?.object {
      withPath(.field("additionalProperties")) { $0.check(entries, .field) }
    }
    checkLogicalJunctors(of: schema, mayBeIntOrString: true)
    checkType(of: schema, level)
    if level == .root || schema[Self.embedded] == true { checkResource(schema, level) }
  }

  private static let embedded = "x-kubernetes-embedded-resource"
  private static let preserving = "x-kubernetes-preserve-unknown-fields"
  private static let intOrString = "x-kubernetes-int-or-string"

  private mutating func checkType(of schema: JSONObject, _ level: SchemaPosition) {
    let type = schema.stringMember("type")
    let isIntOrString = schema[Self.intOrString] == true
    for keyword in [Self.preserving, Self.embedded] where isIntOrString && schema[keyword] == true {
      findings.report(
        .invalid, keyword, value: "true", "must be false if \(Self.intOrString) is true")
    }
    if schema[Self.embedded] == true {
      findings.requireType("object", of: schema, "if \(Self.embedded) is true")
    } else if type.isEmpty, !isIntOrString, schema[Self.preserving] != true {
      findings.report(.required, "type", "must not be empty \(level.rawValue)")
    }
    if level == .root, !type.isEmpty { findings.requireType("object", of: schema, level.rawValue) }
  }

  private mutating func checkResource(_ schema: JSONObject, _ level: SchemaPosition) {
    for (name, expected) in [("apiVersion", "string"), ("kind", "string"), ("metadata", "object")] {
      guard let field = schema["properties"]?[name]?.object, field.stringMember("type") != expected
      else { continue }
      findings.reportInvalid(
        "properties[\(name)].type", field.stringMember("type"), "must be \(expected)")
    }
    if level == .root, let metadata = schema["properties"]?["metadata"]?.object {
      let allowed = ["type", "default", "properties", "example", "externalDocs"]
      if metadata.members.contains(where: {
        !allowed.contains($0.name) && metadata.hasKeyword($0.name)
      })
        || metadata.properties.contains(where: { !["name", "generateName"].contains($0.name) })
      {
        findings.report(
          .forbidden, "properties[metadata]",
          "must not specify anything other than name and generateName, but metadata is "
            + "implicitly specified")
      }
    }
    guard schema[Self.embedded] == true else { return }
    if schema.hasKeyword("additionalProperties") {
      findings.report(
        .forbidden, "additionalProperties", "must not be used if \(Self.embedded) is set")
    }
    if schema[Self.preserving] != true, !schema.hasKeyword("properties") {
      findings.report(
        .required, "properties",
        "must not be empty if \(Self.embedded) is true without \(Self.preserving)")
    }
  }

  // MARK: - Branches

  /// Checks the schemas under `allOf`, `anyOf`, `oneOf` and `not`. They may specify types only as
  /// `anyOf: [integer, string]`, either directly or in the first entry of `allOf`.
  private mutating func checkLogicalJunctors(
    of schema: JSONObject, mayBeIntOrString: Bool, isBranch: Bool = false
  ) {
    let isIntOrString =
      mayBeIntOrString && schema["anyOf"] == [["type": "integer"], ["type": "string"]]
    for (location, branch) in schema.branches where !(isIntOrString && location.hasPrefix("anyOf"))
    {
      withPath(.field(location)) {
        $0.checkBranch(branch, mayBeIntOrString: !isBranch && location == "allOf[0]")
      }
    }
    guard let pattern = schema["pattern"]?.string, !validPatterns.contains(pattern) else { return }
    do {
      _ = try Pattern(pattern)
      validPatterns.insert(pattern)
    } catch {
      findings.reportInvalid(
        "pattern", pattern, "must be a valid regular expression, but isn't: \(error)")
    }
  }

  private static let forbiddenInBranches = [
    "type": "empty", "title": "empty", "description": "empty", "additionalProperties": "undefined",
    "default": "undefined", "nullable": "false", preserving: "false", embedded: "false",
    intOrString: "false", "x-kubernetes-list-map-keys": "empty",
    "x-kubernetes-list-type": "undefined", "x-kubernetes-map-type": "undefined",
    "x-kubernetes-validations": "empty",
  ]

  private mutating func checkBranch(_ branch: JSONObject, mayBeIntOrString: Bool = false) {
    checkLogicalJunctors(of: branch, mayBeIntOrString: mayBeIntOrString, isBranch: true)
    if let items = branch["items"]?.object { withPath(.field("items")) { $0.checkBranch(items) } }
    for (name, property) in branch.properties {
      withPath(.field("properties"), .key(name)) { $0.checkBranch(property) }
    }
    for member in branch.members where branch.hasKeyword(member.name) {
      guard let state = Self.forbiddenInBranches[member.name] else { continue }
      findings.report(.forbidden, member.name, "must be \(state) to be structural")
    }
    if branch["properties"]?["metadata"] != nil {
      findings.report(
        .forbidden, "properties[metadata]", "must not be specified in a nested context")
    }
  }

  /// Checks that the root's `allOf`, `anyOf`, `oneOf` and `not` refer only to fields declared
  /// outside them. Kubernetes does not require this below the root, and existing CRDs rely on that.
  private mutating func checkFieldsAreDeclared(
    _ branch: JSONObject, at location: String, in schema: JSONObject?
  ) {
    guard let schema else {
      return findings.report(.required, "", "because it is defined in \(location)")
    }
    for inner in branch.branches {
      checkFieldsAreDeclared(inner.schema, at: "\(location).\(inner.place)", in: schema)
    }
    if let items = branch["items"]?.object {
      withPath(.field("items")) {
        $0.checkFieldsAreDeclared(items, at: "\(location).items", in: schema["items"]?.object)
      }
    }
    for (name, property) in branch.properties {
      withPath(.field("properties"), .key(name)) {
        $0.checkFieldsAreDeclared(
          property, at: "\(location).properties[\(name)]", in: schema["properties"]?[name]?.object)
      }
    }
  }
}

extension FieldErrorCollector {
  mutating func requireType(_ expected: String, of schema: JSONObject, _ condition: String) {
    let type = schema.stringMember("type")
    if type.isEmpty {
      report(.required, "type", "must be \(expected) \(condition)")
    } else if type != expected {
      reportInvalid("type", type, "must be \(expected) \(condition)")
    }
  }
}
