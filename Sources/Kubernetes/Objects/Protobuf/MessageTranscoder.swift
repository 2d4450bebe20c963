import Base
import JSON
import Protobuf

/// Converts compact JSON text to a protobuf message in one pass, without building a tree.
///
/// The result equals that of `MessageEncoder`, to which uncommon values are delegated. Members are
/// converted in the order of the text, and their output is then sorted by field number.
struct MessageTranscoder {
  /// The text has white space, an unusual member name or an invalid value, or is nested deeply.
  private struct UnsupportedJSONError: Error {}

  /// The output for one member of an open object.
  private struct EncodedMember {
    /// The position of the member's field in its layout. It is 0 for an entry of a map.
    let fieldIndex: Int
    let name: Range<Int>
    let output: Range<Int>
  }

  private static let depthMax = 32

  private let text: [UInt8]
  private let bytes: Bytes
  private var position = 0
  private var depth = 0
  private var output: ByteBuffer
  /// A stack of the members of all open objects.
  private var members: [EncodedMember] = []
  /// Holds an object's output while it is reordered.
  private var unordered: ByteBuffer
  private var recent: RecentFieldValues?
  private var unwrittenResourceVersion: String?

  /// Returns the message for an object that the JSON parser accepts, or nil if the caller must use
  /// `MessageEncoder`. A `resourceVersion` is added to the metadata, which must not have one.
  static func message(
    for json: Bytes, typeIndex: Int, resourceVersion: String? = nil,
    reusing recent: inout RecentFieldValues?
  ) -> Bytes? {
    var transcoder = MessageTranscoder(json.array)
    transcoder.unwrittenResourceVersion = resourceVersion
    swap(&transcoder.recent, &recent)
    defer { swap(&transcoder.recent, &recent) }
    let layout = Schema.kubernetes.types[typeIndex].messageLayout
    guard (try? transcoder.writeFields(layout)) != nil, transcoder.unwrittenResourceVersion == nil
    else { return nil }
    return transcoder.output.take()
  }

  static func message(for json: Bytes, typeIndex: Int) -> Bytes? {
    var recent: RecentFieldValues?
    return message(for: json, typeIndex: typeIndex, reusing: &recent)
  }

  private init(_ text: [UInt8]) {
    (self.text, bytes) = (text, Bytes(text))
    output = ByteBuffer(capacity: text.count)
    unordered = ByteBuffer(capacity: text.count)
    members.reserveCapacity(64)
  }

  // MARK: - Objects

  private mutating func writeFields(_ layout: MessageLayout) throws(UnsupportedJSONError) {
    let (first, start) = (members.count, output.count)
    var isInOrder = true
    if depth == 1, let index = layout.resourceVersionIndex,
      let version = unwrittenResourceVersion.take()
    {
      output.write(string: version, field: layout.fields[index].number)
      members.append(EncodedMember(fieldIndex: index, name: 0..<0, output: start..<output.count))
    }
    var hasMore = try consumeOpening("{", "}")
    while hasMore {
      let name = try consumeMemberName()
      if let index = layout.index(ofFieldNamed: name, in: text) {
        let (field, fieldStart) = (layout.fields[index], output.count)
        if !consumeNull() { try reuseOrWriteField(field) }
        let member = EncodedMember(fieldIndex: index, name: name, output: fieldStart..<output.count)
        let isLast = try insertInFieldOrder(member, from: first)
        isInOrder = isInOrder && isLast
      } else {
        _ = try consumeValue()
      }
      hasMore = try consumeSeparator(or: "}")
    }
    if !isInOrder || layout.hasInlinedFields { rewriteMembers(from: first, at: start, layout) }
    members.removeLast(members.count - first)
  }

  /// Inserts a member among those from `first` on, and returns whether it is the last of them.
  /// Duplicates are rejected, so the number of the type's fields limits the work.
  private mutating func insertInFieldOrder(_ member: EncodedMember, from first: Int)
    throws(UnsupportedJSONError) -> Bool
  {
    var index = members.count
    members.append(member)
    while index > first, members[index - 1].fieldIndex >= member.fieldIndex {
      if members[index - 1].fieldIndex == member.fieldIndex { throw UnsupportedJSONError() }
      members.swapAt(index - 1, index)
      index -= 1
    }
    return index == members.count - 1
  }

  private mutating func reuseOrWriteField(_ field: MessageLayout.Field)
    throws(UnsupportedJSONError)
  {
    // The top-level members rarely repeat, and other scalars are cheaper to convert than to find.
    guard recent != nil, depth > 0, isAt("{") || isAt("[") || field.isTime && isAt("\"") else {
      return try writeField(field)
    }
    if let length = recent?.writeValue(of: field, matching: bytes, at: position, into: &output) {
      return position += length
    }
    let (textStart, outputStart) = (position, output.count)
    try writeField(field)
    recent?.insert(bytes[textStart..<position], as: output.bytes.dropFirst(outputStart), of: field)
  }

  private mutating func writeField(_ field: MessageLayout.Field) throws(UnsupportedJSONError) {
    switch field.repetition {
    case .single: try writeElement(of: field, number: field.number)
    case .list:
      var hasMore = try consumeOpening("[", "]")
      while hasMore {
        try writeElement(of: field, number: field.number)
        hasMore = try consumeSeparator(or: "]")
      }
    case .map: try writeMap(field)
    case .wrappedStrings:
      try parseAndWriteValue { encoder, value, output throws(ProtobufObjectError) in
        try encoder.writeField(value, field.schema, field.number, at: "", into: &output)
      }
    }
  }

  private mutating func writeMap(_ field: MessageLayout.Field) throws(UnsupportedJSONError) {
    let (first, start, bytes) = (members.count, output.count, bytes)
    var isInOrder = true
    var hasMore = try consumeOpening("{", "}")
    while hasMore {
      let (name, entryStart) = (try consumeMemberName(), output.count)
      let entry = output.beginMessage(field: field.number)
      output.write(bytes: bytes[name], field: 1)
      if !consumeNull() { try writeElement(of: field, number: 2) }
      output.endPrefixed(at: entry)
      if members.count > first, bytes[name] < bytes[members[members.count - 1].name] {
        isInOrder = false
      }
      members.append(EncodedMember(fieldIndex: 0, name: name, output: entryStart..<output.count))
      hasMore = try consumeSeparator(or: "}")
    }
    if !isInOrder {
      // Sorting a slice in place would copy the stack.
      let sorted = members[first...].sorted { bytes[$0.name] < bytes[$1.name] }
      members.replaceSubrange(first..., with: sorted)
      rewriteMembers(from: first, at: start, nil)
    }
    members.removeLast(members.count - first)
  }

  /// Writes the output from the offset `start` again, in the order of `members`, and wraps inlined
  /// fields in their messages. A map has no layout.
  private mutating func rewriteMembers(from first: Int, at start: Int, _ layout: MessageLayout?) {
    unordered.removeAll()
    unordered.write(start..<output.count, of: output)
    output.truncate(to: start)
    var open: [(number: UInt32, start: Int)] = []
    for index in first..<members.count where !members[index].output.isEmpty {
      let member = members[index]
      if let layout, layout.hasInlinedFields {
        let parents = layout.fields[member.fieldIndex].parents
        while !parents.starts(with: open, by: { $0 == $1.number }) {
          output.endPrefixed(at: open.removeLast().start)
        }
        for number in parents[open.count...] {
          open.append((number, output.beginMessage(field: number)))
        }
      }
      output.write(
        member.output.lowerBound - start..<member.output.upperBound - start, of: unordered)
    }
    while let message = open.popLast() { output.endPrefixed(at: message.start) }
  }

  // MARK: - Values

  private mutating func writeElement(of field: MessageLayout.Field, number: UInt32)
    throws(UnsupportedJSONError)
  {
    switch field.element {
    case .string:
      if let string = consumeUnescapedString() { return output.write(bytes: string, field: number) }
    case .integer:
      if let integer = consumeSmallInteger() { return output.write(varint: integer, field: number) }
    case .boolean:
      if isAt("t") || isAt("f") {
        output.write(varint: isAt("t") ? 1 : 0, field: number)
        return position += isAt("t") ? 4 : 5
      }
    case .quantity:
      if let string = consumeUnescapedString() { return writeWrapped(string, field: number) }
    case .time:
      if let time = consumeTime() { return writeTime(time, field: number) }
    case .embeddedJSON:
      if let json = consumeValueInGoForm() { return writeWrapped(json, field: number) }
    case .message(let type):
      guard depth < Self.depthMax else { throw UnsupportedJSONError() }
      let message = output.beginMessage(field: number)
      depth += 1
      try writeFields(type.messageLayout)
      depth -= 1
      return output.endPrefixed(at: message)
    case .other: break
    }
    try parseAndWriteValue { encoder, value, output throws(ProtobufObjectError) in
      try encoder.writeValue(value, field.elementType, number, at: "", into: &output)
    }
  }

  /// Writes a message whose only field has the number 1.
  private mutating func writeWrapped(_ content: Bytes, field: UInt32) {
    output.write(varint: UInt64(field << 3 | 2))
    output.write(varint: UInt64(1 + prefixedLength(content.count)))
    output.write(bytes: content, field: 1)
  }

  private mutating func writeTime(_ time: WallTime, field: UInt32) {
    let message = output.beginMessage(field: field)
    output.write(varint: UInt64(bitPattern: CustomJSONTypeCodec.unixSeconds(time)), field: 1)
    output.write(varint: 0, field: 2)
    output.endPrefixed(at: message)
  }

  private mutating func parseAndWriteValue(
    _ write: (MessageEncoder, JSONValue, inout ByteBuffer) throws(ProtobufObjectError) -> Void
  ) throws(UnsupportedJSONError) {
    guard let value = try? JSONValue(parsing: try consumeValue()),
      (try? write(MessageEncoder(depth: depth), value, &output)) != nil
    else { throw UnsupportedJSONError() }
  }

  // MARK: - Text

  private func isAt(_ character: Unicode.Scalar) -> Bool {
    position < text.count && text[position] == UInt8(ascii: character)
  }

  private mutating func consume(_ character: Unicode.Scalar) -> Bool {
    guard isAt(character) else { return false }
    position += 1
    return true
  }

  /// Consumes the start of an object or a list. Returns false if it is empty.
  private mutating func consumeOpening(_ opening: Unicode.Scalar, _ closing: Unicode.Scalar)
    throws(UnsupportedJSONError) -> Bool
  {
    guard consume(opening) else { throw UnsupportedJSONError() }
    return !consume(closing)
  }

  /// Returns true after a comma, and false after the closing bracket.
  private mutating func consumeSeparator(or closing: Unicode.Scalar) throws(UnsupportedJSONError)
    -> Bool
  {
    if consume(",") { return true }
    guard consume(closing) else { throw UnsupportedJSONError() }
    return false
  }

  /// Consumes a member name. Only unescaped ASCII is supported, so that names sort by raw bytes.
  private mutating func consumeMemberName() throws(UnsupportedJSONError) -> Range<Int> {
    guard consume("\"") else { throw UnsupportedJSONError() }
    let name = position..<text.endOfUnescapedASCII(from: position)
    position = name.upperBound
    guard consume("\""), consume(":") else { throw UnsupportedJSONError() }
    return name
  }

  private mutating func consumeNull() -> Bool {
    guard isAt("n") else { return false }
    position += 4
    return true
  }

  private mutating func consumeUnescapedString() -> Bytes? {
    guard isAt("\"") else { return nil }
    let (start, end) = (position + 1, text.unescapedTextEnd(from: position + 1))
    guard end < text.count, text[end] == UInt8(ascii: "\"") else { return nil }
    position = end + 1
    return bytes[start..<end]
  }

  private mutating func consumeTime() -> WallTime? {
    let start = position
    if let string = consumeUnescapedString(), let time = WallTime(rfc3339: string.text) {
      return time
    }
    position = start
    return nil
  }

  /// Consumes an integer of up to nine digits, which fits in every integer field.
  private mutating func consumeSmallInteger() -> UInt64? {
    var (end, value) = (position, UInt64(0))
    while end < text.count, end < position + 9, text[end].isDigit {
      value = value * 10 + UInt64(text[end] - UInt8(ascii: "0"))
      end += 1
    }
    guard end > position, text.jsonValueEnd(from: end) == end else { return nil }
    position = end
    return value
  }

  /// Consumes a value if its text is certain to equal its `goEscapedText`.
  private mutating func consumeValueInGoForm() -> Bytes? {
    guard position < text.count, let end = text.jsonValueEnd(from: position) else { return nil }
    let value = bytes[position..<end]
    var isAfterBackslash = false
    let needsRewriting = value.firstOffset { byte in
      defer { isAfterBackslash = byte == UInt8(ascii: "\\") }
      return byte <= 0x20 || byte >= 0x80 || byte == UInt8(ascii: "<") || byte == UInt8(ascii: ">")
        || byte == UInt8(ascii: "&") || isAfterBackslash && byte != UInt8(ascii: "\"")
    }
    guard needsRewriting == nil, !value.isEmpty else { return nil }
    position = end
    return value
  }

  private mutating func consumeValue() throws(UnsupportedJSONError) -> Bytes {
    guard let end = text.jsonValueEnd(from: position), end > position else {
      throw UnsupportedJSONError()
    }
    defer { position = end }
    return bytes[position..<end]
  }
}
