import Base

/// An object or a prefix in S3, written as `s3://BUCKET/KEY`. The key is not percent-encoded.
public struct S3Location: Hashable, Sendable, LosslessStringConvertible {
  public let bucket: String
  public private(set) var key: String

  public static let scheme = "s3://"

  /// Fails for an invalid bucket name, and for a key that servers would normalize.
  public init?(_ url: String) {
    guard let path = url.removingPrefix(Self.scheme) else { return nil }
    let parts = path.split(atFirst: "/")
    bucket = parts.map { String($0.before) } ?? path
    key = parts.map { String($0.after) } ?? ""
    let isBucket =
      (3...255).contains(bucket.utf8.count)
      && bucket.utf8.allSatisfy { $0.isLetterOrDigit || ".-_".utf8.contains($0) }
    let isNormalized =
      !("/" + key).contains(bytes: "//")
      && !key.split(byte: "/").contains { $0 == "." || $0 == ".." }
    guard isBucket, isNormalized, key.utf8.count <= 1024, key.utf8.allSatisfy({ $0 >= 0x20 }) else {
      return nil
    }
  }

  public var description: String { "\(Self.scheme)\(bucket)/\(key)" }

  public var isPrefix: Bool { key.isEmpty || key.hasSuffix(bytes: "/") }

  /// Returns the location of `name` below this one. An empty name returns the prefix itself.
  public func appending(_ name: String) -> S3Location {
    withKey(key + (isPrefix ? "" : "/") + name)
  }

  public func withKey(_ key: String) -> S3Location {
    var location = self
    location.key = key
    return location
  }
}
