import Base
import JSON
import Objects

/// Pruning drops what a schema does not know. Each step returns nil for a value that stays as it
/// is, so that nothing is copied for an object without unknown fields.
struct Pruning {
  private(set) var unknownFields: [String] = []
  private var path = FieldPath()

  /// Further unknown fields are dropped without being named.
  private static let unknownFieldsMax = 256
  private static let empty = SchemaNode(JSONObject())

  /// `isPreserved` is passed on from a list that preserves unknown fields to its items.
  mutating func changed(_ value: JSONValue, _ node: SchemaNode, isPreserved: Bool = false)
    throws(UndecodableMetadata) -> JSONValue?
  {
    let isPreserved = isPreserved || node.preservesUnknownFields
    switch value {
    case .null, .bool, .string: return nil
    case .number(let number):
      guard number.int64 == nil, number.whole != nil else { return nil }
      return value.withWholeNumber
    case .array(let items):
      guard node.items != nil || !isPreserved else { return nil }
      var result: [JSONValue]?
      for (index, item) in items.enumerated() {
        path.push(.index(index))
        defer { path.pop() }
        guard let item = try changed(item, node.items ?? Self.empty, isPreserved: isPreserved)
        else { continue }
        if result == nil { result = items }
        result?[index] = item
      }
      return result.map(JSONValue.array)
    case .object(let object):
      var result: [JSONObject.Member]?
      for (index, member) in object.members.enumerated() {
        path.push(.field(member.name))
        defer { path.pop() }
        switch try fate(of: member, in: node, isPreserved: isPreserved) {
        case .kept: result?.append(member)
        case .dropped: if result == nil { result = Array(object.members[..<index]) }
        case .replaced(let value):
          if result == nil { result = Array(object.members[..<index]) }
          result?.append(.init(name: member.name, value: value))
        }
      }
      return result.map { .object(JSONObject(distinct: $0)) }
    }
  }

  private enum Fate {
    case kept, dropped
    case replaced(JSONValue)
  }

  private mutating func fate(of member: JSONObject.Member, in node: SchemaNode, isPreserved: Bool)
    throws(UndecodableMetadata) -> Fate
  {
    if node.isResource {
      if member.name == "metadata" { return try fate(ofMetadata: member.value, node) }
      if member.name == "apiVersion" || member.name == "kind" {
        guard member.value.string == nil, !node.isRoot else { return .kept }
        throw undecodable(member.value, "must be a string")
      }
    }
    let property = node.properties[member.name]
    guard let known = property ?? node.entries else {
      if isPreserved { return .kept }
      guard node.allowsEntries == nil else {
        return try changed(member.value, Self.empty).map(Fate.replaced) ?? .kept
      }
      noteUnknown("")
      return .dropped
    }
    // A map's entry can get its default only while its key is there.
    if member.value.isNull, !known.isNullable, property != nil || known.defaultValue == nil {
      return .dropped
    }
    return try changed(member.value, known).map(Fate.replaced) ?? .kept
  }

  private static let objectMeta = Schema.kubernetes.type("meta.v1.ObjectMeta")

  private mutating func fate(ofMetadata value: JSONValue, _ node: SchemaNode)
    throws(UndecodableMetadata) -> Fate
  {
    guard let type = Self.objectMeta else { preconditionFailure("the API has ObjectMeta") }
    guard !value.isNull else { return .dropped }
    func failure(_ text: String) -> UndecodableMetadata {
      node.isRoot ? UndecodableMetadata(text: text) : undecodable(value, text)
    }
    guard let written = value.object else {
      throw failure("json: cannot unmarshal \(value.goKind) into Go value of type v1.ObjectMeta")
    }
    var metadata = written
    let problems = SchemaCheck.problems(
      in: written, type: type, requiresFields: false, problemsMax: Self.unknownFieldsMax)
    if !problems.isEmpty {
      if let problem = SchemaCheck.firstUndecodable(in: written, type: type) {
        throw failure(problem.kubernetesText)
      }
      for case .unknownField(let field) in problems.map(\.reason) { noteUnknown(field) }
      let known = written.members.filter { type.field($0.name) != nil }
      metadata = SchemaCheck.pruned(JSONObject(distinct: known), type: type)
    }
    metadata = type.decoded(metadata)
    return metadata == written ? .kept : .replaced(.object(metadata))
  }

  private func undecodable(_ value: JSONValue, _ detail: String) -> UndecodableMetadata {
    let error = FieldError(
      path: path.text, type: .invalid, value: GoText.value(value), detail: detail)
    return UndecodableMetadata(text: error.description)
  }

  private mutating func noteUnknown(_ field: String) {
    if unknownFields.count < Self.unknownFieldsMax { unknownFields.append(path.text(field)) }
  }
}
