import Base

/// Finds a name among the members parsed so far. Uses a hash index for large objects, because names
/// are untrusted input.
struct MemberIndex {
  private static let linearSearchMax = 16
  private var positions: [Bytes: Int] = [:]

  /// `members` must be the members of the previous call, plus any appended since.
  mutating func position(of name: String, in members: ArraySlice<JSONObject.Member>) -> Int? {
    guard members.count > Self.linearSearchMax else {
      return members.firstIndex { $0.name.hasSameBytes(of: name) }
    }
    for position in members.startIndex + positions.count..<members.endIndex {
      positions[Bytes(members[position].name)] = position
    }
    return positions[Bytes(name)]
  }
}
