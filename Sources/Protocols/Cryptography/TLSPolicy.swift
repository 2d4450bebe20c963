internal import Base
internal import COpenSSL

/// Restrictions on TLS connections, in addition to the verification of the certificate chain.
public struct TLSPolicy: Hashable, Sendable {
  /// The raw value is the version's wire encoding.
  public enum Version: Int, Hashable, Sendable {
    case tls12 = 0x0303
    case tls13 = 0x0304
  }

  public var versionMin = Version.tls12
  public var versionMax = Version.tls13
  /// IANA names. As in Go, a list without TLS 1.3 suites does not restrict TLS 1.3.
  public var cipherSuites: [String] = []
  /// Certificate revocation lists in PEM, or one in DER. The file is read at every handshake, and
  /// all peers are rejected while it is unreadable.
  public var revocationFile: String?
  /// The peer's certificate must have one of these subject alternative names. Empty allows all.
  public var allowedHosts: [String] = []

  public init() {}

  // Safety: the pointers are valid during each call, and OpenSSL copies the strings.
  func configure(context: OpaquePointer) throws(CryptoError) {
    let names = try cipherSuites.map(Self.openSSLCipherName(of:))
    let modern = names.filter { $0.hasPrefix(bytes: "TLS_") }.joined(separator: ":")
    let legacy = names.filter { !$0.hasPrefix(bytes: "TLS_") }.joined(separator: ":")
    let lowest = legacy.isEmpty && !modern.isEmpty ? Version.tls13 : versionMin
    guard lowest.rawValue <= versionMax.rawValue else {
      throw .invalidPolicy(
        reason: "no connection is possible with the configured TLS versions and cipher suites")
    }
    var results = unsafe [
      SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, lowest.rawValue, nil),
      SSL_CTX_ctrl(context, SSL_CTRL_SET_MAX_PROTO_VERSION, versionMax.rawValue, nil),
    ]
    if !legacy.isEmpty { results.append(Int(unsafe SSL_CTX_set_cipher_list(context, legacy))) }
    if !modern.isEmpty { results.append(Int(unsafe SSL_CTX_set_ciphersuites(context, modern))) }
    guard !results.contains(0) else { throw .invalidPolicy(reason: popOpenSSLError()) }
    if let revocationFile { _ = try RevocationList.loadAll(inFile: revocationFile) }
  }

  private static func openSSLCipherName(of suite: String) throws(CryptoError) -> String {
    // Go also accepts the ChaCha20 suites without the name of their hash.
    let standard = suite.hasSuffix(bytes: "_POLY1305") ? suite + "_SHA256" : suite
    let name = unsafe String(cString: OPENSSL_cipher_name(standard))
    guard name != "(NONE)", !["NULL", "anon"].contains(where: suite.contains(bytes:)) else {
      throw .invalidPolicy(reason: "unsupported cipher suite \"\(suite)\"")
    }
    return name
  }

  /// Checks the peer of a session whose handshake has completed.
  func checkPeer(of session: OpaquePointer) throws(TLSError) {
    guard revocationFile != nil || !allowedHosts.isEmpty else { return }
    var chain: [Certificate] = []
    let stack = unsafe SSL_get0_verified_chain(session)
    let count = unsafe OPENSSL_sk_num(stack)
    for depth in 0..<max(0, count) {
      guard let pointer = unsafe OpaquePointer(OPENSSL_sk_value(stack, depth)) else { continue }
      unsafe X509_up_ref(pointer)
      chain.append(unsafe Certificate(owning: pointer))
    }
    guard let leaf = chain.first else { throw .noPeerCertificate }
    guard allowedHosts.isEmpty || allowedHosts.contains(where: leaf.hasAlternativeName) else {
      throw .certificateRejected(
        code: Int(X509_V_ERR_HOSTNAME_MISMATCH),
        reason: "the certificate does not match any allowed host name")
    }
    guard let revocationFile else { return }
    let lists: [RevocationList]
    do { lists = try RevocationList.loadAll(inFile: revocationFile) } catch {
      throw .certificateRejected(code: Int(X509_V_ERR_UNABLE_TO_GET_CRL), reason: error.description)
    }
    if lists.contains(where: { chain.contains(where: $0.revokes) }) {
      throw .certificateRejected(code: Int(X509_V_ERR_CERT_REVOKED), reason: "certificate revoked")
    }
  }
}

extension Certificate {
  func hasAlternativeName(_ host: String) -> Bool {
    let flags = UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS)
    return unsafe X509_check_host(pointer, host, 0, flags, nil) == 1 || covers(address: host)
  }
}
