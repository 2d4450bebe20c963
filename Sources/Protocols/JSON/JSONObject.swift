import Base

/// A JSON object: an ordered list of members with unique names.
///
/// Equal when the same names have equal values, in any order (RFC 8259 section 4).
public struct JSONObject: Sendable {
  public struct Member: Hashable, Sendable {
    public let name: String
    public var value: JSONValue

    public init(name: String, value: JSONValue) {
      self.name = name
      self.value = value
    }

    public static func == (left: Member, right: Member) -> Bool {
      left.name.hasSameBytes(of: right.name) && left.value == right.value
    }

    public func hash(into hasher: inout Hasher) {
      hasher.combine(ByteComparedString(name))
      hasher.combine(value)
    }
  }

  private enum AuxiliaryStorage: Sendable {
    /// The positions of the members by name. Names are untrusted input, so lookups must not be
    /// linear.
    case positions([Bytes: Int])
    /// The object's content. `storedMembers` is empty until the object is modified.
    case encoded(LazyJSONObject)
  }

  private var storedMembers: [Member]
  private var detail: AuxiliaryStorage?

  private static let linearSearchMax = 32

  public init() {
    storedMembers = []
  }

  init(_ encoded: LazyJSONObject) {
    storedMembers = []
    detail = .encoded(encoded)
  }

  /// If a name occurs twice, the last value is used.
  public init(_ members: [Member]) {
    self.init()
    for member in members { self[member.name] = member.value }
  }

  public var members: [Member] {
    if case .encoded(let encoded) = detail { encoded.object.storedMembers } else { storedMembers }
  }

  var encoded: LazyJSONObject? {
    if case .encoded(let encoded) = detail { encoded } else { nil }
  }

  /// The object's compact text, if it is available without encoding.
  var compactText: Bytes? {
    if case .encoded(let encoded) = detail, encoded.isCompact { encoded.text } else { nil }
  }

  public var count: Int { members.count }
  public var isEmpty: Bool { compactText.map { $0.count == 2 } ?? members.isEmpty }

  /// Setting nil removes the member; setting a new name puts it last. A removal takes linear
  /// time, so use `removeAll(where:)` to remove many members.
  public subscript(name: String) -> JSONValue? {
    @inline(never) get {
      if case .encoded(let encoded) = detail { return encoded.object[name] }
      return indexOfMember(of: name).map { storedMembers[$0].value }
    }
    set {
      parseIfEncoded()
      switch (indexOfMember(of: name), newValue) {
      case (let position?, let value?): storedMembers[position].value = value
      case (let position?, nil): remove(at: position)
      case (nil, let value?): insert(Member(name: name, value: value))
      case (nil, nil): break
      }
    }
  }

  /// Appends the member. Returns false, and changes nothing, if its name exists already.
  public mutating func append(_ member: Member) -> Bool {
    parseIfEncoded()
    guard indexOfMember(of: member.name) == nil else { return false }
    insert(member)
    return true
  }

  public mutating func removeAll(where isRemoved: (Member) -> Bool) {
    guard members.contains(where: isRemoved) else { return }
    self = JSONObject(distinct: members.filter { !isRemoved($0) })
  }

  /// Removes a member in constant time. In a large object, the last member takes its position.
  mutating func removeUnordered(_ name: String) {
    parseIfEncoded()
    guard detail != nil, let position = indexOfMember(of: name) else { return self[name] = nil }
    let last = storedMembers.removeLast()
    if position < storedMembers.count { storedMembers[position] = last }
    editPositionIndex { positions in
      positions[Bytes(last.name)] = position
      positions[Bytes(name)] = nil
    }
  }

  private mutating func parseIfEncoded() {
    if case .encoded(let encoded) = detail { self = encoded.object }
  }

  private mutating func insert(_ member: Member) {
    let position = storedMembers.count
    storedMembers.append(member)
    if detail != nil {
      editPositionIndex { $0[Bytes(member.name)] = position }
    } else if storedMembers.count > Self.linearSearchMax {
      buildPositionIndex()
    }
  }

  private mutating func remove(at position: Int) {
    let name = storedMembers.remove(at: position).name
    editPositionIndex { positions in
      positions[Bytes(name)] = nil
      positions = positions.mapValues { $0 > position ? $0 - 1 : $0 }
    }
  }

  /// Modifies the position index in place, if the object has one.
  private mutating func editPositionIndex(_ edit: (inout [Bytes: Int]) -> Void) {
    guard case .positions(var positions) = detail else { return }
    detail = nil
    edit(&positions)
    detail = .positions(positions)
  }

  private mutating func buildPositionIndex() {
    detail = .positions(
      Dictionary(storedMembers.indices.map { (Bytes(storedMembers[$0].name), $0) }) { _, last in
        last
      })
  }

  private func indexOfMember(of name: String) -> Int? {
    if case .positions(let positions) = detail { return positions[Bytes(name)] }
    let members = storedMembers.span
    for indexOfMember in members.indices where members[indexOfMember].name.hasSameBytes(of: name) {
      return indexOfMember
    }
    return nil
  }
}

extension JSONObject {
  public init(distinct members: [Member]) {
    storedMembers = members
    if members.count > Self.linearSearchMax { buildPositionIndex() }
  }
}

extension JSONObject {
  /// Replaces each part that is identical to the part of `model` at the same path with that part,
  /// so that it is stored once. The value and the order of its members do not change, and no part
  /// that is held as text is parsed. Returns whether the whole object is identical.
  @discardableResult
  public mutating func shareStorage(with model: JSONObject) -> Bool {
    guard encoded == nil, model.encoded == nil else { return encoded?.text == model.encoded?.text }
    let others = model.storedMembers
    var isIdentical = storedMembers.count == others.count
    for position in 0..<storedMembers.count {
      var match: Int? = position
      if position >= others.count
        || !others[position].name.hasSameBytes(of: storedMembers[position].name)
      {
        isIdentical = false
        match = model.indexOfMember(of: storedMembers[position].name)
      }
      if let match, !storedMembers[position].value.shareStorage(with: others[match].value) {
        isIdentical = false
      }
    }
    if isIdentical { self = model }
    return isIdentical
  }
}

extension JSONValue {
  fileprivate mutating func shareStorage(with model: JSONValue) -> Bool {
    // Assigning null drops the second reference, so that the contents are changed in place.
    switch self {
    case .object(var object):
      guard case .object(let other) = model else { return false }
      self = .null
      defer { self = .object(object) }
      return object.shareStorage(with: other)
    case .array(var elements):
      guard case .array(let others) = model else { return false }
      self = .null
      var isIdentical = elements.count == others.count
      for index in 0..<min(elements.count, others.count) {
        if !elements[index].shareStorage(with: others[index]) { isIdentical = false }
      }
      self = isIdentical ? model : .array(elements)
      return isIdentical
    case .null, .bool, .number, .string:
      guard self == model else { return false }
      self = model
      return true
    }
  }
}

extension JSONObject: Hashable {
  public static func == (left: JSONObject, right: JSONObject) -> Bool {
    if case .encoded(let one) = left.detail, case .encoded(let other) = right.detail,
      one === other || one.text == other.text
    {
      return true
    }
    let (members, others) = (left.members, right.members)
    guard members.count == others.count else { return false }
    // Two versions of an object often share their storage, which makes the comparison unnecessary.
    if members.span.isIdentical(to: others.span) { return true }
    for (position, member) in members.enumerated() {
      let other = others[position]
      let isAtSamePosition = other.name.hasSameBytes(of: member.name)
      guard (isAtSamePosition ? other.value : right[member.name]) == member.value else {
        return false
      }
    }
    return true
  }

  public func hash(into hasher: inout Hasher) {
    // Sort the members, so that the hash does not depend on their order.
    let byName = members.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
    hasher.combine(byName)
  }
}
