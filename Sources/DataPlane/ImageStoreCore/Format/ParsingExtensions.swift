import Base
import HTTP
import JSON

// Extensions shared by the parsers of image names, documents and settings.

extension StringProtocol where SubSequence == Substring {
  func splitOnce(at separator: Unicode.Scalar) -> (before: String, after: String?) {
    guard let (before, after) = split(atFirst: separator) else { return (String(self), nil) }
    return (String(before), String(after))
  }
}

extension Character {
  var isAlphanumeric: Bool { isASCII && (isLetter || isNumber) }
}

extension URL {
  /// Returns nil unless the text is an `http` or `https` URL.
  init?(web text: String, relativeTo base: URL? = nil) {
    guard let url = try? base?.resolvingLocation(text) ?? URL(text) else { return nil }
    self = url
    guard scheme == "http" || scheme == "https" else { return nil }
  }
}

extension JSONValue {
  /// Parses a document. `subject` names it in error messages.
  init(_ bytes: Bytes, as subject: String) throws(ImageError) {
    do { try self.init(parsing: bytes) } catch {
      throw .malformed(subject, reason: "invalid JSON: \(error)")
    }
  }

  init(lenient bytes: Bytes) { self = (try? JSONValue(parsing: bytes)) ?? .null }

  init(strings: [some CustomStringConvertible]) {
    self = .array(strings.map { .string($0.description) })
  }

  /// Returns the strings of an array member, or an empty array if it is missing or `null`.
  func stringArrayField(_ name: String) -> [String] {
    self[name]?.array?.compactMap(\.string) ?? []
  }

  func digestField(_ name: String) -> ContentDigest? {
    self[name]?.string.flatMap { ContentDigest($0) }
  }
}
