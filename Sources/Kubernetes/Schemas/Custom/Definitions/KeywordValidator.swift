import Base
import JSON
import Objects

/// Checks that a schema uses only keywords that Kubernetes supports, in valid combinations.
struct KeywordValidator: SchemaWalker {
  var findings: FieldErrorCollector
  /// Whether the schema has a keyword that prevents checking its structure.
  private(set) var hasUnsupported = false

  init(at path: String) { findings = FieldErrorCollector(at: path) }

  /// Checks a schema recursively. `resourceField` is set within the `apiVersion`, `kind` or
  /// `metadata` field of a resource.
  mutating func check(
    _ schema: JSONObject, isRoot: Bool = false, resourceField: (name: String, isOfRoot: Bool)? = nil
  ) {
    checkSupportedKeywords(of: schema)
    if let field = resourceField {
      if field.isOfRoot, schema.hasKeyword("default") {
        findings.report(.forbidden, "default", "must not be set in top-level \(field.name)")
      }
      if schema["x-kubernetes-embedded-resource"] == true {
        findings.report(
          .forbidden, "x-kubernetes-embedded-resource", "must not be used inside of resource meta")
      }
    }
    let isResource = isRoot || schema["x-kubernetes-embedded-resource"] == true
    for (name, property) in schema.properties {
      let isResourceField = isResource && SchemaNode.resourceFields.contains(name)
      withPath(.field("properties"), .key(name)) {
        $0.check(property, resourceField: isResourceField ? (name, isRoot) : resourceField)
      }
    }
    let parts = ["additionalProperties", "items"].compactMap { keyword in
      schema[keyword]?.object.map { (place: keyword, schema: $0) }
    }
    for (location, part) in parts + schema.branches {
      withPath(.field(location)) { $0.check(part, resourceField: resourceField) }
    }
    checkMergeKeywords(of: schema)
    for (index, rule) in schema.arrayMember("x-kubernetes-validations").enumerated() {
      findings.withPath(.field("x-kubernetes-validations"), .index(index)) {
        Self.checkRuleFields(of: rule.object ?? JSONObject(), on: schema, &$0)
      }
    }
  }

  private static let unsupported: Set = [
    "id", "$schema", "$ref", "additionalItems", "patternProperties", "definitions", "dependencies",
  ]

  private mutating func checkSupportedKeywords(of schema: JSONObject) {
    let type = schema.stringMember("type")
    if !type.isEmpty, SchemaNode.JSONType(rawValue: type) == nil {
      findings.reportUnsupported(
        "type", .string(type), SchemaNode.JSONType.allCases.map(\.rawValue))
    }
    for member in schema.members
    where Self.unsupported.contains(member.name) && schema.hasKeyword(member.name) {
      hasUnsupported = true
      findings.report(.forbidden, member.name, "\(member.name) is not supported")
    }
    if type == "null" {
      findings.report(
        .forbidden, "type", "type cannot be set to null, use nullable as an alternative")
    }
    if !schema.arrayMember("items").isEmpty {
      hasUnsupported = true
      findings.report(.forbidden, "items", "items must be a schema object and not an array")
    }
    if schema["uniqueItems"] == true {
      findings.report(
        .forbidden, "uniqueItems",
        "uniqueItems cannot be set to true since the runtime complexity becomes quadratic")
    }
    if let entries = schema["additionalProperties"], entries != true,
      schema.hasKeyword("properties")
    {
      findings.report(
        .forbidden, "additionalProperties",
        "additionalProperties and properties are mutual exclusive")
    }
    if schema["x-kubernetes-preserve-unknown-fields"] == false {
      hasUnsupported = true
      findings.report(
        .invalid, "x-kubernetes-preserve-unknown-fields", value: "false",
        "must be true or undefined")
    }
  }

  // MARK: - Lists and maps

  private static let listType = "x-kubernetes-list-type"
  private static let mapType = "x-kubernetes-map-type"
  private static let mapKeys = "x-kubernetes-list-map-keys"

  private mutating func checkMergeKeywords(of schema: JSONObject) {
    for (keyword, type, choices) in [
      (Self.mapType, "object", ["atomic", "granular"]),
      (Self.listType, "array", ["atomic", "set", "map"]),
    ] {
      guard let choice = schema[keyword]?.string else { continue }
      findings.requireType(type, of: schema, "if \(keyword) is specified")
      if !choices.contains(choice) { findings.reportUnsupported(keyword, .string(choice), choices) }
    }
    let kind = schema[Self.listType]?.string
    if !schema.arrayMember(Self.mapKeys).isEmpty, kind != "map" {
      findings.report(
        kind == nil ? .required : .invalid, Self.listType,
        value: kind.map { GoStringFormatting.quoted($0) },
        "must be map if \(Self.mapKeys) is non-empty")
    }
    guard let kind, kind == "set" || kind == "map" else { return }
    if kind == "map", schema.arrayMember(Self.mapKeys).isEmpty {
      findings.report(.required, Self.mapKeys, "must not be empty if \(Self.listType) is map")
    }
    guard let items = schema["items"]?.object else { return }
    if kind == "map" {
      checkListMapKeys(schema.stringArrayMember(Self.mapKeys), of: items)
    } else {
      checkSetItems(of: items)
    }
    if items["nullable"] == true {
      findings.report(
        .forbidden, "items.nullable", "cannot be nullable when \(Self.listType) is \(kind)")
    }
  }

  private mutating func checkSetItems(of items: JSONObject) {
    let message = "must be atomic as item of a list with \(Self.listType)=set"
    if items["type"] == "array", let kind = items[Self.listType]?.string, kind != "atomic" {
      findings.reportInvalid("items.\(Self.listType)", kind, message)
    }
    if items["type"] == "object", items[Self.mapType] != "atomic" {
      findings.reportInvalid(
        "items.\(Self.mapType)", items[Self.mapType]?.string ?? "null", message)
    }
  }

  private mutating func checkListMapKeys(_ keys: [String], of items: JSONObject) {
    let condition = "if parent array's \(Self.listType) is map"
    guard items["type"] == "object" else {
      return findings.reportInvalid(
        "items.type", items.stringMember("type"), "must be object \(condition)")
    }
    let keysText = "[]string{\(keys.map { GoStringFormatting.quoted($0) }.joined(separator: ", "))}"
    let required = Set(items.stringArrayMember("required"))
    var seen: Set<String> = []
    for key in keys {
      if !seen.insert(key).inserted {
        findings.report(
          .invalid, Self.mapKeys, value: keysText, "must not contain duplicate entries")
      }
      guard let property = items["properties"]?[key]?.object else {
        findings.report(
          .invalid, Self.mapKeys, value: keysText, "entries must all be names of item properties")
        continue
      }
      let location = "items.properties[\(key)]"
      let messagePrefix = "this property is in \(Self.mapKeys), so it"
      if property["type"] == "array" || property["type"] == "object" {
        findings.reportInvalid(
          "\(location).type", property.stringMember("type"), "must be a scalar type \(condition)")
      }
      if !required.contains(key), !property.hasKeyword("default") {
        findings.report(
          .required, "\(location).default",
          "\(messagePrefix) must have a default or be a required property")
      }
      if property["nullable"] == true {
        findings.report(.forbidden, "\(location).nullable", "\(messagePrefix) cannot be nullable")
      }
    }
  }

  // MARK: - Rules

  private static func checkRuleFields(
    of rule: JSONObject, on schema: JSONObject, _ findings: inout FieldErrorCollector
  ) {
    func isBlank(_ field: String) -> Bool {
      rule.hasKeyword(field) && rule.stringMember(field).trimmed.isEmpty
    }
    let (text, message) = (String(rule.stringMember("rule").trimmed), rule.stringMember("message"))
    if text.isEmpty {
      findings.report(.required, "rule", "rule is not specified")
    } else if isBlank("message") {
      findings.reportInvalid("message", message, "message must be non-empty if specified")
    } else if String(message.trimmed).hasLineBreak {
      findings.reportInvalid("message", message, "message must not contain line breaks")
    } else if text.hasLineBreak, message.isEmpty {
      findings.report(
        .required, "message", "message must be specified if rule contains line breaks")
    }
    if isBlank("messageExpression") {
      findings.report(
        .required, "messageExpression", "messageExpression must be non-empty if specified")
    }
    if let reason = rule["reason"]?.string, ValidationRule.reasons[reason] == nil {
      findings.reportUnsupported("reason", .string(reason), ValidationRule.reasons.keys.sorted())
    }
    if case .failure = SchemaPath.resolve(rule.stringMember("fieldPath"), in: schema) {
      findings.reportInvalid(
        "fieldPath", rule.stringMember("fieldPath"), "fieldPath must be a valid path")
    }
  }
}
