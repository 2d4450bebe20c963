import Base
import JSON
import Objects

/// A stored object's JSON text, with the positions of the fields that differ in responses. The text
/// can then be copied instead of re-encoded for every reader.
///
/// The stored value has no resourceVersion, and the requested API version may differ from the
/// stored one. Everything after the located members is copied unchanged.
struct StoredObjectJSON {
  // Created once, because a literal of this size allocates on each use.
  private static let kindStart = Bytes("\"kind\":\"")
  private static let versionStart = Bytes("\",\"apiVersion\":\"")
  private static let headEnd = Bytes("\",")
  private static let metadataStart = Bytes("\"metadata\":{")
  private static let revisionStart = Bytes("\"resourceVersion\":\"")

  private let text: Bytes
  /// The range between the braces of `metadata`.
  let metadata: Range<Int>
  /// The members before `tail`, other than apiVersion, kind and metadata.
  private var otherMembers: [Range<Int>] = []
  /// The offset of the comma or closing brace from which the rest is copied.
  private let tail: Int

  /// Fails if the text cannot be copied, because it has no metadata or has its own resourceVersion.
  /// `knownMetadata` is the `metadata` of an earlier result for this text, and saves scanning it.
  init?(_ value: Bytes, knownMetadata: Range<Int>? = nil) {
    var scanner = StoredJSONScanner(text: value.array)
    guard scanner.consumeByte(UInt8(ascii: "{")) else { return nil }
    var metadata: Range<Int>?
    var found = 0
    while found < 3, !scanner.isAt(UInt8(ascii: "}")) {
      let start = scanner.offset
      guard let name = scanner.consumeMemberName() else { return nil }
      switch name {
      case .metadata:
        guard let range = scanner.consumeObjectWithoutResourceVersion(known: knownMetadata) else {
          return nil
        }
        metadata = range
        found += 1
      case .apiVersion, .kind:
        guard scanner.skipValue() else { return nil }
        found += 1
      case .resourceVersion, .other:
        guard scanner.skipValue() else { return nil }
        otherMembers.append(start..<scanner.offset)
      }
      if found == 3 { break }
      guard scanner.consumeByte(UInt8(ascii: ",")) || scanner.isAt(UInt8(ascii: "}")) else {
        return nil
      }
    }
    scanner.skipSpace()
    guard let metadata,
      scanner.isAt(UInt8(ascii: ",")) || scanner.isAt(UInt8(ascii: "}"))
    else { return nil }
    self.metadata = metadata
    tail = scanner.offset
    text = Bytes(scanner.text)
  }

  /// Writes the complete object. `kind` is nil for a list item, and `revision` is 0 for an object
  /// that is not stored.
  func write(into buffer: inout ByteBuffer, kind: Kind?, revision: Int64) {
    buffer.reserve(text.count + 96)
    buffer.write(UInt8(ascii: "{"))
    if let kind {
      buffer.write(Self.kindStart)
      buffer.write(kind.name)
      buffer.write(Self.versionStart)
      if !kind.group.isEmpty {
        buffer.write(kind.group)
        buffer.write(UInt8(ascii: "/"))
      }
      buffer.write(kind.version)
      buffer.write(Self.headEnd)
    }
    writeMetadata(into: &buffer, revision: revision)
    for range in otherMembers {
      buffer.write(UInt8(ascii: ","))
      buffer.write(text[range])
    }
    buffer.write(text.dropFirst(tail))
  }

  /// Writes the object's metadata as meta/v1 PartialObjectMetadata.
  func writePartialMetadata(into buffer: inout ByteBuffer, apiVersion: String, revision: Int64) {
    buffer.write(UInt8(ascii: "{"))
    buffer.write("\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"\(apiVersion)\",")
    writeMetadata(into: &buffer, revision: revision)
    buffer.write(UInt8(ascii: "}"))
  }

  private func writeMetadata(into buffer: inout ByteBuffer, revision: Int64) {
    buffer.write(Self.metadataStart)
    buffer.write(text[metadata])
    if revision > 0 {
      if !metadata.isEmpty { buffer.write(UInt8(ascii: ",")) }
      buffer.write(Self.revisionStart)
      buffer.write(String(revision))
      buffer.write(UInt8(ascii: "\""))
    }
    buffer.write(UInt8(ascii: "}"))
  }
}

/// Scans JSON that a parser has already accepted. It finds the ends of values and validates nothing
/// else.
private struct StoredJSONScanner {
  enum MemberName {
    case apiVersion
    case kind
    case metadata
    case resourceVersion
    case other
  }

  let text: [UInt8]
  var offset = 0

  mutating func skipSpace() {
    while offset < text.count, text[offset] <= 0x20 { offset += 1 }
  }

  func isAt(_ byte: UInt8) -> Bool { offset < text.count && text[offset] == byte }

  /// Consumes the byte and the whitespace around it.
  mutating func consumeByte(_ byte: UInt8) -> Bool {
    skipSpace()
    guard isAt(byte) else { return false }
    offset += 1
    skipSpace()
    return true
  }

  /// Consumes a member name and its colon. A name with an escape counts as `other`.
  mutating func consumeMemberName() -> MemberName? {
    let start = offset + 1
    guard skipString() else { return nil }
    let name = start..<offset - 1
    guard consumeByte(UInt8(ascii: ":")) else { return nil }
    switch name.count {
    case 4: return matches(name, Self.kind) ? .kind : .other
    case 8: return matches(name, Self.metadata) ? .metadata : .other
    case 10: return matches(name, Self.apiVersion) ? .apiVersion : .other
    case 15: return matches(name, Self.resourceVersion) ? .resourceVersion : .other
    default: return .other
    }
  }

  private static let apiVersion = Array("apiVersion".utf8)
  private static let kind = Array("kind".utf8)
  private static let metadata = Array("metadata".utf8)
  private static let resourceVersion = Array("resourceVersion".utf8)

  private func matches(_ range: Range<Int>, _ name: [UInt8]) -> Bool {
    for offset in 0..<name.count where text[range.lowerBound + offset] != name[offset] {
      return false
    }
    return true
  }

  /// Consumes an object and returns the range between its braces, without surrounding whitespace.
  mutating func consumeObjectWithoutResourceVersion(known: Range<Int>?) -> Range<Int>? {
    guard consumeByte(UInt8(ascii: "{")) else { return nil }
    let start = offset
    if let known, known.lowerBound == start { offset = known.upperBound }
    var end = offset
    skipSpace()
    while !isAt(UInt8(ascii: "}")) {
      guard let name = consumeMemberName() else { return nil }
      if case .resourceVersion = name { return nil }
      guard skipValue() else { return nil }
      end = offset
      guard consumeByte(UInt8(ascii: ",")) || isAt(UInt8(ascii: "}")) else { return nil }
    }
    offset += 1
    return start..<end
  }

  private mutating func skipString() -> Bool {
    isAt(UInt8(ascii: "\"")) && skipValue()
  }

  mutating func skipValue() -> Bool {
    guard let end = text.jsonValueEnd(from: offset) else { return false }
    offset = end
    return true
  }
}
