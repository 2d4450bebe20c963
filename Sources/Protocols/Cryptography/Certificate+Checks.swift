internal import COpenSSL

extension Certificate {
  public func covers(address: String) -> Bool {
    // Safety: the call reads the string up to its NUL terminator and keeps no pointer.
    unsafe X509_check_ip_asc(pointer, address, 0) == 1
  }

  public func covers(hostName: String) -> Bool {
    // Safety: the call reads the string up to its NUL terminator and keeps no pointer.
    unsafe X509_check_host(pointer, hostName, 0, 0, nil) == 1
  }

  public func belongs(to key: PrivateKey) -> Bool {
    defer { ERR_clear_error() }
    return unsafe X509_check_private_key(pointer, key.pointer) == 1
  }

  /// Returns whether the certificate is signed by the CA's key, regardless of their validity
  /// periods.
  public func isSigned(by authority: Certificate) -> Bool {
    defer { ERR_clear_error() }
    return unsafe X509_verify(pointer, X509_get0_pubkey(authority.pointer)) == 1
  }
}
