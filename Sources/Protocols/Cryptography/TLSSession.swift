public import Base
internal import COpenSSL

/// A TLS connection over in-memory buffers. The caller transports the ciphertext.
///
///     .handshaking --handshake()--> .open --close_notify--> .closed
///
/// Used by one thread at a time. The handshake may run on a different thread than other calls.
@safe public final class TLSSession: @unchecked Sendable {
  // Safety: sessions share only the context, which is read-only. The SSL owns both BIOs and is
  // freed in deinit.
  private let ssl: OpaquePointer
  /// Ciphertext from the peer, owned by `ssl`.
  private let incoming: OpaquePointer
  /// Ciphertext for the peer, owned by `ssl`.
  private let outgoing: OpaquePointer
  private let context: OpenSSLContextHandle
  private let verifiesPeer: Bool
  private let isServer: Bool
  private let policy: TLSPolicy
  /// Whether received ciphertext may have grown the input buffer.
  private var hasLargeInputBuffer = false

  public enum State: Hashable, Sendable {
    case handshaking, open
    /// The peer has sent close_notify.
    case closed
  }

  public private(set) var state = State.handshaking

  private enum BufferLimits {
    /// The maximum plaintext size of a record (RFC 8446 section 5.1).
    static let recordBytes = 16 << 10
    /// The amount of plaintext to encrypt before draining the ciphertext.
    static let sliceBytes = 64 << 10
    /// The buffer capacity that an idle session retains in each direction. There are many
    /// connections, and most are idle.
    static let retainedBytes = 8 << 10
  }

  init(_ context: OpenSSLContextHandle, _ settings: TLSSettings, serverName: String?)
    throws(CryptoError)
  {
    guard let ssl = unsafe SSL_new(context.pointer) else { throw .popFromOpenSSLErrorQueue() }
    guard let incoming = unsafe BIO_new(BIO_s_mem()), let outgoing = unsafe BIO_new(BIO_s_mem())
    else { preconditionFailure("out of memory for a TLS session") }
    unsafe SSL_set_bio(ssl, incoming, outgoing)
    unsafe self.ssl = ssl
    unsafe self.incoming = incoming
    unsafe self.outgoing = outgoing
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

  public func receive(_ ciphertext: Bytes) {
    guard !ciphertext.isEmpty else { return }
    // Safety: OpenSSL copies the borrowed bytes during the call.
    let written = unsafe ciphertext.withUnsafeBytes {
      unsafe BIO_write(incoming, $0.baseAddress, Int32($0.count))
    }
    precondition(written == ciphertext.count, "out of memory for TLS data")
    if ciphertext.count > BufferLimits.retainedBytes / 2 { hasLargeInputBuffer = true }
  }

  public var hasOutput: Bool { unsafe copenssl_pending(outgoing) > 0 }

  /// The total capacity of this session's OpenSSL buffers.
  package var bufferBytes: Int {
    unsafe copenssl_capacity(incoming) + copenssl_capacity(outgoing)
  }

  /// Moves the pending ciphertext to the end of `buffer`.
  public func takeOutput(into buffer: inout ByteBuffer) {
    takeOutput(into: &buffer, retaining: BufferLimits.retainedBytes)
  }

  private func takeOutput(into buffer: inout ByteBuffer, retaining retainedBytes: Int) {
    var start: UnsafePointer<CChar>?
    let count = unsafe copenssl_memory(outgoing, &start)
    guard count > 0 else { return }
    // Safety: OpenSSL returns the number of valid bytes, and they are copied before the BIO is
    // emptied.
    unsafe buffer.write(unsafe: UnsafeRawBufferPointer(start: start, count: count))
    unsafe copenssl_empty(outgoing, retainedBytes)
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
    defer { shrinkInputBuffer() }
    var moved = 0
    while moved < count {
      let readCount = readRecord(into: &buffer)
      if readCount > 0 {
        moved += Int(readCount)
        // Skips a read that is known to return nothing, because it would cost as much as reading a
        // record.
        if unsafe SSL_pending(ssl) == 0 && copenssl_pending(incoming) == 0 { return false }
        continue
      }
      switch unsafe SSL_get_error(ssl, readCount) {
      case SSL_ERROR_WANT_READ, SSL_ERROR_WANT_WRITE: return false
      case SSL_ERROR_ZERO_RETURN:
        state = .closed
        return false
      default: throw handshakeError()
      }
    }
    return true
  }

  /// Shrinks the input buffer after a burst.
  private func shrinkInputBuffer() {
    guard hasLargeInputBuffer, unsafe copenssl_pending(incoming) == 0 else { return }
    hasLargeInputBuffer = false
    unsafe copenssl_empty(incoming, BufferLimits.retainedBytes)
  }

  /// Returns the result of SSL_read. A positive value is the number of bytes appended.
  private func readRecord(into buffer: inout ByteBuffer) -> Int32 {
    clearErrorQueue()
    // Safety: OpenSSL writes at most the buffer's length and returns the count. Only those bytes
    // are read.
    return unsafe withUnsafeTemporaryAllocation(byteCount: BufferLimits.recordBytes, alignment: 16)
    { scratch in
      let readCount = unsafe SSL_read(ssl, scratch.baseAddress, Int32(scratch.count))
      if readCount > 0 {
        unsafe buffer.write(unsafe: UnsafeRawBufferPointer(rebasing: scratch[..<Int(readCount)]))
      }
      return readCount
    }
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

  /// Encrypts all of `plaintext` and appends the ciphertext to `buffer`. Works in slices so that
  /// OpenSSL's buffer stays small.
  public func write(_ plaintext: Bytes, into buffer: inout ByteBuffer) throws(TLSError) {
    var rest = plaintext
    if rest.count > BufferLimits.recordBytes { buffer.reserve(rest.count + rest.count >> 7) }
    while rest.count > BufferLimits.sliceBytes {
      try write(rest.prefix(BufferLimits.sliceBytes))
      takeOutput(into: &buffer, retaining: .max)
      rest = rest.dropFirst(BufferLimits.sliceBytes)
    }
    try write(rest)
    takeOutput(into: &buffer)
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
