public import Base
internal import COpenSSL

/// A public key, for verifying signatures.
@safe public final class PublicKey: @unchecked Sendable {
  // Safety: OpenSSL counts references atomically and nothing changes the key; freed in deinit.
  let pointer: OpaquePointer

  private init(owning pointer: OpaquePointer) {
    unsafe self.pointer = pointer
  }

  deinit {
    unsafe EVP_PKEY_free(pointer)
  }

  /// Reads a `PUBLIC KEY` (RFC 7468 section 13), a certificate or a private key, as etcd and
  /// Kubernetes do. `path` names the file in errors.
  public convenience init(pem: Bytes, path: String = "") throws(CryptoError) {
    let memory = try MemoryBIO(pem)
    if let pointer = unsafe copenssl_read_public_key(memory.pointer) {
      unsafe self.init(owning: pointer)
      return
    }
    let reason = popOpenSSLError()
    if let certificate = try? Certificate(pem: pem),
      let pointer = unsafe X509_get_pubkey(certificate.pointer)
    {
      unsafe self.init(owning: pointer)
      return
    }
    let key: PrivateKey
    do throws(CryptoError) {
      key = try PrivateKey(pem: pem, path: path)
    } catch .encryptedKey(let path) {
      throw .encryptedKey(path: path)
    } catch {
      throw path.isEmpty ? .notPEM(reason: reason) : .file(path: path, .publicKey, reason: reason)
    }
    try self.init(of: key)
  }

  public convenience init(of key: PrivateKey) throws(CryptoError) {
    try self.init(der: try unsafe Self.subjectPublicKeyInfo(of: key.pointer))
  }

  /// Reads a SubjectPublicKeyInfo (RFC 5280 section 4.1.2.7).
  convenience init(der: Bytes) throws(CryptoError) {
    let bytes = der.array
    // Safety: OpenSSL reads the borrowed bytes during the call.
    let pointer = unsafe bytes.withUnsafeBufferPointer { buffer -> OpaquePointer? in
      var start = buffer.baseAddress
      return unsafe d2i_PUBKEY(nil, &start, buffer.count)
    }
    guard let pointer = unsafe pointer else { throw .popFromOpenSSLErrorQueue() }
    unsafe self.init(owning: pointer)
  }

  /// SubjectPublicKeyInfo in DER (RFC 5280 section 4.1.2.7).
  public func der() throws(CryptoError) -> Bytes {
    try unsafe Self.subjectPublicKeyInfo(of: pointer)
  }

  public func pem() throws(CryptoError) -> Bytes {
    let memory = try MemoryBIO()
    guard unsafe PEM_write_bio_PUBKEY(memory.pointer, pointer) == 1 else {
      throw .popFromOpenSSLErrorQueue()
    }
    return memory.contents
  }

  var isP256: Bool { unsafe copenssl_is_p256(pointer) == 1 }

  private static func subjectPublicKeyInfo(of pointer: OpaquePointer) throws(CryptoError) -> Bytes {
    var start: UnsafeMutablePointer<UInt8>?
    let count = unsafe i2d_PUBKEY(pointer, &start)
    guard count > 0, let start = unsafe start else { throw .popFromOpenSSLErrorQueue() }
    defer { unsafe copenssl_free(start) }
    // Safety: OpenSSL returns the number of bytes that it allocated; they are copied immediately.
    return unsafe Bytes(Array(UnsafeBufferPointer(start: start, count: Int(count))))
  }
}
