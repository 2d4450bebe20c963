public import JSON

extension JSONObject {
  /// Returns the object with each quantity written as in `other`, if both have the same value.
  /// `1Gi` and `1073741824` are both canonical, and changing one to the other is not a change
  /// (apiequality.Semantic).
  public func preservingQuantityFormats(of other: JSONObject, kind: Kind) -> JSONObject {
    Schema.kubernetes.type(of: kind).map { preservingQuantityFormats(other, $0) } ?? self
  }

  fileprivate func preservingQuantityFormats(_ other: JSONObject, _ type: TypeSchema) -> JSONObject
  {
    var result = self
    for member in members where member.name != "metadata" {
      guard let theirs = other[member.name], theirs != member.value,
        let field = type.field(member.name)
      else { continue }
      result[member.name] = member.value.preservingQuantityFormats(theirs, field.type)
    }
    return result
  }
}

extension JSONValue {
  fileprivate func preservingQuantityFormats(_ other: JSONValue, _ type: FieldType) -> JSONValue {
    switch (type, self, other) {
    case (.object(let name), .object(let own), .object(let theirs)):
      return Schema.kubernetes.type(name).map { .object(own.preservingQuantityFormats(theirs, $0)) }
        ?? self
    case (.object(let name), _, _) where Schema.kubernetes.type(name)?.jsonForm == .quantity:
      guard let own = Quantity(json: self) else { return self }
      return own == Quantity(json: other) ? other : self
    case (.list(let element), .array(let own), .array(let theirs)) where own.count == theirs.count:
      return .array(
        zip(own, theirs).map { $0 == $1 ? $0 : $0.preservingQuantityFormats($1, element) })
    case (.map(let element), .object(var own), .object(let theirs)):
      guard case .object = element else { return self }
      for member in own.members {
        own[member.name] =
          theirs[member.name].map { member.value.preservingQuantityFormats($0, element) }
          ?? member.value
      }
      return .object(own)
    default: return self
    }
  }
}
