import Base

/// Finds a name among the members parsed so far. Uses a hash index for large objects, because names
/// are untrusted input.
struct MemberIndex {
  private var positions: [Bytes: Int]?

  /// Searches the members from `first` on. They must be the members of the previous call, plus any
  /// appended since.
  mutating func position(
    of name: String, in members: [JSONObject.Member], from first: Int
  ) -> Int? {
    guard members.count - first > MemberTable.linearSearchMax else {
      return members.position(of: name, from: first)
    }
    var index = positions.take() ?? [:]
    for position in first + index.count..<members.count {
      index[Bytes(members[position].name)] = position
    }
    positions = index
    return index[Bytes(name)]
  }
}
