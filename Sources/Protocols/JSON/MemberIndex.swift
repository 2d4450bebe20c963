import Base

/// Finds a name among the members that were read of an object, by hash where there are many: names
/// come from peers.
struct MemberIndex {
  private static let linearSearchMax = 16
  private var positions: [Bytes: Int] = [:]

  /// `members`: the same as before, and those that were appended since.
  mutating func position(of name: String, in members: ArraySlice<JSONObject.Member>) -> Int? {
    guard members.count > Self.linearSearchMax else {
      return members.firstIndex { $0.name.hasBytes(of: name) }
    }
    for position in members.startIndex + positions.count..<members.endIndex {
      positions[Bytes(members[position].name)] = position
    }
    return positions[Bytes(name)]
  }
}
