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

  /// Each case holds one reference, so that a copy of an object costs one retain.
  private enum Storage: Sendable {
    case small([Member])
    indirect case indexed(MemberTable)
    /// The object is held as text until it is modified.
    case encoded(LazyJSONObject)

    init(_ table: MemberTable) { self = table.isIndexed ? .indexed(table) : .small(table.members) }

    // These are members of the enum, because a `switch` borrows the payload of `self`, but copies
    // that of a property.

    subscript(name: String) -> JSONValue? {
      switch self {
      case .small(let members): members.value(named: name)
      case .indexed(let table): table[name]
      case .encoded(let encoded): encoded.withTable { $0[name] }
      }
    }

    func withMembers<Result>(_ body: ([Member]) -> Result) -> Result {
      switch self {
      case .small(let members): body(members)
      case .indexed(let table): body(table.members)
      case .encoded(let encoded): encoded.withTable { body($0.members) }
      }
    }
  }

  private var storage: Storage

  public init() { storage = .small([]) }

  init(_ encoded: LazyJSONObject) { storage = .encoded(encoded) }

  /// If a name occurs twice, the last value is used.
  public init(_ members: [Member]) {
    if members.count <= MemberTable.linearSearchMax, members.hasDistinctNames {
      storage = .small(members)
    } else {
      storage = .small([])
      for member in members { self[member.name] = member.value }
    }
  }

  public init(distinct members: [Member]) {
    storage =
      members.count > MemberTable.linearSearchMax ? .indexed(MemberTable(members)) : .small(members)
  }

  public var members: [Member] { withMembers { $0 } }

  /// Calls `body` with the members, without copying them.
  func withMembers<Result>(_ body: ([Member]) -> Result) -> Result { storage.withMembers(body) }

  var table: MemberTable {
    switch storage {
    case .small(let members): MemberTable(unindexed: members)
    case .indexed(let table): table
    case .encoded(let encoded): encoded.withTable { copy $0 }
    }
  }

  var encoded: LazyJSONObject? {
    if case .encoded(let encoded) = storage { encoded } else { nil }
  }

  var isHeldAsText: Bool {
    if case .encoded = storage { true } else { false }
  }

  /// The object's compact text, if it is available without encoding.
  var compactText: Bytes? {
    if case .encoded(let encoded) = storage, encoded.isCompact { encoded.text } else { nil }
  }

  public var count: Int { withMembers { $0.count } }
  public var isEmpty: Bool { compactText.map { $0.count == 2 } ?? (count == 0) }

  /// Setting nil removes the member; setting a new name puts it last. A removal takes linear
  /// time, so use `removeAll(where:)` to remove many members.
  public subscript(name: String) -> JSONValue? {
    @inline(never) get { storage[name] }
    @inline(never) set {
      switch (position(of: name), newValue) {
      case (let position?, let value?): setValue(value, at: position)
      case (let position?, nil): edit { $0.remove(at: position) }
      case (nil, let value?): edit { $0.append(Member(name: name, value: value)) }
      case (nil, nil): break
      }
    }
  }

  private mutating func setValue(_ value: JSONValue, at position: Int) {
    // An edit would copy shared members, and discard the object's text.
    let isUnchanged = withMembers { $0.withElement(at: position) { $0.value.isCopy(of: value) } }
    if !isUnchanged { edit { $0.setValue(value, at: position) } }
  }

  /// Appends the member. Returns false, and changes nothing, if its name exists already.
  public mutating func append(_ member: Member) -> Bool {
    guard position(of: member.name) == nil else { return false }
    edit { $0.append(member) }
    return true
  }

  public mutating func removeAll(where isRemoved: (Member) -> Bool) {
    guard members.contains(where: isRemoved) else { return }
    self = JSONObject(distinct: members.filter { !isRemoved($0) })
  }

  /// Removes a member in constant time. In a large object, the last member takes its position.
  mutating func removeUnordered(_ name: String) {
    if let position = position(of: name) { edit { $0.removeUnordered(at: position) } }
  }

  private func position(of name: String) -> Int? {
    if case .small(let members) = storage {
      members.position(of: name)
    } else {
      table.position(of: name)
    }
  }

  private mutating func edit<Result>(_ change: (inout MemberTable) -> Result) -> Result {
    var table = table
    // Drop the second reference, so that the members are changed in place.
    storage = .small([])
    let result = change(&table)
    storage = Storage(table)
    return result
  }
}

extension JSONObject {
  /// Replaces each part that is identical to the part of `model` at the same path with that part,
  /// so that it is stored once. The value and the order of its members do not change, and no part
  /// that is held as text is parsed. Returns whether the whole object is identical.
  @discardableResult
  public mutating func shareStorage(with model: JSONObject) -> Bool {
    guard encoded == nil, model.encoded == nil else { return encoded?.text == model.encoded?.text }
    if hasSameStorage(as: model) { return true }
    let isIdentical = edit { $0.shareValues(with: model.table) }
    if isIdentical { self = model }
    return isIdentical
  }

  /// Whether both are copies of one object. Two versions of an object share most of their parts.
  fileprivate func hasSameStorage(as other: JSONObject) -> Bool {
    guard !isHeldAsText, !other.isHeldAsText else { return encoded === other.encoded }
    return withMembers { own in other.withMembers { own.span.isIdentical(to: $0.span) } }
  }
}

extension JSONValue {
  /// Whether both are equal scalars, or copies of one array or object.
  fileprivate func isCopy(of other: JSONValue) -> Bool {
    switch self {
    case .object(let object): other.object?.hasSameStorage(as: object) ?? false
    case .array(let elements): other.array.map { $0.span.isIdentical(to: elements.span) } ?? false
    case .null, .bool, .number, .string: self == other
    }
  }

  mutating func shareStorage(with model: JSONValue) -> Bool {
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
    if let one = left.encoded, let other = right.encoded, one === other || one.text == other.text {
      return true
    }
    return left.withMembers { members in
      right.withMembers { right.hasMembers(members, own: $0) }
    }
  }

  /// Whether this object, whose members are `own`, has exactly the `expected` ones in any order.
  private func hasMembers(_ expected: [Member], own: [Member]) -> Bool {
    guard expected.count == own.count else { return false }
    // Two versions of an object often share their storage, which makes the comparison unnecessary.
    if expected.span.isIdentical(to: own.span) { return true }
    return expected.indices.allSatisfy { index in
      expected.withElement(at: index) { member in
        let isAtSamePosition = own.withElement(at: index) { $0.name.hasSameBytes(of: member.name) }
        guard let match = isAtSamePosition ? index : position(of: member.name) else { return false }
        return own.withElement(at: match) { $0.value == member.value }
      }
    }
  }

  public func hash(into hasher: inout Hasher) {
    // Add the hashes of the members, so that the result does not depend on their order.
    let members = members
    var sum = 0
    for position in members.indices {
      var memberHasher = hasher
      members.withElement(at: position) { $0.hash(into: &memberHasher) }
      sum &+= memberHasher.finalize()
    }
    hasher.combine(sum)
  }
}
