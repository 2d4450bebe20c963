public import Base
import JSON

/// A reference to a blob (OCI image specification, descriptor.md).
public struct BlobDescriptor: Hashable, Sendable {
  public let digest: ContentDigest
  public let sizeBytes: Int64

  /// The maximum size of a manifest or a configuration, which is read into memory.
  public static let documentBytesMax = 4 << 20
  /// The maximum blob size, which prevents overflow in sums of sizes.
  private static let bytesMax: Int64 = 1 << 42

  public init(digest: ContentDigest, sizeBytes: Int64) {
    self.digest = digest
    self.sizeBytes = sizeBytes
  }

  init(_ value: JSONValue?) throws(ImageError) {
    guard let digest = value?.digestField("digest"), let size = value?["size"]?.int64,
      (0...Self.bytesMax).contains(size)
    else { throw .malformed("the manifest", reason: "a blob has no valid size or sha256 digest") }
    self.init(digest: digest, sizeBytes: size)
  }

  func json(mediaType: String, annotations: JSONValue? = nil) -> JSONValue {
    var object = JSONObject()
    object["mediaType"] = .string(mediaType)
    object["digest"] = .string(digest.description)
    object["size"] = .number(JSONNumber(sizeBytes))
    object["annotations"] = annotations
    return .object(object)
  }
}

/// The compression format of a tar file. The raw value is the program that decompresses it.
public enum Compression: String, Sendable {
  case gzip, zstd

  public static let magicBytes = 4

  /// Detects the format from a file's first bytes, because media types are often wrong. Returns nil
  /// for an uncompressed tar.
  public init?(magic: Bytes) {
    if magic.hasPrefix(Bytes([0x1F, 0x8B])) {
      self = .gzip
    } else if magic == Bytes([0x28, 0xB5, 0x2F, 0xFD]) || magic == Bytes([0x50, 0x2A, 0x4D, 0x18]) {
      self = .zstd
    } else {
      return nil
    }
  }
}
