public import Base
internal import COpenSSL

/// The identity in a certificate, as Kubernetes and etcd read it: the user is the CN, and the
/// groups are the O values.
public struct CertificateIdentity: Hashable, Sendable {
  public let commonName: String
  /// The O values, in the certificate's order.
  public var organizations: [String]
  /// The SHA-256 of a TLS peer's certificate, in hexadecimal digits; otherwise empty.
  public internal(set) var fingerprint = ""
  /// The expiry time of a TLS peer's certificate; otherwise nil.
  public internal(set) var notAfter: WallTime?

  public init(commonName: String, organizations: [String]) {
    self.commonName = commonName
    self.organizations = organizations
  }
}

/// A private key. Its PEM is a secret.
@safe public final class PrivateKey: @unchecked Sendable {
  // Safety: OpenSSL counts references atomically and nothing changes the key; freed in deinit.
  let pointer: OpaquePointer

  private init(owning pointer: OpaquePointer) {
    unsafe self.pointer = pointer
  }

  deinit {
    unsafe EVP_PKEY_free(pointer)
  }

  /// Generates a P-256 key. Its handshakes are cheaper than with RSA, and all clients support it.
  public static func generate() throws(CryptoError) -> PrivateKey {
    guard let pointer = unsafe copenssl_make_p256_key() else { throw .popFromOpenSSLErrorQueue() }
    return unsafe PrivateKey(owning: pointer)
  }

  /// Parses an unencrypted key. `path` is the source file, for error messages.
  public convenience init(pem: Bytes, path: String = "") throws(CryptoError) {
    let memory = try MemoryBIO(pem)
    var isEncrypted: Int32 = 0
    guard let pointer = unsafe copenssl_read_key(memory.pointer, &isEncrypted) else {
      let reason = popOpenSSLError()
      if isEncrypted != 0 { throw .encryptedKey(path: path) }
      throw path.isEmpty ? .notPEM(reason: reason) : .file(path: path, .privateKey, reason: reason)
    }
    unsafe self.init(owning: pointer)
  }

  /// Returns the key as unencrypted PKCS #8.
  public func pem() throws(CryptoError) -> Bytes {
    let memory = try MemoryBIO()
    guard unsafe PEM_write_bio_PKCS8PrivateKey(memory.pointer, pointer, nil, nil, 0, nil, nil) == 1
    else { throw .popFromOpenSSLErrorQueue() }
    return memory.contents
  }
}

/// An X.509 certificate.
@safe public final class Certificate: @unchecked Sendable {
  // Safety: OpenSSL counts references atomically and nothing changes the certificate once it is
  // signed; freed in deinit.
  let pointer: OpaquePointer

  init(owning pointer: OpaquePointer) {
    unsafe self.pointer = pointer
  }

  deinit {
    unsafe X509_free(pointer)
  }

  /// Reads the first certificate.
  public convenience init(pem: Bytes) throws(CryptoError) {
    let memory = try MemoryBIO(pem)
    guard let pointer = unsafe copenssl_read_certificate(memory.pointer) else {
      throw .notPEM(reason: popOpenSSLError())
    }
    unsafe self.init(owning: pointer)
  }

  /// Reads all certificates of a bundle, which has at least one.
  public static func parseAll(inPEM pem: Bytes) throws(CryptoError) -> [Certificate] {
    let memory = try MemoryBIO(pem)
    let count =
      pem.text.split(separator: "-----BEGIN CERTIFICATE-----", omittingEmptySubsequences: false)
      .count - 1
    return try (0..<max(count, 1)).map { _ throws(CryptoError) in
      guard let pointer = unsafe copenssl_read_certificate(memory.pointer) else {
        throw .notPEM(reason: popOpenSSLError())
      }
      return unsafe Certificate(owning: pointer)
    }
  }

  public func pem() throws(CryptoError) -> Bytes {
    let memory = try MemoryBIO()
    guard unsafe PEM_write_bio_X509(memory.pointer, pointer) == 1 else {
      throw .popFromOpenSSLErrorQueue()
    }
    return memory.contents
  }

  public var notBefore: WallTime {
    WallTime(milliseconds: unsafe copenssl_seconds(X509_get0_notBefore(pointer)) * 1000)
  }

  public var notAfter: WallTime {
    WallTime(milliseconds: unsafe copenssl_seconds(X509_get0_notAfter(pointer)) * 1000)
  }

  /// The subject's identity. Nil if it has no CN, or if a value contains a NUL byte, which could be
  /// used to spoof another name.
  public var identity: CertificateIdentity? {
    guard let commonName = subjectValues(NID_commonName)?.last,
      let organizations = subjectValues(NID_organizationName)
    else { return nil }
    return CertificateIdentity(commonName: commonName, organizations: organizations)
  }

  /// The SHA-256 of the certificate's DER, in lower-case hexadecimal digits.
  public var fingerprint: String {
    var digest = [UInt8](repeating: 0, count: 32)
    // Safety: SHA-256 writes 32 bytes.
    let result = unsafe X509_digest(pointer, EVP_sha256(), &digest, nil)
    return result == 1 ? Hex.encode(Bytes(digest)) : ""
  }

  private func subjectValues(_ kind: Int32) -> [String]? {
    guard let subject = unsafe X509_get_subject_name(pointer) else { return nil }
    var values: [String] = []
    var position: Int32 = -1
    while true {
      position = unsafe X509_NAME_get_index_by_NID(subject, kind, position)
      if position < 0 { return values }
      guard let entry = unsafe X509_NAME_get_entry(subject, position),
        let text = unsafe text(of: X509_NAME_ENTRY_get_data(entry))
      else { return nil }
      values.append(text)
    }
  }

  private func text(of string: UnsafePointer<ASN1_STRING>?) -> String? {
    var utf8: UnsafeMutablePointer<UInt8>?
    let count = unsafe ASN1_STRING_to_UTF8(&utf8, string)
    guard count >= 0, let start = unsafe utf8 else { return nil }
    defer { unsafe copenssl_free(start) }
    // Safety: OpenSSL returns the number of bytes that it allocated.
    let bytes = unsafe Array(UnsafeBufferPointer(start: start, count: Int(count)))
    guard !bytes.contains(0) else { return nil }
    return String(validating: bytes, as: UTF8.self)
  }
}

/// An OpenSSL in-memory BIO, which grows as needed.
@safe final class MemoryBIO {
  // Safety: freed once, in deinit.
  let pointer: OpaquePointer

  init() throws(CryptoError) {
    guard let pointer = unsafe BIO_new(BIO_s_mem()) else { throw .popFromOpenSSLErrorQueue() }
    unsafe self.pointer = pointer
  }

  convenience init(_ bytes: Bytes) throws(CryptoError) {
    try self.init()
    // Safety: OpenSSL copies the borrowed bytes during the call.
    let written = unsafe bytes.withUnsafeBytes {
      unsafe BIO_write(pointer, $0.baseAddress, Int32(clamping: $0.count))
    }
    guard written == bytes.count else { throw .popFromOpenSSLErrorQueue() }
  }

  deinit {
    unsafe BIO_free(pointer)
  }

  var contents: Bytes {
    var start: UnsafePointer<CChar>?
    let count = unsafe copenssl_memory(pointer, &start)
    guard count > 0, let start = unsafe start else { return Bytes() }
    // Safety: OpenSSL returns the number of bytes in the buffer; they are copied immediately.
    return unsafe Bytes(Array(UnsafeRawBufferPointer(start: start, count: count)))
  }
}
