public import Base
internal import COpenSSL

/// The contents of a certificate to issue.
public struct CertificateProfile: Hashable, Sendable {
  public enum Usage: Hashable, Sendable { case client, server, both }

  public var commonName: String
  public var organizations: [String]
  public var usage: Usage
  /// Subject alternative names: `DNS:` entries for host names.
  public var hostNames: [String]
  /// Subject alternative names: addresses as text, IPv4 or IPv6.
  public var addresses: [String]
  public var notBefore: WallTime
  public var notAfter: WallTime

  /// A certificate is valid from this long before it is issued, to tolerate clock skew between
  /// hosts.
  public static let backdating = Duration.seconds(3600)

  /// Describes a certificate that is issued at `now`, and expires after `validity`.
  public init(
    commonName: String, organizations: [String] = [], usage: Usage, hostNames: [String] = [],
    addresses: [String] = [], now: WallTime, validity: Duration
  ) {
    self.commonName = commonName
    self.organizations = organizations
    self.usage = usage
    self.hostNames = hostNames
    self.addresses = addresses
    notBefore = WallTime(milliseconds: now.milliseconds - Self.backdating.milliseconds)
    notAfter = WallTime(milliseconds: now.milliseconds + validity.milliseconds)
  }
}

/// A certificate with its private key.
public struct CertifiedKey: Sendable {
  public let certificate: Certificate
  public let key: PrivateKey

  public init(certificate: Certificate, key: PrivateKey) {
    self.certificate = certificate
    self.key = key
  }
}

/// Signs certificates.
public struct CertificateAuthority: Sendable {
  public let certificate: Certificate
  public let key: PrivateKey

  public init(certificate: Certificate, key: PrivateKey) {
    self.certificate = certificate
    self.key = key
  }

  /// Creates a CA with a self-signed certificate that may sign only leaf certificates.
  public static func create(
    commonName: String, now: WallTime, validity: Duration
  ) throws(CryptoError) -> CertificateAuthority {
    let profile = CertificateProfile(
      commonName: commonName, usage: .both, now: now, validity: validity)
    let key = try PrivateKey.generate()
    let certificate = try unsafe makeUnsignedCertificate(profile, key: key.pointer)
    try setIssuer(certificate, certificate)
    try addExtension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0")
    try addExtension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign")
    try addExtension(certificate, certificate, NID_subject_key_identifier, "hash")
    try sign(certificate, with: key)
    return CertificateAuthority(certificate: certificate, key: key)
  }

  public func issue(_ profile: CertificateProfile) throws(CryptoError) -> CertifiedKey {
    let key = try PrivateKey.generate()
    // Safety: the key outlives the call.
    return CertifiedKey(certificate: try unsafe issue(profile, key: key.pointer), key: key)
  }

  /// Issues a certificate for a public key whose private key is held elsewhere.
  public func issue(
    _ profile: CertificateProfile, for key: PublicKey
  ) throws(CryptoError) -> Certificate {
    // Safety: the key outlives the call.
    try unsafe issue(profile, key: key.pointer)
  }

  private func issue(
    _ profile: CertificateProfile, key: OpaquePointer
  ) throws(CryptoError) -> Certificate {
    let leaf = try unsafe CertificateAuthority.makeUnsignedCertificate(profile, key: key)
    try CertificateAuthority.setIssuer(leaf, certificate)
    let extend = { (kind: Int32, text: String) throws(CryptoError) in
      try CertificateAuthority.addExtension(leaf, certificate, kind, text)
    }
    try extend(NID_basic_constraints, "critical,CA:FALSE")
    try extend(NID_key_usage, "critical,digitalSignature")
    try extend(NID_ext_key_usage, profile.usage.text)
    try extend(NID_subject_key_identifier, "hash")
    try extend(NID_authority_key_identifier, "keyid:always")
    let names = try profile.subjectAltNameText()
    if !names.isEmpty { try extend(NID_subject_alt_name, names) }
    try CertificateAuthority.sign(leaf, with: self.key)
    return leaf
  }

  private static func makeUnsignedCertificate(
    _ profile: CertificateProfile, key: OpaquePointer
  ) throws(CryptoError) -> Certificate {
    // Safety: the certificate owns the pointer that OpenSSL returned, and every call below borrows
    // it.
    guard let pointer = unsafe X509_new() else { throw .popFromOpenSSLErrorQueue() }
    let certificate = unsafe Certificate(owning: pointer)
    // X.509 version 3 is written as 2 (RFC 5280 section 4.1.2.1).
    guard unsafe X509_set_version(pointer, 2) == 1,
      unsafe X509_set_pubkey(pointer, key) == 1,
      unsafe copenssl_set_validity(
        pointer, profile.notBefore.milliseconds / 1000, profile.notAfter.milliseconds / 1000) == 1
    else { throw .popFromOpenSSLErrorQueue() }
    try setSerialNumber(certificate)
    guard let subject = unsafe X509_get_subject_name(pointer) else {
      throw .popFromOpenSSLErrorQueue()
    }
    for organization in profile.organizations {
      try unsafe addNameEntry(subject, "O", organization)
    }
    try unsafe addNameEntry(subject, "CN", profile.commonName)
    return certificate
  }

  /// Sets a positive, random 127-bit serial number (RFC 5280 section 4.1.2.2).
  static func setSerialNumber(_ certificate: Certificate) throws(CryptoError) {
    guard let number = unsafe BN_new() else { throw .popFromOpenSSLErrorQueue() }
    defer { unsafe BN_free(number) }
    // The top bit is set, so that the number is never zero.
    guard unsafe BN_rand(number, 127, 0, 0) == 1,
      unsafe BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate.pointer)) != nil
    else { throw .popFromOpenSSLErrorQueue() }
  }

  private static func addNameEntry(
    _ subject: OpaquePointer, _ field: String, _ text: String
  ) throws(CryptoError) {
    let bytes = Array(text.utf8)
    guard !bytes.isEmpty, !bytes.contains(0) else {
      throw .invalidProfile(reason: "\(field) is empty or contains a NUL byte")
    }
    let added = unsafe X509_NAME_add_entry_by_txt(
      subject, field, MBSTRING_UTF8, bytes, Int32(clamping: bytes.count), -1, 0)
    // X.520 bounds CN and O to 64 characters.
    guard added == 1 else { throw .invalidProfile(reason: "\(field): \(popOpenSSLError())") }
  }

  static func setIssuer(_ leaf: Certificate, _ issuer: Certificate) throws(CryptoError) {
    guard unsafe X509_set_issuer_name(leaf.pointer, X509_get_subject_name(issuer.pointer)) == 1
    else { throw .popFromOpenSSLErrorQueue() }
  }

  static func addExtension(
    _ leaf: Certificate, _ issuer: Certificate, _ kind: Int32, _ text: String
  ) throws(CryptoError) {
    guard unsafe copenssl_add_extension(leaf.pointer, issuer.pointer, kind, text) == 1 else {
      throw .invalidProfile(reason: "\(text): \(popOpenSSLError())")
    }
  }

  static func sign(_ leaf: Certificate, with key: PrivateKey) throws(CryptoError) {
    guard unsafe copenssl_sign(leaf.pointer, key.pointer) > 0 else {
      throw .popFromOpenSSLErrorQueue()
    }
  }
}

extension CertificateProfile.Usage {
  var text: String {
    switch self {
    case .client: "clientAuth"
    case .server: "serverAuth"
    case .both: "serverAuth,clientAuth"
    }
  }
}

extension CertificateProfile {
  /// Returns the subjectAltName extension's text. Names are validated, because a comma would start
  /// another name.
  fileprivate func subjectAltNameText() throws(CryptoError) -> String {
    let names = hostNames.map { "DNS:" + $0 } + addresses.map { "IP:" + $0 }
    for name in names {
      guard name.utf8.allSatisfy({ $0.isLetterOrDigit || ":*-._".utf8.contains($0) }) else {
        throw .invalidProfile(reason: "\(name) is not a valid host name or IP address")
      }
    }
    return names.joined(separator: ",")
  }
}
