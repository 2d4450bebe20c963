public import Base
internal import COpenSSL
internal import Synchronization

/// A certificate chain and its private key, as PEM files.
public struct TLSCredentials: Hashable, Sendable {
  public var certificateFile: String
  public var privateKeyFile: String

  public init(certificateFile: String, privateKeyFile: String) {
    self.certificateFile = certificateFile
    self.privateKeyFile = privateKeyFile
  }

  /// The suffix of a new certificate's name during a renewal: `a.next.crt` replaces `a.crt`.
  public static let pendingSuffix = ".next"

  /// The credentials with the same key and the renewed certificate, which has not been renamed to
  /// its final name yet.
  fileprivate var pending: TLSCredentials? {
    certificateFile.removingSuffix(".crt").map {
      Self(certificateFile: $0 + Self.pendingSuffix + ".crt", privateKeyFile: privateKeyFile)
    }
  }
}

/// The configuration of one side of a TLS connection.
public struct TLSSettings: Hashable, Sendable {
  public enum Role: Hashable, Sendable {
    case client
    case server
  }

  public enum PeerVerification: Hashable, Sendable {
    /// The peer's chain must lead to `trustedFile`. A client also verifies the server name, and a
    /// server rejects clients without a certificate.
    case required
    /// Server only: a client certificate is optional, but must be valid if presented.
    case ifGiven
    /// A server requests no client certificate. A client trusts any server; use this only on
    /// explicit request (`--insecure-skip-tls-verify`).
    case none
  }

  public var role: Role
  /// Required for a server. A client needs them if the server authenticates clients.
  public var credentials: TLSCredentials?
  /// The PEM file of trusted CAs. Each is a trust anchor, even if it is not self-signed. Nil means
  /// the system roots.
  public var trustedFile: String?
  /// Trusted CAs in PEM. If not empty, they replace `trustedFile`.
  public var trustedPEM = Bytes()
  public var includesSystemRoots = false
  public var verification: PeerVerification
  /// The ALPN protocols in order of preference, such as `h2` and `http/1.1`. Empty disables ALPN.
  public var protocols: [String]
  /// Whether the validity period of the peer's certificate is ignored. Used on the port that serves
  /// certificate renewal.
  public var ignoresDates = false
  /// Whether a server skips the `CertificateDenyList`, because it checks clients itself.
  public var ignoresDenyList = false
  public var policy = TLSPolicy()

  public init(
    role: Role, credentials: TLSCredentials?, trustedFile: String?,
    verification: PeerVerification, protocols: [String]
  ) {
    self.role = role
    self.credentials = credentials
    self.trustedFile = trustedFile
    self.verification = verification
    self.protocols = protocols
  }

  public func restricted(by policy: TLSPolicy) -> TLSSettings {
    var settings = self
    settings.policy = policy
    return settings
  }

  /// Returns server settings that require client certificates if `trustedFile` is given.
  public static func server(
    _ credentials: TLSCredentials, trustedFile: String? = nil,
    protocols: [String] = ["h2", "http/1.1"]
  ) -> TLSSettings {
    TLSSettings(
      role: .server, credentials: credentials, trustedFile: trustedFile,
      verification: trustedFile == nil ? .none : .required, protocols: protocols)
  }

  /// Returns client settings that verify the server's chain and name.
  public static func client(
    _ credentials: TLSCredentials? = nil, trustedFile: String?, protocols: [String] = ["h2"]
  ) -> TLSSettings {
    TLSSettings(
      role: .client, credentials: credentials, trustedFile: trustedFile, verification: .required,
      protocols: protocols)
  }
}

/// Creates TLS sessions from one configuration. Changed files are reloaded for the next session.
/// While they are invalid, sessions use the last loaded version.
public final class TLSContext: Sendable {
  public let settings: TLSSettings
  private let loaded: Mutex<LoadedContext>
  /// The deny list as last read. The list is nil if the file is invalid.
  private let denied = Mutex<(stamp: FileVersion?, list: CertificateDenyList?, version: Int)>(
    (nil, CertificateDenyList(), 0))

  private struct LoadedContext: Sendable {
    var context: OpenSSLContextHandle
    /// The file metadata at the last load attempt.
    var fileVersions: [FileVersion?]
    var reloadFailure: CryptoError?
    var reloadCount = 0
  }

  private struct FileVersion: Hashable, Sendable {
    let device: UInt64
    let inode: UInt64
    let size: UInt64
    let modifiedNanoseconds: Int64
  }

  public init(_ settings: TLSSettings) throws(CryptoError) {
    precondition(
      settings.role == .client || settings.credentials != nil, "a TLS server requires a certificate"
    )
    precondition(
      settings.role == .server || settings.verification != .ifGiven,
      "a TLS server always presents a certificate")
    self.settings = settings
    loaded = Mutex(try Self.load(settings))
  }

  /// Reads the files, which a certificate renewal may be replacing. A renewal renames the key first
  /// and the pending certificate second, so a new key matches either the current or the pending
  /// certificate.
  private static func load(_ settings: TLSSettings) throws(CryptoError) -> LoadedContext {
    let before = fileVersions(of: settings)
    do {
      return LoadedContext(context: try OpenSSLContextHandle(settings), fileVersions: before)
    } catch {
      if case .keyMismatch = error, let pending = settings.credentials?.pending {
        var renewed = settings
        renewed.credentials = pending
        if let context = try? OpenSSLContextHandle(renewed) {
          return LoadedContext(context: context, fileVersions: before)
        }
      }
      let after = fileVersions(of: settings)
      guard after != before else { throw error }
      return LoadedContext(context: try OpenSSLContextHandle(settings), fileVersions: after)
    }
  }

  /// The error of the last reload, or nil if it succeeded.
  public var reloadFailure: CryptoError? { loaded.withLock { $0.reloadFailure } }

  public var reloadCount: Int { loaded.withLock { $0.reloadCount } }

  /// Creates a session that is ready for its handshake. A verifying client must pass the server's
  /// host name or address.
  public func makeSession(serverName: String? = nil) throws(CryptoError) -> TLSSession {
    precondition(
      settings.role == .server || settings.verification == .none || serverName != nil,
      "a TLS client requires a server name to verify the certificate")
    return try TLSSession(currentContext(), settings, serverName: serverName)
  }

  /// Returns a server's deny list and a number that changes with it, or nil if there is no such
  /// file. `list` is nil if the file is invalid; the server must then reject all certificates.
  public func denyList() -> (list: CertificateDenyList?, version: Int)? {
    guard settings.role == .server, !settings.ignoresDenyList,
      let path = settings.trustedFile.map(CertificateDenyList.path(forTrustedFile:)),
      let stamp = Self.fileVersion(of: path)
    else { return nil }
    return denied.withLock { denied in
      // An invalid list is read again, because the failure may have been temporary, such as a lack
      // of file descriptors.
      if denied.stamp != stamp || denied.list == nil {
        denied = (stamp, CertificateDenyList(file: path), denied.version + 1)
      }
      return (denied.list, denied.version)
    }
  }

  private func currentContext() -> OpenSSLContextHandle {
    let stamps = TLSContext.fileVersions(of: settings)
    return loaded.withLock { loaded in
      guard loaded.fileVersions != stamps else { return loaded.context }
      loaded.fileVersions = stamps
      do throws(CryptoError) {
        loaded.context = try OpenSSLContextHandle(settings)
        loaded.reloadFailure = nil
        loaded.reloadCount += 1
      } catch {
        loaded.reloadFailure = error
      }
      return loaded.context
    }
  }

  private static func fileVersions(of settings: TLSSettings) -> [FileVersion?] {
    [
      settings.credentials?.certificateFile, settings.credentials?.privateKeyFile,
      settings.trustedFile,
    ].map { $0.flatMap(fileVersion(of:)) }
  }

  private static func fileVersion(of path: String) -> FileVersion? {
    var stamp = copenssl_stamp()
    guard unsafe copenssl_file_stamp(path, &stamp) == 1 else { return nil }
    return FileVersion(
      device: stamp.device, inode: stamp.inode, size: stamp.size,
      modifiedNanoseconds: stamp.modified_nanoseconds)
  }
}

/// Owns an OpenSSL SSL_CTX and the memory that it references.
@safe final class OpenSSLContextHandle: @unchecked Sendable {
  // Safety: set up in init only and shared read-only afterwards, which OpenSSL allows; freed in
  // deinit, when no session refers to it any more.
  let pointer: OpaquePointer
  private let protocols: UnsafeMutableRawPointer?

  init(_ settings: TLSSettings) throws(CryptoError) {
    let method =
      switch settings.role {
      case .client: unsafe TLS_client_method()
      case .server: unsafe TLS_server_method()
      }
    guard let pointer = unsafe SSL_CTX_new(method) else { throw .popFromOpenSSLErrorQueue() }
    unsafe self.pointer = pointer
    unsafe protocols =
      settings.role == .server ? OpenSSLContextHandle.allocateProtocolList(settings.protocols) : nil
    unsafe copenssl_require_tls12(pointer)
    try unsafe settings.policy.configure(context: pointer)
    unsafe copenssl_set_usual_options(pointer)
    unsafe copenssl_ask_nobody(pointer)
    if let protocols = unsafe protocols { unsafe copenssl_offer_protocols(pointer, protocols) }
    if let credentials = settings.credentials { try load(credentials) }
    try configurePeerVerification(settings)
  }

  deinit {
    unsafe SSL_CTX_free(pointer)
    if let protocols = unsafe protocols { unsafe copenssl_free(protocols) }
  }

  private func load(_ credentials: TLSCredentials) throws(CryptoError) {
    let certificate = credentials.certificateFile
    let key = credentials.privateKeyFile
    guard unsafe SSL_CTX_use_certificate_chain_file(pointer, certificate) == 1 else {
      throw .file(path: certificate, .certificate, reason: popOpenSSLError())
    }
    var isEncrypted: Int32 = 0
    let keyLoaded = unsafe copenssl_use_key_file(pointer, key, &isEncrypted)
    guard isEncrypted == 0 else {
      ERR_clear_error()
      throw .encryptedKey(path: key)
    }
    guard keyLoaded == 1, unsafe SSL_CTX_check_private_key(pointer) == 1 else {
      let reason = popOpenSSLError()
      if reason.contains("mismatch") { throw .keyMismatch(certificate: certificate, key: key) }
      throw .file(path: key, .privateKey, reason: reason)
    }
  }

  private func configurePeerVerification(_ settings: TLSSettings) throws(CryptoError) {
    let mode: Int32 =
      switch settings.verification {
      case .required: SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT
      case .ifGiven: SSL_VERIFY_PEER
      case .none: SSL_VERIFY_NONE
      }
    unsafe SSL_CTX_set_verify(pointer, mode, nil)
    guard mode != SSL_VERIFY_NONE else { return }
    let usage = settings.role == .server ? XKU_SSL_CLIENT : XKU_SSL_SERVER
    unsafe copenssl_trust_as_go(pointer, UInt32(usage))
    if settings.ignoresDates {
      unsafe X509_VERIFY_PARAM_set_flags(
        SSL_CTX_get0_param(pointer), UInt(X509_V_FLAG_NO_CHECK_TIME))
    }
    guard settings.trustedPEM.isEmpty else { return try trust(pem: settings.trustedPEM) }
    if settings.trustedFile == nil || settings.includesSystemRoots { try trustSystemRoots() }
    guard let file = settings.trustedFile else { return }
    guard unsafe SSL_CTX_load_verify_locations(pointer, file, nil) == 1 else {
      throw .file(path: file, .trustedCertificates, reason: popOpenSSLError())
    }
    guard settings.role == .server, let names = unsafe SSL_load_client_CA_file(file) else { return }
    // Tells clients which CAs are accepted, so that they can choose a certificate.
    unsafe SSL_CTX_set_client_CA_list(pointer, names)
  }

  /// Loads the CA certificates of the host. OpenSSL's default paths are those of the distribution
  /// that built it, so a static binary must also search those of other distributions.
  /// `SSL_CERT_FILE` and `SSL_CERT_DIR` override the search, as in Go.
  private func trustSystemRoots() throws(CryptoError) {
    let bundles = [
      "/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch, Gentoo
      "/etc/pki/tls/certs/ca-bundle.crt",  // Fedora, RHEL, Amazon Linux
      "/etc/ssl/ca-bundle.pem",  // SUSE
      "/etc/pki/tls/cacert.pem",  // OpenELEC
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, RHEL
      "/etc/ssl/cert.pem",  // Alpine
    ]
    let hasFile = unsafe getenv("SSL_CERT_FILE") != nil
    let hasDirectory = unsafe getenv("SSL_CERT_DIR") != nil
    let hasBundle =
      !hasFile && bundles.contains { unsafe SSL_CTX_load_verify_file(pointer, $0) == 1 }
    for directory in hasDirectory ? [] : ["/etc/ssl/certs", "/etc/pki/tls/certs"] {
      _ = unsafe SSL_CTX_load_verify_dir(pointer, directory)
    }
    ERR_clear_error()
    let status =
      if hasBundle {
        unsafe SSL_CTX_set_default_verify_dir(pointer)
      } else {
        unsafe SSL_CTX_set_default_verify_paths(pointer)
      }
    guard status == 1 else { throw .popFromOpenSSLErrorQueue() }
  }

  private func trust(pem: Bytes) throws(CryptoError) {
    for caCertificate in try Certificate.parseAll(inPEM: pem) {
      guard unsafe X509_STORE_add_cert(SSL_CTX_get_cert_store(pointer), caCertificate.pointer) == 1
      else { throw .popFromOpenSSLErrorQueue() }
    }
  }

  /// Allocates the length-prefixed ALPN list that the context references; see COpenSSL.h.
  private static func allocateProtocolList(_ protocols: [String]) -> UnsafeMutableRawPointer? {
    let list = TLSSession.protocolList(protocols)
    guard !list.isEmpty else { return nil }
    let memory = unsafe copenssl_allocate(list.count + 2)
    guard let memory = unsafe memory else { preconditionFailure("out of memory") }
    let bytes = [UInt8(list.count >> 8), UInt8(list.count & 0xFF)] + list
    // Safety: the copy writes exactly as many bytes as were allocated.
    unsafe UnsafeMutableRawBufferPointer(start: memory, count: bytes.count).copyBytes(from: bytes)
    return unsafe memory
  }
}
