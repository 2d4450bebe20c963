internal import COpenSSL

/// An error in loading or creating a key, a certificate or a TLS configuration.
public enum CryptoError: Error, Hashable, Sendable {
  /// A file with the given role is missing or invalid. The reason is from OpenSSL.
  case file(path: String, FileRole, reason: String)
  /// A private key is encrypted, and passphrases are not supported. The path is empty if the key is
  /// not from a file.
  case encryptedKey(path: String)
  case keyMismatch(certificate: String, key: String)
  /// The data is not PEM of the expected type.
  case notPEM(reason: String)
  /// The requested contents cannot be encoded in a certificate.
  case invalidProfile(reason: String)
  case invalidPolicy(reason: String)
  /// An OpenSSL failure that does not depend on the input, such as in memory allocation or
  /// initialization.
  case library(reason: String)

  public enum FileRole: String, Hashable, Sendable {
    case certificate, privateKey, publicKey, trustedCertificates
  }
}

/// The reason that a TLS session failed.
public enum TLSError: Error, Hashable, Sendable {
  /// The peer's certificate is not trusted. `code` is the X509_V_ERR number, and `reason` is
  /// OpenSSL's message.
  case certificateRejected(code: Int, reason: String)
  case noPeerCertificate
  /// The data is not TLS, the peer sent an alert, or there is no common protocol or cipher.
  case protocolFailure(reason: String)
  /// The transport closed without the peer's close_notify, so the received data may be truncated.
  case truncated
}

/// Returns the oldest reason in the thread's OpenSSL error queue, and clears the queue.
func popOpenSSLError() -> String {
  let code = ERR_get_error()
  defer { ERR_clear_error() }
  guard code != 0 else { return "unknown error" }
  var buffer = [CChar](repeating: 0, count: 256)
  // Safety: the call writes at most 256 bytes, including the NUL terminator.
  unsafe ERR_error_string_n(code, &buffer, 256)
  let end = buffer.firstIndex(of: 0) ?? buffer.count
  let text = String(decoding: buffer[..<end].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  // The text has the form `error:0A000086:SSL routines::certificate verify failed`.
  guard let colon = text.lastIndex(of: ":") else { return text }
  return String(text[text.index(after: colon)...])
}

extension CryptoError: CustomStringConvertible {
  /// Returns a `.library` error with the reason from OpenSSL's error queue, and clears the queue.
  static func popFromOpenSSLErrorQueue() -> CryptoError { .library(reason: popOpenSSLError()) }

  public static func encryptedKeyReason(_ path: String) -> String {
    "the key is encrypted, which is not supported; decrypt it with: openssl pkey -in "
      + "\(path.isEmpty ? "FILE" : path) -out NEW_FILE"
  }

  public var description: String {
    switch self {
    case .file(let path, .certificate, let reason): "certificate \(path): \(reason)"
    case .file(let path, .privateKey, let reason): "private key \(path): \(reason)"
    case .file(let path, .publicKey, let reason): "public key \(path): \(reason)"
    case .file(let path, .trustedCertificates, let reason): "trusted CA \(path): \(reason)"
    case .encryptedKey(let path):
      "private key\(path.isEmpty ? "" : " " + path): \(CryptoError.encryptedKeyReason(path))"
    case .keyMismatch(let certificate, let key):
      "private key \(key) does not match certificate \(certificate)"
    case .notPEM(let reason): "invalid PEM data: \(reason)"
    case .invalidProfile(let reason), .invalidPolicy(let reason): reason
    case .library(let reason): "OpenSSL: \(reason)"
    }
  }
}

extension TLSError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .certificateRejected(_, let reason): "the peer's certificate was rejected: \(reason)"
    case .noPeerCertificate: "the client did not present a certificate"
    case .protocolFailure(let reason): "TLS failed: \(reason)"
    case .truncated: "the connection was closed without a TLS shutdown"
    }
  }
}
