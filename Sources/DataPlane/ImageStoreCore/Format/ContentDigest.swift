public import Base

/// The SHA-256 that names a manifest, a configuration or a layer.
public struct ContentDigest: Hashable, Sendable, CustomStringConvertible {
  /// Always 64 digits in lower case, and thus safe as a file's name.
  public let hex: String

  private static let prefix = "sha256:"

  public init(sha256 hash: Bytes) {
    precondition(hash.count == 32, "a SHA-256 has 32 bytes")
    hex = Hex.encode(hash)
  }

  /// Reads `sha256:` and the digits; nil for anything else.
  public init?(_ text: String) {
    guard let hash = Hex.decode(String(text.dropFirst(Self.prefix.count))), hash.count == 32
    else { return nil }
    self.init(sha256: hash)
    guard description == text else { return nil }
  }

  public var description: String { Self.prefix + hex }

  /// The first digits, by which people tell digests apart.
  public var short: String { String(hex.prefix(12)) }
}
