import Base

/// The members of an object in their order; no name comes twice.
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
      left.name.hasBytes(of: right.name) && left.value == right.value
    }

    public func hash(into hasher: inout Hasher) {
      hasher.combine(ExactString(name))
      hasher.combine(value)
    }
  }

  public private(set) var members: [Member]
  /// Names to places, kept only for objects whose search would be slow: names come from peers.
  /// It is nil for others, since even an empty dictionary is retained with each copy.
  private var places: [Bytes: Int]?

  /// Objects beyond this many members are searched by hash.
  private static let searchedMax = 32

  public init() {
    members = []
  }

  /// If a name occurs twice, the last value is used.
  public init(_ members: [Member]) {
    self.init()
    for member in members { self[member.name] = member.value }
  }

  public var count: Int { members.count }
  public var isEmpty: Bool { members.isEmpty }

  /// Setting nil removes the member; setting a new name puts it last. A removal takes linear
  /// time, so use `removeAll(where:)` to remove many members.
  public subscript(name: String) -> JSONValue? {
    @inline(never) get { place(of: name).map { members[$0].value } }
    set {
      switch (place(of: name), newValue) {
      case (let place?, let value?): members[place].value = value
      case (let place?, nil): remove(at: place)
      case (nil, let value?): insert(Member(name: name, value: value))
      case (nil, nil): break
      }
    }
  }

  /// Puts the member last; false, and nothing changes, when its name is there already.
  public mutating func append(_ member: Member) -> Bool {
    guard place(of: member.name) == nil else { return false }
    insert(member)
    return true
  }

  /// Removes the members that match, in one pass.
  public mutating func removeAll(where isRemoved: (Member) -> Bool) {
    guard members.contains(where: isRemoved) else { return }
    self = JSONObject(distinct: members.filter { !isRemoved($0) })
  }

  /// Removes a member in constant time. In a large object, the last member takes its position.
  mutating func removeUnordered(_ name: String) {
    guard let place = places?.removeValue(forKey: Bytes(name)) else { return self[name] = nil }
    let last = members.removeLast()
    guard place < members.count else { return }
    members[place] = last
    places?[Bytes(last.name)] = place
  }

  private mutating func insert(_ member: Member) {
    members.append(member)
    if places != nil || members.count > Self.searchedMax {
      if places == nil { indexAll() } else { places?[Bytes(member.name)] = members.count - 1 }
    }
  }

  private mutating func remove(at place: Int) {
    let name = members.remove(at: place).name
    places?[Bytes(name)] = nil
    places = places?.mapValues { $0 > place ? $0 - 1 : $0 }
  }

  private mutating func indexAll() {
    places = Dictionary(members.indices.map { (Bytes(members[$0].name), $0) }) { _, last in last }
  }

  private func place(of name: String) -> Int? {
    if let places { return places[Bytes(name)] }
    return members.indices.first { members[$0].name.hasBytes(of: name) }
  }
}

extension JSONObject {
  /// Members whose names are known to differ: nobody searches for twins.
  public init(distinct members: [Member]) {
    self.members = members
    if members.count > Self.searchedMax { indexAll() }
  }
}

extension JSONObject: Hashable {
  public static func == (left: JSONObject, right: JSONObject) -> Bool {
    guard left.count == right.count else { return false }
    // Copies of one object, as most parts of two versions are.
    if left.members.span.isIdentical(to: right.members.span) { return true }
    for (place, member) in left.members.enumerated() {
      let other = right.members[place]
      let isAtSamePlace = other.name.hasBytes(of: member.name)
      guard (isAtSamePlace ? other.value : right[member.name]) == member.value else { return false }
    }
    return true
  }

  public func hash(into hasher: inout Hasher) {
    // Independent of the order of the members.
    let byName = members.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
    hasher.combine(byName)
  }
}
