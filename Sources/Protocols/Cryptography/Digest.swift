public import Base
internal import COpenSSL

public enum DigestAlgorithm: Sendable {
  /// A 16-byte hash for the `Content-MD5` header of S3. It must not be used for security.
  case md5
  /// A 20-byte hash for WebSocket handshakes and etcd's member identifiers. It must not be used for
  /// security.
  case sha1
  /// 32 bytes.
  case sha256
  /// 64 bytes.
  case sha512
}

/// An incremental hash.
@safe public final class Digest {
  // Safety: freed once, in deinit.
  private let context: OpaquePointer

  public init(_ algorithm: DigestAlgorithm) {
    guard let context = unsafe EVP_MD_CTX_new() else {
      preconditionFailure("no memory for a digest")
    }
    unsafe self.context = context
    let kind =
      switch algorithm {
      case .md5: unsafe EVP_md5()
      case .sha1: unsafe EVP_sha1()
      case .sha256: unsafe EVP_sha256()
      case .sha512: unsafe EVP_sha512()
      }
    let started = unsafe EVP_DigestInit_ex(context, kind, nil)
    precondition(started == 1, "OpenSSL lacks a standard digest")
  }

  deinit {
    unsafe EVP_MD_CTX_free(context)
  }

  public func update(_ bytes: Bytes) {
    // Safety: OpenSSL reads the borrowed bytes during the call.
    let updated = unsafe bytes.withUnsafeBytes {
      unsafe EVP_DigestUpdate(context, $0.baseAddress, $0.count)
    }
    precondition(updated == 1, "a digest in progress takes bytes")
  }

  /// Returns the hash. This object cannot be used afterwards.
  public func finish() -> Bytes {
    var output = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
    var count: UInt32 = 0
    // Safety: the buffer holds EVP_MAX_MD_SIZE bytes.
    let finished = unsafe EVP_DigestFinal_ex(context, &output, &count)
    precondition(finished == 1, "a digest is finished once")
    return Bytes(Array(output[..<Int(count)]))
  }

  public static func hash(_ bytes: Bytes, _ algorithm: DigestAlgorithm) -> Bytes {
    let digest = Digest(algorithm)
    digest.update(bytes)
    return digest.finish()
  }
}

/// Cryptographically secure random bytes.
public enum SecureRandom {
  public static func bytes(_ count: Int) -> Bytes {
    var output = [UInt8](repeating: 0, count: count)
    // Safety: the call fills `count` bytes.
    let filled = unsafe RAND_bytes(&output, Int32(count))
    precondition(filled == 1, "the system has no randomness")
    return Bytes(output)
  }
}
