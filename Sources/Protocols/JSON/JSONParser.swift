public import Base

/// The limits and options of the JSON parser.
public struct JSONOptions: Hashable, Sendable {
  public enum DuplicateMemberPolicy: Hashable, Sendable {
    case rejected
    /// The last value is used, at the position of the first, as in Go's encoding/json.
    case lastWins
  }

  public enum InvalidUnicodePolicy: Hashable, Sendable {
    case rejected
    /// Each invalid byte and unpaired surrogate becomes U+FFFD, as in Go's encoding/json.
    case replaced
  }

  /// The maximum nesting depth of arrays and objects. 1 allows no nesting.
  public var depthMax: Int
  public var bytesMax: Int
  public var duplicateMembers: DuplicateMemberPolicy
  public var invalidUnicode: InvalidUnicodePolicy
  public var limitsCombiningMarks: Bool

  public init(
    depthMax: Int = 256, bytesMax: Int = 64 << 20,
    duplicateMembers: DuplicateMemberPolicy = .rejected,
    invalidUnicode: InvalidUnicodePolicy = .rejected, limitsCombiningMarks: Bool = false
  ) {
    self.depthMax = depthMax
    self.bytesMax = bytesMax
    self.duplicateMembers = duplicateMembers
    self.invalidUnicode = invalidUnicode
    self.limitsCombiningMarks = limitsCombiningMarks
  }
}

extension JSONValue {
  /// Parses exactly one value, with optional surrounding white space (RFC 8259; strict UTF-8, no
  /// comments).
  public init(parsing text: Bytes, options: JSONOptions = JSONOptions()) throws(JSONError) {
    var parser = JSONParser(text: text.array, options: options)
    self = try parser.parseDocument()
  }

  /// Parses external input as Go's encoding/json does: invalid Unicode is replaced, and the last
  /// duplicate member wins. Appends the paths of up to 100 duplicates, such as
  /// `spec.ports[0].name`, to `duplicates`.
  public init(
    parsing text: Bytes, duplicates: inout [String]
  ) throws(JSONError) {
    var parser = JSONParser(
      text: text.array,
      options: JSONOptions(
        duplicateMembers: .lastWins, invalidUnicode: .replaced, limitsCombiningMarks: true))
    self = try parser.parseDocument()
    duplicates += parser.duplicates
  }

  /// Like `init(parsing:)`, but reuses the matching entries of `subtrees`.
  public init(parsing text: Bytes, sharing subtrees: inout SubtreeInterner) throws(JSONError) {
    var parser = JSONParser(text: text.array, options: JSONOptions())
    // Swapping leaves one reference to the table, so that a mutation does not copy it.
    swap(&parser.subtrees, &subtrees)
    defer { swap(&parser.subtrees, &subtrees) }
    self = try parser.parseDocument()
  }
}

struct JSONParser {
  private let text: [UInt8]
  private let options: JSONOptions
  private var offset = 0
  /// The paths of duplicate members. Each enclosing array and object prepends its own path
  /// component.
  private(set) var duplicates: [String] = []
  private static let duplicatesMax = 100
  var subtrees = SubtreeInterner(below: [])
  /// Shared subtrees do not nest, because each holds a copy of its text.
  private var isInSubtree = false
  /// Stacks of the members and elements of all open objects and arrays. They let each parsed value
  /// get an array of exactly its size.
  private var members: [JSONObject.Member] = []
  private var elements: [JSONValue] = []

  init(text: [UInt8], options: JSONOptions) {
    self.text = text
    self.options = options
    // This avoids growing the stacks several times for each document. They stay below 1 KiB, above
    // which malloc is much slower.
    if text.count > 128 {
      members.reserveCapacity(24)
      elements.reserveCapacity(16)
    }
  }

  mutating func parseDocument() throws(JSONError) -> JSONValue {
    if text.count > options.bytesMax { throw makeError(.tooLong(limit: options.bytesMax), at: 0) }
    skipSpace()
    let value = try parseValue(depth: 0)
    skipSpace()
    if offset < text.count { throw makeError(.trailingBytes, at: offset) }
    return value
  }

  private mutating func parseValue(depth: Int) throws(JSONError) -> JSONValue {
    guard offset < text.count else { throw makeError(.unexpectedEnd, at: offset) }
    switch text[offset] {
    case UInt8(ascii: "{"): return .object(try parseObject(depth: try incrementDepth(depth)))
    case UInt8(ascii: "["): return .array(try parseArray(depth: try incrementDepth(depth)))
    case UInt8(ascii: "\""): return .string(try parseString())
    case UInt8(ascii: "t"): return try parseKeyword("true", as: true)
    case UInt8(ascii: "f"): return try parseKeyword("false", as: false)
    case UInt8(ascii: "n"): return try parseKeyword("null", as: nil)
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return try parseNumber()
    default: throw makeError(.unexpectedByte(text[offset]), at: offset)
    }
  }

  private func incrementDepth(_ depth: Int) throws(JSONError) -> Int {
    if depth >= options.depthMax { throw makeError(.tooDeep(limit: options.depthMax), at: offset) }
    return depth + 1
  }

  private mutating func parseObject(depth: Int) throws(JSONError) -> JSONObject {
    offset += 1
    skipSpace()
    if consume(UInt8(ascii: "}")) { return JSONObject() }
    let first = members.count
    var positions = MemberIndex()
    while true {
      let start = offset
      guard start < text.count, text[start] == UInt8(ascii: "\"") else {
        throw unexpectedInputError()
      }
      let name = try parseString()
      skipSpace()
      try expect(UInt8(ascii: ":"))
      skipSpace()
      let known = duplicates.count
      let value = try parseMember(name, depth: depth)
      if duplicates.count > known { prependToDuplicates(from: known, name.truncated()) }
      if let duplicateIndex = positions.position(of: name, in: members, from: first) {
        switch options.duplicateMembers {
        case .rejected: throw makeError(.duplicateMember(name), at: start)
        case .lastWins:
          members[duplicateIndex].value = value
          if duplicates.count < Self.duplicatesMax { duplicates.append(name) }
        }
      } else {
        members.append(JSONObject.Member(name: consume name, value: consume value))
      }
      skipSpace()
      if consume(UInt8(ascii: "}")) {
        return JSONObject(distinct: members.removeSuffix(from: first))
      }
      try expect(UInt8(ascii: ","))
      skipSpace()
    }
  }

  private mutating func prependToDuplicates(from first: Int, _ name: String) {
    for position in first..<duplicates.count {
      let inner = duplicates[position].truncated()
      duplicates[position] =
        inner.utf8.first == UInt8(ascii: "[") ? name + inner : "\(name).\(inner)"
    }
  }

  private mutating func parseArray(
    depth: Int, isShared: Bool = false
  ) throws(JSONError) -> [JSONValue] {
    offset += 1
    skipSpace()
    if consume(UInt8(ascii: "]")) { return [] }
    let first = elements.count
    while true {
      let known = duplicates.count
      elements.append(
        isShared ? try parseSharedSubtree(depth: depth) : try parseValue(depth: depth))
      for position in known..<duplicates.count {
        let inner = duplicates[position]
        let separator = inner.utf8.first == UInt8(ascii: "[") ? "" : "."
        duplicates[position] = "[\(elements.count - first - 1)]\(separator)\(inner)"
      }
      skipSpace()
      if consume(UInt8(ascii: "]")) { return elements.removeSuffix(from: first) }
      try expect(UInt8(ascii: ","))
      skipSpace()
    }
  }

  private mutating func parseKeyword(
    _ word: String, as value: JSONValue
  ) throws(JSONError) -> JSONValue {
    for byte in word.utf8 { try expect(byte) }
    return value
  }

  // MARK: - Shared subtrees

  private mutating func parseMember(
    _ name: String, depth: Int
  ) throws(JSONError) -> JSONValue {
    guard !isInSubtree, offset < text.count,
      text[offset] == UInt8(ascii: "{") || text[offset] == UInt8(ascii: "["),
      subtrees.sharesSubtrees(below: name)
    else { return try parseValue(depth: depth) }
    guard text[offset] == UInt8(ascii: "[") else { return try parseSharedSubtree(depth: depth) }
    return .array(try parseArray(depth: try incrementDepth(depth), isShared: true))
  }

  private mutating func parseSharedSubtree(depth: Int) throws(JSONError) -> JSONValue {
    guard offset < text.count, text[offset] == UInt8(ascii: "{") else {
      return try parseValue(depth: depth)
    }
    if depth + JSONMemberOffsets.depthMax <= options.depthMax,
      let known = subtrees.recentObject(atStartOf: Bytes(text)[offset..<text.count])
    {
      offset += known.text.count
      return .object(JSONObject(known))
    }
    guard let span = shareableObjectRange(depth) else { return try parseValue(depth: depth) }
    if let known = subtrees.cachedObject(of: Bytes(text)[span]) {
      offset = span.upperBound
      return .object(JSONObject(known))
    }
    // A slice would keep the whole document in memory.
    let copy = Bytes(Array(text[span]))
    isInSubtree = true
    defer { isInSubtree = false }
    let encoded: LazyJSONObject
    if let compact = LazyJSONObject(compact: copy) {
      encoded = compact
    } else {
      encoded = LazyJSONObject(copy, parsed: try parseObject(depth: try incrementDepth(depth)))
    }
    offset = span.upperBound
    subtrees.insert(encoded)
    return .object(JSONObject(encoded))
  }

  /// Returns the range of the object that starts here, if its length and depth allow sharing it.
  /// The object may still be malformed.
  private func shareableObjectRange(_ depth: Int) -> Range<Int>? {
    let end = min(text.count, offset + SubtreeInterner.bytes.upperBound)
    var open = 0
    var position = offset
    while position < end {
      let byte = text[position]
      position += 1
      if byte == UInt8(ascii: "\"") {
        guard let stringEnd = text.jsonStringEnd(from: position - 1) else { return nil }
        position = stringEnd
      } else if byte == UInt8(ascii: "{") || byte == UInt8(ascii: "[") {
        open += 1
        if depth + open > options.depthMax { return nil }
      } else if byte == UInt8(ascii: "}") || byte == UInt8(ascii: "]") {
        open -= 1
        if open == 0 {
          return SubtreeInterner.bytes.contains(position - offset) ? offset..<position : nil
        }
      }
    }
    return nil
  }

  // MARK: - Numbers

  private mutating func parseNumber() throws(JSONError) -> JSONValue {
    let start = offset
    _ = consume(UInt8(ascii: "-"))
    if !consume(UInt8(ascii: "0")) { try consumeDigits(of: start) }
    if consume(UInt8(ascii: ".")) { try consumeDigits(of: start) }
    if consume(UInt8(ascii: "e")) || consume(UInt8(ascii: "E")) {
      if !consume(UInt8(ascii: "+")) { _ = consume(UInt8(ascii: "-")) }
      try consumeDigits(of: start)
    }
    if offset < text.count, text[offset].isDigit { throw makeError(.invalidNumber, at: start) }
    if let integer = smallNonnegativeInteger(from: start) { return .number(JSONNumber(integer)) }
    return .number(JSONNumber(checked: String(decoding: text, in: start..<offset)))
  }

  /// Returns the number that ends here, if it has only digits and too few of them to overflow.
  private func smallNonnegativeInteger(from start: Int) -> Int64? {
    guard offset - start <= 18 else { return nil }
    var integer: Int64 = 0
    for position in start..<offset {
      guard text[position].isDigit else { return nil }
      integer = integer * 10 + Int64(text[position] - UInt8(ascii: "0"))
    }
    return integer
  }

  private mutating func consumeDigits(of start: Int) throws(JSONError) {
    let first = offset
    while offset < text.count, text[offset].isDigit { offset += 1 }
    if offset == first { throw makeError(.invalidNumber, at: start) }
  }

  // MARK: - Strings

  private mutating func parseString() throws(JSONError) -> String {
    let start = offset + 1
    offset = text.endOfUnescapedASCII(from: start)
    guard consume(UInt8(ascii: "\"")) else { return try parseGeneralString(from: start) }
    // ASCII is valid UTF-8, and has no combining marks.
    return subtrees.internString(start..<offset - 1, of: text)
  }

  /// Continues at the first byte that is not unescaped ASCII, and returns the unescaped string.
  private mutating func parseGeneralString(from start: Int) throws(JSONError) -> String {
    var unescaped = Array(text[start..<offset])
    while offset < text.count {
      let byte = text[offset]
      switch byte {
      case UInt8(ascii: "\""):
        offset += 1
        return try decodeUTF8(unescaped, from: start)
      case UInt8(ascii: "\\"): try parseEscape(into: &unescaped)
      case 0..<0x20: throw makeError(.controlCharacter(byte), at: offset)
      default:
        let end = text.unescapedTextEnd(from: offset)
        unescaped += text[offset..<end]
        offset = end
      }
    }
    throw makeError(.unexpectedEnd, at: offset)
  }

  private mutating func parseEscape(into unescaped: inout [UInt8]) throws(JSONError) {
    let start = offset
    offset += 1
    guard offset < text.count else { throw makeError(.unexpectedEnd, at: offset) }
    let letter = text[offset]
    offset += 1
    switch letter {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): unescaped.append(letter)
    case UInt8(ascii: "b"): unescaped.append(0x08)
    case UInt8(ascii: "f"): unescaped.append(0x0C)
    case UInt8(ascii: "n"): unescaped.append(0x0A)
    case UInt8(ascii: "r"): unescaped.append(0x0D)
    case UInt8(ascii: "t"): unescaped.append(0x09)
    case UInt8(ascii: "u"):
      let scalar = try parseUnicodeEscape(from: start)
      unescaped.append(contentsOf: Array(String(Character(scalar)).utf8))
    default: throw makeError(.invalidEscape, at: start)
    }
  }

  /// Parses the digits after `\u`, and a second escape if the first is a high surrogate.
  private mutating func parseUnicodeEscape(from start: Int) throws(JSONError) -> Unicode.Scalar {
    let first = try parseHexDigits()
    if let scalar = Unicode.Scalar(first) { return scalar }
    let end = offset
    if first < 0xDC00, consume(UInt8(ascii: "\\")), consume(UInt8(ascii: "u")) {
      let second = try parseHexDigits()
      if (0xDC00...0xDFFF).contains(second),
        let scalar = Unicode.Scalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00))
      {
        return scalar
      }
    }
    guard options.invalidUnicode == .replaced else { throw makeError(.loneSurrogate, at: start) }
    // The text after the unpaired surrogate is parsed normally.
    offset = end
    return "\u{FFFD}"
  }

  private mutating func parseHexDigits() throws(JSONError) -> UInt32 {
    var value: UInt32 = 0
    for _ in 0..<4 {
      guard offset < text.count else { throw makeError(.unexpectedEnd, at: offset) }
      let byte = text[offset]
      switch byte {
      case UInt8(ascii: "0")...UInt8(ascii: "9"):
        value = value << 4 | UInt32(byte - UInt8(ascii: "0"))
      case UInt8(ascii: "a")...UInt8(ascii: "f"), UInt8(ascii: "A")...UInt8(ascii: "F"):
        value = value << 4 | UInt32((byte | 0x20) - UInt8(ascii: "a") + 10)
      default: throw makeError(.invalidEscape, at: offset)
      }
      offset += 1
    }
    return value
  }

  private mutating func decodeUTF8(_ bytes: [UInt8], from start: Int) throws(JSONError) -> String {
    let string: String
    if let valid = String(utf8: bytes[...]) {
      let isInterned = InternedStrings.bytes.contains(bytes.count)
      string = isInterned ? subtrees.internString(bytes.indices, of: bytes) : valid
    } else {
      guard options.invalidUnicode == .replaced else { throw makeError(.invalidUTF8, at: start) }
      string = Self.replacingInvalidUTF8(bytes[...])
    }
    if options.limitsCombiningMarks, string.hasTooManyCombiningMarks {
      throw makeError(.tooManyCombiningMarks, at: start)
    }
    return string
  }

  /// Replaces each invalid byte with U+FFFD, as Go does. Swift would replace several bytes with a
  /// single U+FFFD.
  static func replacingInvalidUTF8(_ bytes: ArraySlice<UInt8>) -> String {
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count)
    var rest = bytes
    while let first = rest.first {
      let width = first < 0x80 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4
      if width == 1 || String(validating: rest.prefix(width), as: UTF8.self) != nil {
        text += rest.prefix(width)
        rest = rest.dropFirst(width)
      } else {
        text += [0xEF, 0xBF, 0xBD]
        rest = rest.dropFirst()
      }
    }
    return String(decoding: text, as: UTF8.self)
  }

  // MARK: - Bytes

  private mutating func skipSpace() {
    while offset < text.count {
      switch text[offset] {
      case 0x20, 0x09, 0x0A, 0x0D: offset += 1
      default: return
      }
    }
  }

  private mutating func consume(_ byte: UInt8) -> Bool {
    guard offset < text.count, text[offset] == byte else { return false }
    offset += 1
    return true
  }

  private mutating func expect(_ byte: UInt8) throws(JSONError) {
    if !consume(byte) { throw unexpectedInputError() }
  }

  private func unexpectedInputError() -> JSONError {
    makeError(offset < text.count ? .unexpectedByte(text[offset]) : .unexpectedEnd, at: offset)
  }

  private func makeError(_ reason: JSONError.Reason, at position: Int) -> JSONError {
    var line = 1
    var column = 1
    for byte in text[..<min(position, text.count)] {
      if byte == 0x0A {
        line += 1
        column = 1
      } else if byte & 0xC0 != 0x80 {
        column += 1
      }
    }
    return JSONError(reason: reason, line: line, column: column)
  }
}
