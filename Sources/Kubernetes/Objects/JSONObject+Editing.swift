public import Base
public import JSON

extension JSONObject {
  /// Modifies an object member in place. A missing member, or one of another type, is treated as an
  /// empty object.
  public mutating func editMember<Result, Failure: Error>(
    _ name: String, _ body: (inout JSONObject) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    var nested = extractObject(name)
    defer { self[name] = .object(nested) }
    return try body(&nested)
  }

  /// Moves a member out and replaces it with null, so that modifying it needs no copy.
  @inline(never) private mutating func extractObject(_ name: String) -> JSONObject {
    defer { self[name] = .null }
    return self[name]?.object ?? JSONObject()
  }

  public func without(_ names: String...) -> JSONObject {
    var rest = self
    for name in names { rest[name] = nil }
    return rest
  }

  /// Replaces a member with that of `other` if both are written as the same text, so that they
  /// share their storage. Returns whether they are.
  public mutating func shareMemberIfUnchanged(_ name: String, with other: JSONObject) -> Bool {
    guard let own = self[name], let value = other[name], own.hasSameText(as: value) else {
      return false
    }
    self[name] = value
    return true
  }

  /// The object as compact JSON text.
  public var bytes: Bytes {
    var buffer = ByteBuffer(capacity: 512)
    JSONValue.object(self).write(into: &buffer)
    return buffer.take()
  }
}

extension JSONValue {
  public static func strings(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }

  public static func number(_ number: Int64) -> JSONValue { .number(JSONNumber(number)) }

  /// Returns whether the values are equal, with the same order of members and form of numbers.
  fileprivate func hasSameText(as other: JSONValue) -> Bool {
    switch (self, other) {
    case (.object(let left), .object(let right)):
      let (members, others) = (left.members, right.members)
      guard members.count == others.count else { return false }
      if members.span.isIdentical(to: others.span) { return true }
      return members.indices.allSatisfy {
        members[$0].name.hasSameBytes(of: others[$0].name)
          && members[$0].value.hasSameText(as: others[$0].value)
      }
    case (.array(let left), .array(let right)):
      return left.count == right.count
        && left.indices.allSatisfy { left[$0].hasSameText(as: right[$0]) }
    case (.number(let left), .number(let right)): return left.text.hasSameBytes(of: right.text)
    default: return self == other
    }
  }

  /// Replaces each array element or member value for which `replacement` returns a value. Returns
  /// nil if none is replaced, which avoids a copy.
  func replacingChildren(_ replacement: (JSONValue) -> JSONValue?) -> JSONValue? {
    var isChanged = false
    switch self {
    case .array(var elements):
      for index in elements.indices {
        guard let value = replacement(elements[index]) else { continue }
        elements[index] = value
        isChanged = true
      }
      return isChanged ? .array(elements) : nil
    case .object(var object):
      for member in object.members {
        guard let value = replacement(member.value) else { continue }
        object[member.name] = value
        isChanged = true
      }
      return isChanged ? .object(object) : nil
    case .null, .bool, .number, .string: return nil
    }
  }

  /// The value with the members of all objects sorted by name, as Go writes maps.
  public var sorted: JSONValue { sortedIfDifferent ?? self }

  /// The sorted value, or nil if it is already sorted. Sorted parts are not copied, so those that
  /// are held as text stay that way.
  private var sortedIfDifferent: JSONValue? {
    guard case .object(let object) = self else { return replacingChildren { $0.sortedIfDifferent } }
    if object.hasPassed(check: UntypedCheck.sorted.rawValue) { return Optional.none }
    let replaced = replacingChildren { $0.sortedIfDifferent }
    let members = (replaced?.object ?? object).members
    let isAscending = members.indices.dropFirst().allSatisfy {
      members[$0 - 1].name.compareBytes(to: members[$0].name) < 0
    }
    guard isAscending else {
      let ordered = members.sorted { $0.name.compareBytes(to: $1.name) < 0 }
      return JSONValue.object(JSONObject(distinct: ordered))
    }
    if case .none = replaced { object.recordPassed(check: UntypedCheck.sorted.rawValue) }
    return replaced
  }
}
