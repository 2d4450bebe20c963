public import Base

/// The XML of an S3 response, or a part of it. It supports only what these responses use: elements
/// without attributes below the root, which never contain an element of the same name.
public struct S3XMLDocument: Sendable {
  private let bytes: ArraySlice<UInt8>

  private static let entities: [String: Unicode.Scalar] = [
    "amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'",
  ]

  public init(_ bytes: Bytes) {
    self.init(bytes.array[...])
  }

  private init(_ bytes: ArraySlice<UInt8>) {
    self.bytes = bytes
  }

  /// Returns the contents of each complete element with this name, at any depth.
  public func elements(_ name: String) -> [S3XMLDocument] {
    let (open, close) = (Array("<\(name)>".utf8), Array("</\(name)>".utf8))
    var found: [S3XMLDocument] = []
    var start: Int?
    for index in bytes.indices where bytes[index] == UInt8(ascii: "<") {
      if bytes[index...].starts(with: open) {
        start = index + open.count
      } else if bytes[index...].starts(with: close), let first = start.take() {
        found.append(S3XMLDocument(bytes[first..<index]))
      }
    }
    return found
  }

  public subscript(name: String) -> String? { elements(name).first?.text }

  /// The contents with character references resolved. An invalid reference stays as it is.
  private var text: String {
    var output = ByteBuffer()
    var rest = bytes
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "&"), let end = rest.prefix(10).firstIndex(of: UInt8(ascii: ";")),
        let scalar = Self.decodeCharacterReference(Bytes(Array(rest[..<end])).text)
      else {
        output.write(byte)
        continue
      }
      output.write(String(scalar))
      rest = rest[(end + 1)...]
    }
    return output.take().text
  }

  private static func decodeCharacterReference(_ reference: String) -> Unicode.Scalar? {
    let number =
      reference.removingPrefix("#x").flatMap { UInt32($0, radix: 16) }
      ?? reference.removingPrefix("#").flatMap { UInt32($0) }
    return entities[reference] ?? number.flatMap { Unicode.Scalar($0) }
  }

  public static func completeUploadBody(ofParts tags: [String]) -> Bytes {
    let parts = tags.enumerated().map { index, tag in
      let escaped = tag.replacing(bytes: "&", with: "&amp;").replacing(bytes: "<", with: "&lt;")
      return "<Part><PartNumber>\(index + 1)</PartNumber><ETag>\(escaped)</ETag></Part>"
    }
    return Bytes("<CompleteMultipartUpload>\(parts.joined())</CompleteMultipartUpload>")
  }
}
