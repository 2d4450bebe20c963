import Base
import CEL
import JSON
import Objects
import Regex

/// The schema of one value, with the commonly used keywords parsed. A keyword of the wrong type is
/// treated as missing.
final class SchemaNode: Sendable {
  let source: JSONObject
  let type: JSONType?
  let isRoot: Bool
  let isNullable: Bool
  let isIntOrString: Bool
  let isEmbedded: Bool
  let preservesUnknownFields: Bool
  let defaultValue: JSONValue?
  let properties: Properties
  /// The properties that have a default, in schema order.
  let defaults: [(name: String, value: JSONValue)]
  let required: [String]
  /// `additionalProperties`, if it is a schema.
  let entries: SchemaNode?
  /// `additionalProperties`, if it is a boolean.
  let allowsEntries: Bool?
  let items: SchemaNode?
  let listKind: ValueList.Kind
  let constraints: ValueConstraints?
  let features: Features
  /// The rules of this node, which are compiled on first use.
  let rules: LazilyComputed<[ValidationRule]>?

  /// The schemas of an object's fields. Names are compared by bytes, as in `JSONObject`.
  struct Properties {
    let nodes: [ByteComparedString: SchemaNode]

    subscript(name: String) -> SchemaNode? { nodes[ByteComparedString(name)] }
  }

  enum JSONType: String, CaseIterable { case array, boolean, integer, number, object, string }

  /// The features that a node or any of its descendants uses, so that traversals can skip
  /// irrelevant subtrees.
  struct Features: OptionSet {
    let rawValue: UInt8
    static let defaults = Features(rawValue: 1)
    static let rules = Features(rawValue: 2)
    static let uniqueItems = Features(rawValue: 4)
    static let embeddedResources = Features(rawValue: 8)
  }

  /// Parses a schema recursively. The JSON parser's depth limit bounds the depth of the tree.
  init(_ source: JSONObject, isRoot: Bool = false) {
    self.source = source
    self.isRoot = isRoot
    type = source["type"]?.string.flatMap(JSONType.init)
    isNullable = source["nullable"] == true
    isIntOrString = source["x-kubernetes-int-or-string"] == true
    isEmbedded = source["x-kubernetes-embedded-resource"] == true
    preservesUnknownFields = source["x-kubernetes-preserve-unknown-fields"] == true
    defaultValue = source["default"]?.isNull == true ? .none : source["default"]
    let fields = (source["properties"]?.object?.members ?? []).map {
      (name: $0.name, node: SchemaNode($0.value.object ?? JSONObject()))
    }
    properties = Properties(
      nodes: Dictionary(fields.map { (ByteComparedString($0.name), $0.node) }) { first, _ in first }
    )
    defaults = fields.compactMap { name, node in node.defaultValue.map { (name, $0) } }
    required = source.stringArrayMember("required")
    entries = source["additionalProperties"]?.object.map { SchemaNode($0) }
    allowsEntries = source["additionalProperties"]?.bool
    items = source["items"]?.object.map { SchemaNode($0) }
    listKind =
      switch source["x-kubernetes-list-type"]?.string {
      case "set": .set
      case "map": .map(keys: source.stringArrayMember("x-kubernetes-list-map-keys"))
      default: .atomic
      }
    constraints = ValueConstraints(source)
    let hasRules = !source.arrayMember("x-kubernetes-validations").isEmpty
    var features: Features = [
      defaultValue == nil ? [] : .defaults, hasRules ? .rules : [],
      listKind == .atomic ? [] : .uniqueItems, isEmbedded ? .embeddedResources : [],
    ]
    for child in fields.map(\.node) + [entries, items].compactMap(\.self) {
      features.formUnion(child.features)
    }
    self.features = features
    rules =
      hasRules ? LazilyComputed { ValidationRule.compileRules(of: source, isRoot: isRoot) } : nil
  }

  /// Whether the value is a resource, which has `apiVersion`, `kind` and `metadata` regardless of
  /// its schema.
  var isResource: Bool { isRoot || isEmbedded }

  static let resourceFields = ["apiVersion", "kind", "metadata"]

  /// Returns the schema of an object's member, and its path component.
  func memberSchema(_ name: String) -> (node: SchemaNode, part: FieldPath.Part)? {
    properties[name].map { ($0, .field(name)) } ?? entries.map { ($0, .key(name)) }
  }

  /// Visits a value and those of its descendants whose schemas use the given features.
  func visit(
    _ value: JSONValue, having requiredFeatures: Features, _ findings: inout FieldErrorCollector,
    _ body: (JSONValue, SchemaNode, inout FieldErrorCollector) -> Void
  ) {
    guard features.contains(requiredFeatures) else { return }
    body(value, self, &findings)
    for field in value.object?.members ?? [] {
      guard let (node, part) = memberSchema(field.name) else { continue }
      findings.path.push(part)
      node.visit(field.value, having: requiredFeatures, &findings, body)
      findings.path.pop()
    }
    for (index, item) in (value.array ?? []).enumerated() {
      findings.path.push(.index(index))
      items?.visit(item, having: requiredFeatures, &findings, body)
      findings.path.pop()
    }
  }
}

/// The keywords that restrict a value beyond its type. Most nodes have none.
final class ValueConstraints: Sendable {
  /// The bounds on the characters of a string, the items of a list and the members of an object.
  let length: Count, items: Count, members: Count
  let minimum: Bound?, maximum: Bound?
  let multipleOf: JSONNumber?
  let pattern: (text: String, compiled: LazilyComputed<Result<Pattern, PatternError>>)?
  let format: (name: String, checked: StringFormat)?
  let choices: (written: [JSONValue], normalized: Set<JSONValue>)?
  let allOf: [SchemaNode], anyOf: [SchemaNode], oneOf: [SchemaNode]
  let not: SchemaNode?

  typealias Count = (least: Int64?, most: Int64?)
  typealias Bound = (number: JSONNumber, isExclusive: Bool)

  private static let keywords: Set = [
    "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties", "minimum",
    "maximum", "multipleOf", "pattern", "format", "enum", "allOf", "anyOf", "oneOf", "not",
  ]

  init?(_ source: JSONObject) {
    guard source.members.contains(where: { Self.keywords.contains($0.name) }) else { return nil }
    func number(_ keyword: String) -> JSONNumber? {
      if case .number(let number)? = source[keyword] { number } else { nil }
    }
    func branchSchemas(_ keyword: String) -> [SchemaNode] {
      source.arrayMember(keyword).map { SchemaNode($0.object ?? JSONObject()) }
    }
    length = (source["minLength"]?.int64, source["maxLength"]?.int64)
    items = (source["minItems"]?.int64, source["maxItems"]?.int64)
    members = (source["minProperties"]?.int64, source["maxProperties"]?.int64)
    minimum = number("minimum").map { ($0, source["exclusiveMinimum"] == true) }
    maximum = number("maximum").map { ($0, source["exclusiveMaximum"] == true) }
    multipleOf = number("multipleOf")
    pattern = source["pattern"]?.string.map { text in
      (text, LazilyComputed { Result { () throws(PatternError) in try Pattern(text) } })
    }
    format = source["format"]?.string.flatMap { name in
      StringFormat(name: name).map { (name, $0) }
    }
    let enumValues = source.arrayMember("enum")
    choices = enumValues.isEmpty ? nil : (enumValues, Set(enumValues.map(\.withNormalizedInteger)))
    (allOf, anyOf, oneOf) = (branchSchemas("allOf"), branchSchemas("anyOf"), branchSchemas("oneOf"))
    not = source["not"]?.object.map { SchemaNode($0) }
  }
}

extension JSONObject {
  func arrayMember(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }

  func stringArrayMember(_ name: String) -> [String] { arrayMember(name).compactMap(\.string) }

  func stringMember(_ name: String) -> String { self[name]?.string ?? "" }
}

extension JSONNumber {
  /// The number as an integer, if it is one. `1.0` qualifies, within the exact range of a double.
  var exactInteger: Int64? {
    int64 ?? double.flatMap { $0.magnitude < 0x1p53 ? Int64(exactly: $0) : nil }
  }
}

extension JSONValue {
  /// The value with an integral number such as `1.0` converted to `1`. Other values are unchanged.
  var withNormalizedInteger: JSONValue {
    guard case .number(let number) = self, let exactInteger = number.exactInteger else {
      return self
    }
    return .number(JSONNumber(exactInteger))
  }
}
