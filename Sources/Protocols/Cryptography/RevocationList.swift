internal import COpenSSL

/// A certificate revocation list (RFC 5280 section 5). It is local configuration that can only deny
/// access, so its signature and dates are not checked, as in etcd.
@safe final class RevocationList {
  // Safety: freed once, in deinit.
  private let pointer: OpaquePointer

  private init(owning pointer: OpaquePointer) {
    unsafe self.pointer = pointer
  }

  deinit {
    unsafe X509_CRL_free(pointer)
  }

  /// Reads all lists of a PEM file, or the list of a DER file.
  static func loadAll(inFile path: String) throws(CryptoError) -> [RevocationList] {
    ERR_clear_error()
    defer { ERR_clear_error() }
    guard let file = unsafe BIO_new_file(path, "rb") else {
      throw .invalidPolicy(reason: "revocation list \(path): \(popOpenSSLError())")
    }
    defer { unsafe BIO_free(file) }
    var lists: [RevocationList] = []
    while let list = unsafe PEM_read_bio_X509_CRL(file, nil, copenssl_refuse_password, nil) {
      lists.append(unsafe RevocationList(owning: list))
    }
    // `PEM_R_NO_START_LINE` marks the end of the file. Any other error means a corrupt block, which
    // cannot be skipped because it may revoke a certificate.
    if ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE, !lists.isEmpty { return lists }
    unsafe BIO_ctrl(file, BIO_CTRL_RESET, 0, nil)
    guard let list = unsafe d2i_X509_CRL_bio(file, nil) else {
      throw .invalidPolicy(reason: "revocation list \(path): not a valid CRL in PEM or DER")
    }
    return [unsafe RevocationList(owning: list)]
  }

  func revokes(_ certificate: Certificate) -> Bool {
    unsafe X509_CRL_get0_by_cert(pointer, nil, certificate.pointer) == 1
  }
}
