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

  /// Replaces the value of each member for which `replacement` returns one. Returns nil if none is
  /// replaced, which avoids a copy.
  func replacingValues(_ replacement: (Member) -> JSONValue?) -> JSONObject? {
    let members = members
    var result: [Member]?
    for index in members.indices {
      guard let value = members.withElement(at: index, { replacement($0) }) else { continue }
      if result == nil { result = members }
      result?[index].value = value
    }
    return result.map(JSONObject.init(distinct:))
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

  /// Whether the value is an array or an object.
  public var isContainer: Bool {
    switch self {
    case .null, .bool, .number, .string: false
    case .array, .object: true
    }
  }

  /// Returns whether the values are equal, with the same order of members.
  fileprivate func hasSameText(as other: JSONValue) -> Bool {
    switch self {
    case .null, .bool, .number, .string: return self == other
    case .array(let elements):
      guard let others = other.array, elements.count == others.count else { return false }
      return elements.indices.allSatisfy { index in
        elements.withElement(at: index) { element in
          others.withElement(at: index) { element.hasSameText(as: $0) }
        }
      }
    case .object(let object):
      let members = object.members
      guard let others = other.object?.members, members.count == others.count else { return false }
      if members.span.isIdentical(to: others.span) { return true }
      return members.indices.allSatisfy { index in
        members.withElement(at: index) { member in
          others.withElement(at: index) {
            member.name.hasSameBytes(of: $0.name) && member.value.hasSameText(as: $0.value)
          }
        }
      }
    }
  }

  /// Replaces each array element or member value for which `replacement` returns a value. Returns
  /// nil if none is replaced, which avoids a copy.
  func replacingChildren(_ replacement: (JSONValue) -> JSONValue?) -> JSONValue? {
    switch self {
    case .array(let elements):
      var result: [JSONValue]?
      for index in elements.indices {
        guard let value = elements.withElement(at: index, { replacement($0) }) else { continue }
        if result == nil { result = elements }
        result?[index] = value
      }
      return result.map(JSONValue.array)
    case .object(let object):
      return object.replacingValues { replacement($0.value) }.map(JSONValue.object)
    case .null, .bool, .number, .string: return nil
    }
  }

  /// The value with the members of all objects sorted by name, as Go writes maps.
  public var sorted: JSONValue { sortedIfDifferent ?? self }

  /// The sorted value, or nil if it is already sorted. Sorted parts are not copied, so those that
  /// are held as text stay that way.
  private var sortedIfDifferent: JSONValue? {
    switch self {
    case .null, .bool, .number, .string: Optional.none
    case .array: replacingChildren { $0.sortedIfDifferent }
    case .object(let object): Self.sortedIfDifferent(object).map(JSONValue.object)
    }
  }

  private static func sortedIfDifferent(_ object: JSONObject) -> JSONObject? {
    if object.hasPassed(check: UntypedCheck.sorted.rawValue) { return nil }
    let replaced = object.replacingValues { $0.value.sortedIfDifferent }
    let members = (replaced ?? object).members
    func precedes(_ left: Int, _ right: Int) -> Bool {
      members.withElement(at: left) { member in
        members.withElement(at: right) { member.name.compareBytes(to: $0.name) < 0 }
      }
    }
    guard members.indices.dropFirst().allSatisfy({ precedes($0 - 1, $0) }) else {
      var positions = Array(members.indices)
      positions.sort(by: precedes)
      return JSONObject(distinct: positions.map { members[$0] })
    }
    if replaced == nil { object.recordPassed(check: UntypedCheck.sorted.rawValue) }
    return replaced
  }
}

extension [String] {
  /// Returns the index of the first string with the same bytes. For a few names, this is faster
  /// than hashing.
  public func firstIndex(withBytesOf name: String) -> Int? {
    for index in indices where withElement(at: index, { $0.hasSameBytes(of: name) }) {
      return index
    }
    return nil
  }
}
