internal import COpenSSL

extension Certificate {
  /// Whether a client that dials this IP address would accept the certificate's names.
  public func covers(address: String) -> Bool {
    // Safety: the call reads the text up to its zero and keeps no pointer.
    unsafe X509_check_ip_asc(pointer, address, 0) == 1
  }

  /// Tells whether a client that asks for this name would accept the certificate's names.
  public func covers(hostName: String) -> Bool {
    // Safety: the call reads the text up to its zero and keeps no pointer.
    unsafe X509_check_host(pointer, hostName, 0, 0, nil) == 1
  }

  /// Tells whether the certificate is that of this key.
  public func belongs(to key: PrivateKey) -> Bool {
    defer { ERR_clear_error() }
    return unsafe X509_check_private_key(pointer, key.pointer) == 1
  }

  /// Tells whether that authority's key has signed the certificate, whatever their dates are.
  public func isSigned(by authority: Certificate) -> Bool {
    defer { ERR_clear_error() }
    return unsafe X509_verify(pointer, X509_get0_pubkey(authority.pointer)) == 1
  }
}
