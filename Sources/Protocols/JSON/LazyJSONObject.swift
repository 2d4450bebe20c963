public import Base

/// A JSON object that is held as its text, and parsed when a member is first read.
///
/// Most of an API object is never read. Unread parts are compared and written as bytes, and a
/// process stores each distinct part only once; see `SubtreeInterner`.
final class LazyJSONObject: Sendable {
  let text: Bytes
  /// Whether the compact style writes the object exactly as `text`.
  let isCompact: Bool
  /// The IDs of the validations that this object has passed; see `JSONObject.hasPassed`.
  let passedChecks = RecentlyInsertedNumbers()
  /// The cached result of `JSONObject.strings`.
  let strings = LazyValue<[String: String]>()
  private let parsed = LazyValue<MemberTable>()

  /// Returns nil unless the text is valid and compact, which can be checked without parsing it.
  init?(compact text: Bytes) {
    guard JSONMemberOffsets.isCompactObject(text) else { return nil }
    (self.text, isCompact) = (text, true)
  }

  init(_ text: Bytes, parsed object: JSONObject) {
    (self.text, isCompact) = (text, false)
    _ = parsed.value { object.table }
  }

  var isParsed: Bool { parsed.isComputed }

  func withTable<Result>(_ body: (borrowing MemberTable) -> Result) -> Result {
    parsed.withValue(computedBy: parse, body)
  }

  @inline(never) private func parse() -> MemberTable {
    guard let object = try? JSONValue(parsing: text).object else {
      preconditionFailure("the parser accepts every text that has an outline")
    }
    return object.table
  }
}

/// Fast paths for objects that are stored as text. They return the same results for other objects,
/// but more slowly.
extension JSONObject {
  /// Creates an object that is held as this text. Returns nil unless the text is compact and
  /// supported by `JSONMemberOffsets`.
  public init?(compactText text: Bytes) {
    guard let encoded = LazyJSONObject(compact: text) else { return nil }
    self.init(encoded)
  }

  /// An equal object, held as text if possible. Use it for an object that is written many times.
  public var withText: JSONObject {
    guard encoded == nil else { return self }
    var buffer = ByteBuffer()
    JSONValue.object(self).write(into: &buffer)
    return LazyJSONObject(compact: buffer.take()).map(JSONObject.init) ?? self
  }

  public var strings: [String: String] {
    if let encoded { encoded.strings.value { collectStrings() } } else { collectStrings() }
  }

  private func collectStrings() -> [String: String] {
    let members = members
    if members.isEmpty { return [:] }
    var strings = [String: String](minimumCapacity: members.count)
    for member in members { strings[member.name] = member.value.string }
    return strings
  }

  public func contains(_ name: String) -> Bool {
    // In compact text a name has only one encoding, so a text search can rule it out.
    if let encoded, encoded.isCompact, !encoded.isParsed,
      !encoded.text.contains(Bytes(JSONValue.string(name).text()))
    {
      return false
    }
    return self[name] != nil
  }

  /// Returns whether the object is held as a text that does not contain `part`.
  public func isHeldAsText(without part: Bytes) -> Bool { encoded?.text.contains(part) == false }

  /// Returns true if `recordPassed` was called with this number for an object with the same text.
  /// The number must identify a check that depends on nothing but the object.
  public func hasPassed(check number: UInt16) -> Bool {
    encoded?.passedChecks.contains(number) ?? false
  }

  public func recordPassed(check number: UInt16) { encoded?.passedChecks.insert(number) }
}

extension JSONValue {
  /// Returns true only if the parser is certain to accept the value's text with the depth limit
  /// `depthMax`. This check is much faster than parsing, but may return false for an unusual valid
  /// value.
  public func isKnownToParse(depthMax: Int) -> Bool {
    switch self {
    case .null, .bool, .string: return true
    case .number(let number): return number.int64 != nil
    case .array(let elements):
      return depthMax > 0
        && elements.indices.allSatisfy { index in
          elements.withElement(at: index) { $0.isKnownToParse(depthMax: depthMax - 1) }
        }
    case .object(let object):
      if object.compactText != nil { return depthMax >= JSONMemberOffsets.depthMax }
      return object.withMembers { members in
        // Check for duplicate names, because `JSONObject(distinct:)` does not.
        depthMax > 0 && members.count <= JSONMemberOffsets.membersMax && members.hasDistinctNames
          && members.indices.allSatisfy { index in
            members.withElement(at: index) { $0.value.isKnownToParse(depthMax: depthMax - 1) }
          }
      }
    }
  }
}
