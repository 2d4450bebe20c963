public import Base
internal import COpenSSL

/// A TLS connection over in-memory buffers. The caller transports the ciphertext.
///
///     .handshaking --handshake()--> .open --close_notify--> .closed
///
/// Used by one thread at a time. The handshake may run on a different thread than other calls.
@safe public final class TLSSession: @unchecked Sendable {
  // Safety: sessions share only the context, which is read-only. The SSL owns the BIO and is freed
  // in deinit, before `buffers` is released.
  private let ssl: OpaquePointer
  private let buffers: CiphertextBuffers
  private let context: OpenSSLContextHandle
  private let verifiesPeer: Bool
  private let isServer: Bool
  private let policy: TLSPolicy

  public enum State: Hashable, Sendable {
    case handshaking, open
    /// The peer has sent close_notify.
    case closed
  }

  public private(set) var state = State.handshaking

  /// The maximum plaintext size of a record (RFC 8446 section 5.1).
  private static let recordBytes = 16 << 10
  /// An upper bound for the bytes that encryption adds to a record.
  private static let recordOverheadBytes = 128

  init(_ context: OpenSSLContextHandle, _ settings: TLSSettings, serverName: String?)
    throws(CryptoError)
  {
    guard let ssl = unsafe SSL_new(context.pointer) else { throw .popFromOpenSSLErrorQueue() }
    let buffers = CiphertextBuffers()
    let bio = unsafe buffers.makeBIO()
    unsafe SSL_set_bio(ssl, bio, bio)
    unsafe self.ssl = ssl
    self.buffers = buffers
    self.context = context
    verifiesPeer = settings.verification != .none
    policy = settings.policy
    isServer = settings.role == .server
    switch settings.role {
    case .server: unsafe SSL_set_accept_state(ssl)
    case .client:
      unsafe SSL_set_connect_state(ssl)
      try prepareClient(settings, serverName: serverName)
    }
  }

  deinit {
    unsafe SSL_free(ssl)
  }

  private func prepareClient(_ settings: TLSSettings, serverName: String?) throws(CryptoError) {
    let list = TLSSession.protocolList(settings.protocols)
    // Returns 0 on success, unlike related OpenSSL functions.
    if !list.isEmpty, unsafe SSL_set_alpn_protos(ssl, list, UInt32(list.count)) != 0 {
      throw .popFromOpenSSLErrorQueue()
    }
    guard let serverName else { return }
    guard !serverName.isEmpty, !serverName.utf8.contains(0) else {
      throw .invalidProfile(reason: "the server name is empty or contains a NUL byte")
    }
    // An address is compared with the certificate's addresses and never sent as a name (RFC 6066).
    if unsafe copenssl_expect_address(ssl, serverName) == 1 { return }
    clearErrorQueue()
    guard unsafe copenssl_expect_host(ssl, serverName) == 1,
      unsafe copenssl_set_server_name(ssl, serverName) == 1
    else { throw .invalidProfile(reason: "\(serverName): \(popOpenSSLError())") }
  }

  /// Encodes the names in the ALPN wire format, each prefixed by its length (RFC 7301 section 3.1).
  static func protocolList(_ protocols: [String]) -> [UInt8] {
    protocols.flatMap { name in
      precondition((1...255).contains(name.utf8.count), "a protocol's name has 1...255 bytes")
      return [UInt8(name.utf8.count)] + Array(name.utf8)
    }
  }

  // MARK: - Ciphertext

  /// Accepts ciphertext from the peer. Its storage is retained until all of it has been processed.
  public func receive(_ ciphertext: Bytes) {
    guard state != .closed, !ciphertext.isEmpty else { return }
    buffers.input =
      buffers.input.isEmpty ? ciphertext : Bytes(joining: [buffers.input, ciphertext])
  }

  public var hasOutput: Bool { !buffers.output.isEmpty }

  /// The memory that this session holds for ciphertext.
  package var bufferBytes: Int { buffers.input.count + buffers.output.capacity }

  /// Moves the pending ciphertext to the end of `buffer`.
  public func takeOutput(into buffer: inout ByteBuffer) {
    if hasOutput { buffer.write(buffers.output.take()) }
  }

  // MARK: - Handshake

  /// Advances the handshake with the received ciphertext and returns true once the session is open.
  /// Output may be pending afterwards, including an alert after an error. Takes about a millisecond
  /// of CPU time.
  public func advanceHandshake() throws(TLSError) -> Bool {
    guard state == .handshaking else { return true }
    clearErrorQueue()
    let outcome = unsafe SSL_do_handshake(ssl)
    if outcome == 1 {
      try unsafe policy.checkPeer(of: ssl)
      state = .open
      return true
    }
    let reason = unsafe SSL_get_error(ssl, outcome)
    if reason == SSL_ERROR_WANT_READ || reason == SSL_ERROR_WANT_WRITE { return false }
    throw handshakeError()
  }

  private func handshakeError() -> TLSError {
    let code = unsafe SSL_get_verify_result(ssl)
    let text = popOpenSSLError()
    if code != X509_V_OK, verifiesPeer {
      return .certificateRejected(
        code: code, reason: unsafe String(cString: X509_verify_cert_error_string(code)))
    }
    if isServer && text.contains("peer did not return a certificate") { return .noPeerCertificate }
    return .protocolFailure(reason: text)
  }

  public var negotiatedProtocol: String? {
    var name: UnsafePointer<UInt8>?
    var count: UInt32 = 0
    unsafe SSL_get0_alpn_selected(ssl, &name, &count)
    guard count > 0 else { return nil }
    // Safety: OpenSSL returns the number of valid bytes, and they are copied immediately.
    return unsafe String(
      decoding: UnsafeBufferPointer(start: name, count: Int(count)), as: UTF8.self)
  }

  /// The identity from the peer's certificate, or nil if no certificate was verified.
  public var peer: CertificateIdentity? {
    guard verifiesPeer, state != .handshaking, unsafe SSL_get_verify_result(ssl) == X509_V_OK,
      let pointer = unsafe SSL_get1_peer_certificate(ssl)
    else { return nil }
    let certificate = unsafe Certificate(owning: pointer)
    var identity = certificate.identity
    identity?.fingerprint = certificate.fingerprint
    identity?.notAfter = certificate.notAfter
    return identity
  }

  public var peerCertificate: Certificate? {
    guard let pointer = unsafe SSL_get1_peer_certificate(ssl) else { return nil }
    return unsafe Certificate(owning: pointer)
  }

  /// The negotiated protocol version, such as `TLSv1.3`.
  public var version: String { unsafe String(cString: SSL_get_version(ssl)) }

  // MARK: - Plaintext

  /// Appends up to about `count` decrypted bytes to `buffer`. Returns false if more ciphertext is
  /// needed. Sets `state` to closed on the peer's close_notify.
  public func read(into buffer: inout ByteBuffer, upTo count: Int) throws(TLSError) -> Bool {
    guard state == .open else { return false }
    buffer.reserve(min(buffers.plaintextBytesMax - Self.recordBytes, count) + Self.recordBytes)
    var moved = 0
    while moved < count {
      let readCount = readRecord(into: &buffer)
      if readCount > 0 {
        moved += Int(readCount)
        // Skips a read that is known to return nothing, because it would cost as much as reading a
        // record.
        if buffers.input.isEmpty, unsafe SSL_pending(ssl) == 0 { return false }
        continue
      }
      switch unsafe SSL_get_error(ssl, readCount) {
      case SSL_ERROR_WANT_READ, SSL_ERROR_WANT_WRITE: return false
      case SSL_ERROR_ZERO_RETURN:
        (state, buffers.input) = (.closed, Bytes())
        return false
      default: throw handshakeError()
      }
    }
    return true
  }

  /// Returns the result of SSL_read. A positive value is the number of bytes appended.
  private func readRecord(into buffer: inout ByteBuffer) -> Int32 {
    clearErrorQueue()
    var readCount: Int32 = 0
    // Safety: OpenSSL writes at most the given length, and returns how many bytes it wrote.
    unsafe buffer.write(atMost: max(1, min(buffers.plaintextBytesMax, Self.recordBytes))) {
      readCount = unsafe SSL_read(ssl, $0.baseAddress, Int32($0.count))
      return max(0, Int(readCount))
    }
    if readCount > 0 { buffers.incompleteRecordBytes = 0 }
    return readCount
  }

  /// Encrypts all of `plaintext`, using records of the maximum size.
  public func write(_ plaintext: UnsafeRawBufferPointer) throws(TLSError) {
    precondition(state != .handshaking, "a session carries bytes once it is open")
    var offset = 0
    while offset < plaintext.count {
      clearErrorQueue()
      // Safety: OpenSSL reads within the buffer's bounds during the call.
      let count = min(plaintext.count - offset, 1 << 30)
      let written = unsafe SSL_write(ssl, plaintext.baseAddress?.advanced(by: offset), Int32(count))
      guard written > 0 else { throw handshakeError() }
      offset += Int(written)
    }
  }

  public func write(_ plaintext: Bytes) throws(TLSError) {
    let outcome: Result<Void, TLSError> = unsafe plaintext.withUnsafeBytes { bytes in
      Result { () throws(TLSError) in try unsafe write(bytes) }
    }
    try outcome.get()
  }

  /// Encrypts all of `plaintext`, and appends the pending and the new ciphertext to `buffer`.
  public func write(_ plaintext: Bytes, into buffer: inout ByteBuffer) throws(TLSError) {
    takeOutput(into: &buffer)
    guard !plaintext.isEmpty else { return }
    let records = plaintext.count / Self.recordBytes + 1
    buffer.reserve(plaintext.count + records * Self.recordOverheadBytes)
    // Let OpenSSL write to the caller's buffer, to avoid a copy.
    swap(&buffer, &buffers.output)
    defer { swap(&buffer, &buffers.output) }
    try write(plaintext)
  }

  /// Sends close_notify, which ends the output of this side.
  public func close() {
    guard state != .handshaking else { return }
    clearErrorQueue()
    _ = unsafe SSL_shutdown(ssl)
  }

  /// Throws if the peer has not sent close_notify. Call this when the transport reaches end of
  /// stream.
  public func checkCleanShutdown() throws(TLSError) {
    guard state == .closed else { throw .truncated }
  }
}

/// Clears OpenSSL's error queue, so that earlier errors are not attributed to the next call.
/// Peeking is cheaper than clearing an empty queue.
private func clearErrorQueue() {
  if ERR_peek_error() != 0 { ERR_clear_error() }
}
