import CEL
import JSON

extension SchemaNode {
  /// Returns a value as rules see it, with the types of `RuleTypeInfo`.
  func celValue(of value: JSONValue) -> Value {
    switch value {
    case .null, .bool: return Value(json: value)
    case .number(let number):
      return type == .number
        ? .double(number.double ?? .nan) : Value(json: value.withNormalizedInteger)
    case .string(let text):
      return (isIntOrString ? nil : constraints?.format?.checked.typedValue(of: text))
        ?? Value(text)
    case .array(let elements):
      guard let items else { return Value(json: value) }
      var kind = listKind
      if case .map(let keys) = kind {
        kind = .map(keys: keys.flatMap(PropertyNameEscaping.identifiers))
      }
      return .list(ValueList(elements.map(items.celValue), kind: kind))
    case .object(let object):
      if let entries {
        return .map(
          ValueMap(fields: object.members.map { ($0.name, entries.celValue(of: $0.value)) }))
      }
      // A field that is null counts as absent.
      let fields = object.members.filter { !$0.value.isNull }.flatMap { member in
        let value = celValue(of: member)
        let identifiers = PropertyNameEscaping.identifiers(of: member.name)
        return (identifiers.isEmpty ? [member.name] : identifiers).map { (name: $0, value: value) }
      }
      return .map(ValueMap(fields: fields))
    }
  }

  /// Returns an object member as a CEL value. A preserved unknown field is included: rules cannot
  /// reference it, but `self == oldSelf` must detect a change to it.
  private func celValue(of member: JSONObject.Member) -> Value {
    if isResource, member.name == "metadata", let metadata = member.value.object {
      let known = properties["metadata"]?.properties
      let visible = metadata.members.filter {
        $0.name == "name" || $0.name == "generateName" || known?[$0.name] != nil
      }
      return Value(json: .object(JSONObject(distinct: visible)))
    }
    return properties[member.name]?.celValue(of: member.value) ?? Value(json: member.value)
  }
}
