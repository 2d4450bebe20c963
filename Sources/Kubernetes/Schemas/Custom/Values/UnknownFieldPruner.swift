import Base
import JSON
import Objects

/// Removes the fields that a schema does not declare.
struct UnknownFieldPruner {
  private(set) var unknownFields: [String] = []
  private var path = FieldPath()

  /// Unknown fields beyond this limit are removed without being reported.
  private static let unknownFieldsMax = 256
  private static let empty = SchemaNode(JSONObject())

  /// Returns the pruned value, or nil if it is unchanged, which avoids a copy. `isPreserved` is
  /// true for the items of a list that preserves unknown fields.
  mutating func prune(_ value: JSONValue, _ node: SchemaNode, isPreserved: Bool = false)
    throws(UndecodableMetadataError) -> JSONValue?
  {
    let isPreserved = isPreserved || node.preservesUnknownFields
    switch value {
    case .null, .bool, .string: return nil
    case .number(let number):
      guard number.int64 == nil, number.exactInteger != nil else { return nil }
      return value.withNormalizedInteger
    case .array(let items):
      guard node.items != nil || !isPreserved else { return nil }
      var result: [JSONValue]?
      for (index, item) in items.enumerated() {
        path.push(.index(index))
        defer { path.pop() }
        guard let item = try prune(item, node.items ?? Self.empty, isPreserved: isPreserved)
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
        switch try action(of: member, in: node, isPreserved: isPreserved) {
        case .keep: result?.append(member)
        case .drop: if result == nil { result = Array(object.members[..<index]) }
        case .replace(let value):
          if result == nil { result = Array(object.members[..<index]) }
          result?.append(.init(name: member.name, value: value))
        }
      }
      return result.map { .object(JSONObject(distinct: $0)) }
    }
  }

  private enum Action {
    case keep, drop
    case replace(JSONValue)
  }

  private mutating func action(of member: JSONObject.Member, in node: SchemaNode, isPreserved: Bool)
    throws(UndecodableMetadataError) -> Action
  {
    if node.isResource {
      if member.name == "metadata" { return try action(ofMetadata: member.value, node) }
      if member.name == "apiVersion" || member.name == "kind" {
        guard member.value.string == nil, !node.isRoot else { return .keep }
        throw undecodableError(member.value, "must be a string")
      }
    }
    let property = node.properties[member.name]
    guard let memberSchema = property ?? node.entries else {
      if isPreserved { return .keep }
      guard node.allowsEntries == nil else {
        return try prune(member.value, Self.empty).map(Action.replace) ?? .keep
      }
      recordUnknown("")
      return .drop
    }
    // Drop a null that is not nullable, except in a map entry with a default, which can get that
    // default only if its key is kept.
    if member.value.isNull, !memberSchema.isNullable,
      property != nil || memberSchema.defaultValue == nil
    {
      return .drop
    }
    return try prune(member.value, memberSchema).map(Action.replace) ?? .keep
  }

  private static let objectMeta = Schema.kubernetes.type("meta.v1.ObjectMeta")

  private mutating func action(ofMetadata value: JSONValue, _ node: SchemaNode)
    throws(UndecodableMetadataError) -> Action
  {
    guard let type = Self.objectMeta else { preconditionFailure("the API has ObjectMeta") }
    guard !value.isNull else { return .drop }
    func metadataError(_ text: String) -> UndecodableMetadataError {
      node.isRoot ? UndecodableMetadataError(text: text) : undecodableError(value, text)
    }
    guard let original = value.object else {
      throw metadataError(
        "json: cannot unmarshal \(value.goKind) into Go value of type v1.ObjectMeta")
    }
    var metadata = original
    let problems = SchemaValidator.problems(
      in: original, type: type, requiresFields: false, problemsMax: Self.unknownFieldsMax)
    if !problems.isEmpty {
      if let problem = SchemaValidator.firstDecodingProblem(in: original, type: type) {
        throw metadataError(problem.kubernetesText)
      }
      for case .unknownField(let field) in problems.map(\.reason) { recordUnknown(field) }
      let known = original.members.filter { type.field($0.name) != nil }
      metadata = SchemaValidator.pruned(JSONObject(distinct: known), type: type)
    }
    metadata = type.roundTripped(metadata)
    return metadata == original ? .keep : .replace(.object(metadata))
  }

  private func undecodableError(_ value: JSONValue, _ detail: String) -> UndecodableMetadataError {
    let error = FieldError(
      path: path.text, type: .invalid, value: GoStringFormatting.goSyntax(value), detail: detail)
    return UndecodableMetadataError(text: error.description)
  }

  private mutating func recordUnknown(_ field: String) {
    if unknownFields.count < Self.unknownFieldsMax {
      unknownFields.append(path.textAppending(field))
    }
  }
}
