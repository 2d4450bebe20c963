public import Base

/// The SHA-256 digest that identifies a manifest, a configuration or a layer.
public struct ContentDigest: Hashable, Sendable, CustomStringConvertible {
  /// Always 64 lowercase hexadecimal digits, so it is safe as a file name.
  public let hex: String

  private static let prefix = "sha256:"

  public init(sha256 hash: Bytes) {
    precondition(hash.count == 32, "a SHA-256 has 32 bytes")
    hex = Hex.encode(hash)
  }

  public init?(_ text: String) {
    guard let hash = Hex.decode(String(text.dropFirst(Self.prefix.count))), hash.count == 32
    else { return nil }
    self.init(sha256: hash)
    guard description == text else { return nil }
  }

  public var description: String { Self.prefix + hex }

  /// The first 12 digits, for display.
  public var short: String { String(hex.prefix(12)) }
}
