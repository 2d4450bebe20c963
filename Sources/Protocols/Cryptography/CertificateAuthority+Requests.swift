public import Base
internal import COpenSSL

extension CertificateAuthority {
  /// All that a certificate for somebody else's key says.
  public struct IssueOptions: Sendable {
    /// Each type is an object identifier, such as `2.5.4.3`.
    public var subject: [(type: String, text: String)] = []
    /// GeneralNames in DER (RFC 5280 section 4.2.1.6); empty for none.
    public var alternativeNames = Bytes()
    public var keyUsages: [KeyUsage] = []
    public let usage: CertificateProfile.Usage
    /// It is cut short where the authority's own certificate ends earlier.
    public let validity: ClosedRange<WallTime>

    public init(usage: CertificateProfile.Usage, validity: ClosedRange<WallTime>) {
      self.usage = usage
      self.validity = validity
    }
  }

  public enum KeyUsage: String, Sendable { case digitalSignature, keyEncipherment }

  /// Tells whether the key belongs to the certificate, and the certificate may sign others.
  public var canSign: Bool {
    defer { ERR_clear_error() }
    // Safety: every call in this file borrows its pointers; what it makes is freed or given away.
    return unsafe X509_check_private_key(certificate.pointer, key.pointer) == 1
      && X509_check_ca(certificate.pointer) != 0
  }

  public func hasSigned(_ other: Certificate) -> Bool {
    defer { ERR_clear_error() }
    return unsafe X509_verify(other.pointer, key.pointer) == 1
  }

  /// Certifies the key of a PKCS #10 request in DER, which must be signed with that key. Nothing
  /// else is taken from the request.
  public func issue(_ options: IssueOptions, forKeyOf request: Bytes) throws(CryptoError)
    -> Certificate
  {
    guard let pointer = unsafe X509_new() else { throw .library(reason: popOpenSSLError()) }
    let leaf = unsafe Certificate(owning: pointer)
    try Self.setKey(of: leaf, from: request)
    let (start, end) = (
      options.validity.lowerBound, min(options.validity.upperBound, certificate.notAfter)
    )
    guard start < end else { throw .invalidProfile(reason: "the signer's certificate has expired") }
    guard unsafe X509_set_version(pointer, 2) == 1,
      unsafe copenssl_set_validity(pointer, start.milliseconds / 1000, end.milliseconds / 1000) == 1
    else { throw .library(reason: popOpenSSLError()) }
    for (type, text) in options.subject {
      // A named string type is exempt from the bound of 64 characters, which nodes' names exceed.
      let added = unsafe X509_NAME_add_entry_by_txt(
        X509_get_subject_name(pointer), type, V_ASN1_UTF8STRING, Array(text.utf8),
        Int32(clamping: text.utf8.count), -1, 0)
      guard added == 1 else { throw .invalidProfile(reason: "\(type): \(popOpenSSLError())") }
    }
    try Self.setSerialNumber(leaf)
    try Self.setIssuer(leaf, certificate)
    for (kind, text) in options.extensions { try Self.extend(leaf, certificate, kind, text) }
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
    guard unsafe X509_set_pubkey(leaf.pointer, key) == 1 else {
      throw .library(reason: popOpenSSLError())
    }
  }
}

extension CertificateAuthority.IssueOptions {
  /// The texts are those of x509v3_config(5).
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
