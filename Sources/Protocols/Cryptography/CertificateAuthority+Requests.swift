public import Base
internal import COpenSSL

extension CertificateAuthority {
  /// The contents of a certificate that is issued for a requester's key.
  public struct IssueOptions: Sendable {
    /// Each type is an object identifier, such as `2.5.4.3`.
    public var subject: [(type: String, text: String)] = []
    /// GeneralNames in DER (RFC 5280 section 4.2.1.6); empty for none.
    public var alternativeNames = Bytes()
    public var keyUsages: [KeyUsage] = []
    public let usage: CertificateProfile.Usage
    /// The validity period. It is truncated if the CA's own certificate expires earlier.
    public let validity: ClosedRange<WallTime>

    public init(usage: CertificateProfile.Usage, validity: ClosedRange<WallTime>) {
      self.usage = usage
      self.validity = validity
    }
  }

  public enum KeyUsage: String, Sendable { case digitalSignature, keyEncipherment }

  /// Whether the key matches the certificate, and the certificate may sign others.
  public var canSign: Bool {
    defer { ERR_clear_error() }
    // Safety: every call in this file borrows its pointers; whatever it allocates is freed or
    // transferred to an owner.
    return unsafe X509_check_private_key(certificate.pointer, key.pointer) == 1
      && X509_check_ca(certificate.pointer) != 0
  }

  public func hasSigned(_ other: Certificate) -> Bool {
    defer { ERR_clear_error() }
    return unsafe X509_verify(other.pointer, key.pointer) == 1
  }

  /// Issues a certificate for the key of a PKCS #10 request in DER, which must be signed with that
  /// key. Nothing else from the request is used.
  public func issue(_ options: IssueOptions, forKeyOf request: Bytes) throws(CryptoError)
    -> Certificate
  {
    guard let pointer = unsafe X509_new() else { throw .popFromOpenSSLErrorQueue() }
    let leaf = unsafe Certificate(owning: pointer)
    try Self.setKey(of: leaf, from: request)
    let (start, end) = (
      options.validity.lowerBound, min(options.validity.upperBound, certificate.notAfter)
    )
    guard start < end else { throw .invalidProfile(reason: "the signer's certificate has expired") }
    guard unsafe X509_set_version(pointer, 2) == 1,
      unsafe copenssl_set_validity(pointer, start.milliseconds / 1000, end.milliseconds / 1000) == 1
    else { throw .popFromOpenSSLErrorQueue() }
    for (type, text) in options.subject {
      // An explicit string type is exempt from the 64-character limit, which node names can exceed.
      let added = unsafe X509_NAME_add_entry_by_txt(
        X509_get_subject_name(pointer), type, V_ASN1_UTF8STRING, Array(text.utf8),
        Int32(clamping: text.utf8.count), -1, 0)
      guard added == 1 else { throw .invalidProfile(reason: "\(type): \(popOpenSSLError())") }
    }
    try Self.setSerialNumber(leaf)
    try Self.setIssuer(leaf, certificate)
    for (kind, text) in options.extensions { try Self.addExtension(leaf, certificate, kind, text) }
    try Self.sign(leaf, with: key)
    return leaf
  }

  private static func setKey(of leaf: Certificate, from der: Bytes) throws(CryptoError) {
    let memory = try MemoryBIO(der)
    guard let request = unsafe d2i_X509_REQ_bio(memory.pointer, nil) else {
      throw .invalidProfile(reason: "cannot parse the certificate request: \(popOpenSSLError())")
    }
    defer { unsafe X509_REQ_free(request) }
    guard let key = unsafe X509_REQ_get0_pubkey(request), unsafe X509_REQ_verify(request, key) == 1
    else {
      throw .invalidProfile(
        reason: "the certificate request has an invalid signature: \(popOpenSSLError())")
    }
    guard unsafe X509_set_pubkey(leaf.pointer, key) == 1 else { throw .popFromOpenSSLErrorQueue() }
  }
}

extension CertificateAuthority.IssueOptions {
  /// The extensions, with values in the syntax of x509v3_config(5).
  fileprivate var extensions: [(kind: Int32, text: String)] {
    var extensions: [(Int32, String)] = []
    if !keyUsages.isEmpty {
      extensions.append(
        (NID_key_usage, "critical," + keyUsages.map(\.rawValue).joined(separator: ",")))
    }
    extensions += [
      (NID_ext_key_usage, usage.text), (NID_basic_constraints, "critical,CA:FALSE"),
      (NID_authority_key_identifier, "keyid,issuer"),
    ]
    if !alternativeNames.isEmpty {
      extensions.append((NID_subject_alt_name, "DER:" + Hex.encode(alternativeNames)))
    }
    return extensions
  }
}
