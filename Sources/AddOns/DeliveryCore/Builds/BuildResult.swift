import Base
import JSON
import KubeClientCore

/// The termination message of a successful build.
public struct BuildResult: Sendable {
  /// The image reference, including its digest.
  public let image: String
  public let port: UInt16?
  public let hasVolume: Bool

  public init(image: String, port: UInt16?, hasVolume: Bool) {
    (self.image, self.port, self.hasVolume) = (image, port, hasVolume)
  }

  /// Parses a termination message. Stored format: a Job may report only the image reference, not
  /// JSON.
  public init(_ message: String) {
    let json = (try? JSONValue(parsing: Bytes(message))) ?? .null
    self.init(
      image: json["image"]?.string ?? message,
      port: json["port"]?.int64.flatMap { UInt16(exactly: $0) }, hasVolume: json["volume"] == true)
  }

  public var message: String {
    (["image": .string(image), "port": .integer(port), "volume": .bool(hasVolume)] as JSONValue)
      .text()
  }
}
