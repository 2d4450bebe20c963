public import Base

/// The XML of an S3 response, or a part of it. It supports only what these responses use: elements
/// without attributes below the root, which never contain an element of the same name.
public struct S3XMLDocument: Sendable {
  private let bytes: Bytes

  private static let entities: [String: Unicode.Scalar] = [
    "amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'",
  ]

  public init(_ bytes: Bytes) { self.bytes = bytes }

  /// Returns the contents of each complete element with this name, at any depth.
  func elements(_ name: String) -> [S3XMLDocument] {
    let (open, close) = (Bytes("<\(name)>"), Bytes("</\(name)>"))
    var found: [S3XMLDocument] = []
    var start: Int?
    for index in 0..<bytes.count where bytes[index] == UInt8(ascii: "<") {
      if bytes.dropFirst(index).hasPrefix(open) {
        start = index + open.count
      } else if bytes.dropFirst(index).hasPrefix(close), let first = start.take() {
        found.append(S3XMLDocument(bytes[first..<index]))
      }
    }
    return found
  }

  public subscript(name: String) -> String? { elements(name).first?.text }

  /// The contents with character references resolved. An invalid reference stays as it is.
  private var text: String {
    let pieces = bytes.text.split(byte: "&", omittingEmptySubsequences: false)
    return pieces.dropFirst().reduce(into: String(pieces.first ?? "")) { text, piece in
      guard let (reference, rest) = piece.split(atFirst: ";"),
        let scalar = Self.character(String(reference))
      else { return text += "&" + piece }
      text += String(scalar) + rest
    }
  }

  private static func character(_ reference: String) -> Unicode.Scalar? {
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
