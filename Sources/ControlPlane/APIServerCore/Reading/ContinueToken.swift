import Base
import JSON
import Objects

/// The position at which a paginated list continues. It is opaque to clients.
struct ContinueToken: Equatable, Sendable {
  /// The revision of all pages. Nil if it was compacted, in which case the rest comes from the
  /// current state.
  let revision: Int64?
  /// The last returned object, relative to the list's prefix: `web` or `ns/web`.
  let last: String

  private static let version = "keelson/v1"
  private static let bytesMax = 4096

  init(revision: Int64?, last: String) {
    self.revision = revision
    self.last = last
  }

  init?(_ text: String) {
    guard let bytes = Self.decodeBase64URL(text), let json = try? JSONValue(untrusted: bytes),
      json["v"]?.string == Self.version, let revision = json["rv"]?.int64,
      let last = json["after"]?.string, revision == -1 || revision > 0, Self.isValidPosition(last)
    else { return nil }
    self.revision = revision > 0 ? revision : nil
    self.last = last
  }

  /// Returns Go's error message for Base64 text that does not contain JSON, or nil for any other
  /// text.
  static func syntaxError(in text: String) -> String? {
    decodeBase64URL(text).flatMap(GoJSONSyntaxChecker.errorMessage)
  }

  private static func decodeBase64URL(_ text: String) -> Bytes? {
    text.utf8.count <= bytesMax ? Base64.decode(paddedBase64(text)) : nil
  }

  /// Whether the text is one or two name segments that cannot escape the list's prefix.
  private static func isValidPosition(_ text: String) -> Bool {
    let parts = text.split(byte: "/", omittingEmptySubsequences: false)
    return parts.count <= 2
      && parts.allSatisfy { !$0.isEmpty && $0 != "." && $0 != ".." && !$0.utf8.contains(0) }
  }

  /// The token in unpadded URL-safe Base64 (RFC 4648 §5).
  var text: String {
    let json: JSONValue = [
      "v": .string(Self.version), "rv": .number(revision ?? -1), "after": .string(last),
    ]
    let encoded = Base64.encode(Bytes(json.text())).utf8.compactMap { byte -> UInt8? in
      switch byte {
      case UInt8(ascii: "+"): UInt8(ascii: "-")
      case UInt8(ascii: "/"): UInt8(ascii: "_")
      case UInt8(ascii: "="): nil
      default: byte
      }
    }
    return String(decoding: encoded, as: UTF8.self)
  }

  private static func paddedBase64(_ text: String) -> String {
    var bytes = text.utf8.map { byte in
      switch byte {
      case UInt8(ascii: "-"): UInt8(ascii: "+")
      case UInt8(ascii: "_"): UInt8(ascii: "/")
      default: byte
      }
    }
    while bytes.count % 4 != 0 { bytes.append(UInt8(ascii: "=")) }
    return String(decoding: bytes, as: UTF8.self)
  }
}
