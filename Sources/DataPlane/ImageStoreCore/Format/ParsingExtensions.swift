import Base
import HTTP
import JSON

// Small steps that the readers of names, documents and settings share.

extension StringProtocol where SubSequence == Substring {
  /// The part before the first separator, and the part after it if there is a separator.
  func cut(at separator: Unicode.Scalar) -> (before: String, after: String?) {
    guard let (before, after) = split(atFirst: separator) else { return (String(self), nil) }
    return (String(before), String(after))
  }
}

extension Character {
  var isAlphanumeric: Bool { isASCII && (isLetter || isNumber) }
}

extension URL {
  /// Nil unless the text is a URL with the scheme `http` or `https`.
  init?(web text: String, relativeTo base: URL? = nil) {
    guard let url = try? base?.following(text) ?? URL(text) else { return nil }
    self = url
    guard scheme == "http" || scheme == "https" else { return nil }
  }
}

extension JSONValue {
  /// Parses a document that errors call `subject`.
  init(_ bytes: Bytes, as subject: String) throws(ImageError) {
    do {
      try self.init(parsing: bytes)
    } catch {
      throw .malformed(subject, reason: "invalid JSON: \(error)")
    }
  }

  /// Parses bytes that need not be JSON; those that are not give `null`.
  init(lenient bytes: Bytes) {
    self = (try? JSONValue(parsing: bytes)) ?? .null
  }

  init(strings: [some CustomStringConvertible]) {
    self = .array(strings.map { .string($0.description) })
  }

  /// The member's texts; none where it is absent or `null`.
  func strings(_ name: String) -> [String] { self[name]?.array?.compactMap(\.string) ?? [] }

  func digest(_ name: String) -> ContentDigest? { self[name]?.string.flatMap { ContentDigest($0) } }
}
