import Base

/// The members of a `JSONObject`, with an index of their names if there are many.
struct MemberTable: Sendable {
  typealias Member = JSONObject.Member

  static let linearSearchMax = 32

  private(set) var members: [Member]
  /// The positions of the members by name, or nil for a small object. Names are untrusted input, so
  /// lookups must not be linear.
  private var positions: [Bytes: Int]?

  init(unindexed members: [Member]) { self.members = members }

  init(_ members: [Member]) {
    self.members = members
    if members.count > Self.linearSearchMax { buildIndex() }
  }

  var isIndexed: Bool { positions != nil }

  func position(of name: String) -> Int? {
    if let positions { positions[Bytes(name)] } else { members.position(of: name) }
  }

  subscript(name: String) -> JSONValue? {
    guard isIndexed else { return members.value(named: name) }
    return position(of: name).map { members[$0].value }
  }

  mutating func setValue(_ value: consuming JSONValue, at position: Int) {
    members[position].value = value
  }

  /// Appends a member whose name is new.
  mutating func append(_ member: Member) {
    // Most objects are built member by member, so this saves the first two reallocations.
    if members.isEmpty { members.reserveCapacity(4) }
    if isIndexed { positions?[Bytes(member.name)] = members.count }
    members.append(member)
    if !isIndexed, members.count > Self.linearSearchMax { buildIndex() }
  }

  mutating func remove(at position: Int) {
    let name = members.remove(at: position).name
    positions?[Bytes(name)] = nil
    positions = positions?.mapValues { $0 > position ? $0 - 1 : $0 }
  }

  /// Removes a member in constant time. If there is an index, the last member takes its position.
  mutating func removeUnordered(at position: Int) {
    guard isIndexed else { return remove(at: position) }
    members.swapAt(position, members.count - 1)
    positions?[Bytes(members[position].name)] = position
    let name = members.removeLast().name
    positions?[Bytes(name)] = nil
  }

  /// Implements `JSONObject.shareStorage`, except for replacing the whole object.
  mutating func shareValues(with model: MemberTable) -> Bool {
    let others = model.members
    var isIdentical = members.count == others.count
    for position in 0..<members.count {
      let isAtSamePosition =
        position < others.count && others[position].name.hasSameBytes(of: members[position].name)
      if !isAtSamePosition { isIdentical = false }
      guard let match = isAtSamePosition ? position : model.position(of: members[position].name)
      else { continue }
      if !others.withElement(at: match, { members[position].value.shareStorage(with: $0.value) }) {
        isIdentical = false
      }
    }
    return isIdentical
  }

  private mutating func buildIndex() {
    positions = Dictionary(members.indices.map { (Bytes(members[$0].name), $0) }) { _, last in
      last
    }
  }
}

extension [JSONObject.Member] {
  /// Finds a name by linear search, from `start` on.
  func position(of name: String, from start: Int = 0) -> Int? {
    for position in start..<count
    where withElement(at: position, { $0.name.hasSameBytes(of: name) }) {
      return position
    }
    return nil
  }

  func value(named name: String) -> JSONValue? {
    guard let position = position(of: name) else { return nil }
    return self[position].value
  }

  /// Whether no name occurs twice. It takes quadratic time.
  var hasDistinctNames: Bool {
    indices.allSatisfy { index in
      withElement(at: index) { position(of: $0.name, from: index + 1) == nil }
    }
  }
}
