public import Base

/// An index of the second-level members in an object's text. It reads a few fields, such as
/// `metadata.uid`, in a tenth of the time of a full parse.
///
/// Supports only simple generated JSON: ASCII, integers and small objects. The full parser accepts
/// every such text, so it can be parsed completely later.
public struct JSONMemberOffsets: Sendable {
  /// The offsets have 32 bits, so that the index of a typical object stays below 1 KiB, above which
  /// malloc is much slower.
  fileprivate struct Member: Sendable {
    let outer: Range<Int32>
    let inner: Range<Int32>
    let value: Range<Int32>
  }

  /// The deepest nesting of arrays and objects that the index supports.
  static let depthMax = 100
  /// The maximum number of members per object. Each name is compared with all earlier ones.
  static let membersMax = 64

  private let text: Bytes
  private let members: [Member]

  /// Returns nil for unsupported or invalid text. `JSONValue(parsing:)` then parses it or reports
  /// the error.
  public init?(_ text: Bytes) {
    var scanner = MemberOffsetScanner(text.array, recordsMembers: true)
    guard scanner.scanRootObject() else { return nil }
    self.text = text
    members = scanner.members
  }

  /// Returns whether the text is supported and has no white space. `JSONStyle.compact` then writes
  /// its value as the same bytes.
  static func isCompactObject(_ text: Bytes) -> Bool {
    var scanner = MemberOffsetScanner(text.array, recordsMembers: false)
    return scanner.scanRootObject() && !scanner.hasSpace
  }

  /// Returns the text of a second-level member, or nil if it does not exist.
  public subscript(outer: Bytes, inner: Bytes) -> Bytes? {
    for member in members.reversed()
    where member.inner.length == inner.count && member.outer.length == outer.count {
      if slice(member.inner) == inner, slice(member.outer) == outer { return slice(member.value) }
    }
    return nil
  }

  private func slice(_ range: Range<Int32>) -> Bytes {
    text[Int(range.lowerBound)..<Int(range.upperBound)]
  }
}

/// Scans a text in one pass. Each method starts at a value's first byte, stops after its last byte,
/// and returns false for unsupported text.
private struct MemberOffsetScanner {
  private let text: [UInt8]
  private var position = 0
  /// The member names read so far in each open object, for detecting duplicates.
  private var names: [Range<Int32>] = []
  private(set) var members: [JSONMemberOffsets.Member] = []
  private let recordsMembers: Bool
  private(set) var hasSpace = false

  init(_ text: [UInt8], recordsMembers: Bool) {
    self.text = text
    self.recordsMembers = recordsMembers
    names.reserveCapacity(32)
    if recordsMembers { members.reserveCapacity(40) }
  }

  mutating func scanRootObject() -> Bool {
    guard text.count <= Int32.max else { return false }
    skipSpace()
    guard position < text.count, text[position] == UInt8(ascii: "{"), scanObject(depth: 1) else {
      return false
    }
    skipSpace()
    return position == text.count
  }

  private mutating func scanValue(depth: Int) -> Bool {
    guard position < text.count else { return false }
    switch text[position] {
    case UInt8(ascii: "\""): return scanString()
    case UInt8(ascii: "{"):
      return depth < JSONMemberOffsets.depthMax && scanObject(depth: depth + 1)
    case UInt8(ascii: "["): return depth < JSONMemberOffsets.depthMax && scanArray(depth: depth + 1)
    case UInt8(ascii: "t"): return scanKeyword("true")
    case UInt8(ascii: "f"): return scanKeyword("false")
    case UInt8(ascii: "n"): return scanKeyword("null")
    default: return scanNumber()
    }
  }

  private mutating func scanObject(depth: Int) -> Bool {
    position += 1
    skipSpace()
    if consume(UInt8(ascii: "}")) { return true }
    let first = names.count
    // A Bloom filter of the names read so far. A name whose bit is not set cannot be a duplicate,
    // so most names need no comparison.
    var seen: UInt64 = 0
    while true {
      let start = position + 1
      guard position < text.count, text[position] == UInt8(ascii: "\""), scanString() else {
        return false
      }
      let name = Int32(start)..<Int32(position - 1)
      let bit: UInt64 =
        1 &<< UInt64(truncatingIfNeeded: (position - start) &* 7 &+ Int(text[position - 2]))
      guard names.count - first < JSONMemberOffsets.membersMax,
        seen & bit == 0 || isUniqueName(name, from: first)
      else { return false }
      seen |= bit
      names.append(name)
      skipSpace()
      guard consume(UInt8(ascii: ":")) else { return false }
      skipSpace()
      let valueStart = position
      guard scanValue(depth: depth) else { return false }
      if depth == 2, recordsMembers {
        members.append(
          JSONMemberOffsets.Member(
            outer: names[first - 1], inner: name, value: Int32(valueStart)..<Int32(position)))
      }
      skipSpace()
      if consume(UInt8(ascii: "}")) {
        names.removeLast(names.count - first)
        return true
      }
      guard consume(UInt8(ascii: ",")) else { return false }
      skipSpace()
    }
  }

  /// Names are compared as raw bytes, since each supported name has only one encoding.
  private func isUniqueName(_ name: Range<Int32>, from first: Int) -> Bool {
    // Uses manual indexing, because slice iterators took a fifth of the scan time.
    var other = first
    while other < names.count {
      if names[other].length == name.length, haveSameBytes(names[other], name) { return false }
      other += 1
    }
    return true
  }

  private func haveSameBytes(_ left: Range<Int32>, _ right: Range<Int32>) -> Bool {
    var offset = 0
    while offset < left.length {
      if text[Int(left.lowerBound) + offset] != text[Int(right.lowerBound) + offset] {
        return false
      }
      offset += 1
    }
    return true
  }

  private mutating func scanArray(depth: Int) -> Bool {
    position += 1
    skipSpace()
    if consume(UInt8(ascii: "]")) { return true }
    while true {
      guard scanValue(depth: depth) else { return false }
      skipSpace()
      if consume(UInt8(ascii: "]")) { return true }
      guard consume(UInt8(ascii: ",")) else { return false }
      skipSpace()
    }
  }

  private mutating func scanString() -> Bool {
    position += 1
    while true {
      position = text.endOfUnescapedASCII(from: position)
      guard position < text.count else { return false }
      switch text[position] {
      case UInt8(ascii: "\""):
        position += 1
        return true
      case UInt8(ascii: "\\"):
        guard position + 1 < text.count else { return false }
        switch text[position + 1] {
        // `\/` is not supported, because a slash also has an unescaped encoding.
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "b"), UInt8(ascii: "f"),
          UInt8(ascii: "n"), UInt8(ascii: "r"), UInt8(ascii: "t"):
          position += 2
        default: return false
        }
      default: return false
      }
    }
  }

  private mutating func scanNumber() -> Bool {
    _ = consume(UInt8(ascii: "-"))
    let first = position
    while position < text.count, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(text[position]) {
      position += 1
    }
    let isInteger = position == text.count || !".eE".utf8.contains(text[position])
    return isInteger
      && (position == first + 1 || position > first && text[first] != UInt8(ascii: "0"))
  }

  private mutating func scanKeyword(_ word: String) -> Bool {
    for byte in word.utf8 where !consume(byte) { return false }
    return true
  }

  @inline(__always)
  private mutating func skipSpace() {
    if position < text.count, text[position] <= 0x20 { skipRemainingSpace() }
  }

  private mutating func skipRemainingSpace() {
    while position < text.count {
      switch text[position] {
      case 0x20, 0x09, 0x0A, 0x0D: (position, hasSpace) = (position + 1, true)
      default: return
      }
    }
  }

  private mutating func consume(_ byte: UInt8) -> Bool {
    guard position < text.count, text[position] == byte else { return false }
    position += 1
    return true
  }
}

extension Range<Int32> {
  /// The same as `count`, which is not inlined for this type of bound.
  fileprivate var length: Int { Int(upperBound - lowerBound) }
}
