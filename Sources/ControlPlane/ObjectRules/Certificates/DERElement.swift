import Base

/// One element of ASN.1 in its distinguished encoding (X.690 sections 8.1 and 10.1).
struct DERElement {
  let tag: UInt8
  let content: Bytes

  struct MalformedError: Error {}

  static let octets: UInt8 = 0x04
  static let identifier: UInt8 = 0x06
  static let sequence: UInt8 = 0x30
  static let set: UInt8 = 0x31

  /// Parses bytes that contain exactly one SEQUENCE, and returns its members.
  static func parseSequence(_ bytes: Bytes) throws(MalformedError) -> [DERElement] {
    let elements = try parseElements(bytes)
    guard elements.count == 1 else { throw MalformedError() }
    return try elements[0].childElements(of: sequence)
  }

  /// Reads the elements within this one, which must have the tag.
  func childElements(of expected: UInt8) throws(MalformedError) -> [DERElement] {
    guard tag == expected else { throw MalformedError() }
    return try Self.parseElements(content)
  }

  /// Reads a SEQUENCE that begins with an object identifier and ends with a value.
  func identifierAndValue() throws(MalformedError) -> (type: [UInt8], value: DERElement) {
    let members = try childElements(of: Self.sequence)
    guard members.count >= 2, members[0].tag == Self.identifier else { throw MalformedError() }
    return (members[0].content.array, members[members.count - 1])
  }

  private static func parseElements(_ bytes: Bytes) throws(MalformedError) -> [DERElement] {
    var elements: [DERElement] = []
    var rest = bytes
    while !rest.isEmpty {
      // Certificate requests have no multi-byte tags.
      guard rest.count >= 2, rest[0] & 0x1F != 0x1F else { throw MalformedError() }
      var (start, length) = (2, Int(rest[1]))
      if length >= 0x80 {
        // The low bits are the number of length bytes. At most two are allowed, which limits an
        // element to 64 KiB.
        start += length - 0x80
        guard (3...4).contains(start), start <= rest.count else { throw MalformedError() }
        length = rest[2..<start].array.reduce(0) { $0 << 8 | Int($1) }
      }
      guard start + length <= rest.count else { throw MalformedError() }
      elements.append(DERElement(tag: rest[0], content: rest[start..<start + length]))
      rest = rest.dropFirst(start + length)
    }
    return elements
  }
}
