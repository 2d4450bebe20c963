public import Base
public import Cryptography
public import EventLoop
public import Linux

/// The reason why a channel was closed.
public enum ChannelCloseReason: Error, Hashable, Sendable {
  /// `close` or `abort` was called on this side.
  case local
  /// Both sides ended the stream.
  case peer
  case connection(Errno)
  case connectTimedOut
  case tls(TLSError)
  case handshakeTimedOut
}

/// Receives the events of a channel, on the loop's thread.
public protocol ChannelDelegate: AnyObject {
  /// The channel is connected. With TLS, the handshake is complete and the peer is verified.
  func opened(_ channel: Channel)
  func received(_ bytes: Bytes, on channel: Channel)
  /// The peer ended its output. This side may still write.
  func peerClosed(_ channel: Channel)
  func congestionChanged(_ channel: Channel)
  /// This is the last event, and it is delivered exactly once.
  func closed(_ channel: Channel, because reason: ChannelCloseReason)
}

extension ChannelDelegate {
  public func opened(_ channel: Channel) {}
  public func congestionChanged(_ channel: Channel) {}
}

/// The configuration of a channel.
public struct ChannelSettings: Sendable {
  /// The TLS context, or nil for plain TCP.
  public var tls: TLSContext?
  /// The pool for TLS handshakes. If nil, they run on the loop, using about a millisecond of CPU
  /// each.
  public var workers: WorkerPool?
  public var connectTimeout = Duration.seconds(5)
  public var handshakeTimeout = Duration.seconds(10)
  public var watermarks = TCPConnection.Watermarks.standard
  /// Overrides the organizations in every peer's certificate, so that this port's CA cannot grant
  /// any other role. If nil, the certificate's organizations are used.
  public var peerOrganizations: [String]?
  /// A peer's certificate must have one of these as its CN. Empty allows every name.
  public var allowedPeerNames: [String] = []

  public init(tls: TLSContext? = nil, workers: WorkerPool? = nil) {
    self.tls = tls
    self.workers = workers
  }
}

/// A byte stream over TCP, encrypted if its settings have a TLS context.
///
///     connecting -> handshaking -> open -> closing -> closed
///
/// Plaintext is batched and encrypted at the end of each loop iteration, so that records are large.
///
/// Events go to the delegate. A subclass has no delegate and overrides the event methods instead.
public class Channel {
  private let loop: EventLoop
  private let settings: ChannelSettings
  private var session: TLSSession?
  private var connection: TCPConnection?
  private var delegate: (any ChannelDelegate)?
  private var state = State.connecting
  private var timer: LoopTimer?
  private var denyListTimer: LoopTimer?
  /// The plaintext written in this loop iteration, if TLS is used.
  private var plaintext = ByteBuffer()
  private var isEncryptScheduled = false
  /// Ciphertext that arrived while a worker was using the session.
  private var pendingCiphertext: [Bytes] = []
  private var isHandshakeRunning = false
  private var hasPeerClosed = false
  private var failure: TLSError?

  public let peerAddress: SocketAddress
  /// Whether the peer has sent any byte. A TCP health check sends none.
  public private(set) var hasReceived = false
  /// Whether each TLS record is delivered separately, instead of all data from one read.
  var deliversRecords = false

  private enum State {
    case connecting, handshaking, open, closing, closed
  }

  private enum BufferLimits {
    /// The maximum plaintext that is decrypted and delivered in one call.
    static let readBytes = 256 << 10
    /// The amount of plaintext that is encrypted without waiting for the end of the loop iteration.
    static let plaintextBytes = 1 << 20
  }

  public init(
    accepting socket: consuming Socket, peer: SocketAddress, loop: EventLoop,
    settings: ChannelSettings, delegate: (any ChannelDelegate)?
  ) throws(ChannelError) {
    self.loop = loop
    self.settings = settings
    self.delegate = delegate
    peerAddress = peer
    session = try Channel.makeSession(settings, serverName: nil)
    do {
      connection = try TCPConnection(
        socket, peer: peer, loop: loop, delegate: self, watermarks: settings.watermarks)
    } catch {
      throw .system(error)
    }
    // Deferred, so that the initializer returns before `opened` is called.
    loop.submitLocally { [self] in transportOpened() }
  }

  /// Starts connecting. `serverName` is the name or address that the server's certificate must
  /// contain.
  public init(
    to address: SocketAddress, serverName: String, loop: EventLoop, settings: ChannelSettings,
    delegate: any ChannelDelegate
  ) throws(ChannelError) {
    self.loop = loop
    self.settings = settings
    self.delegate = delegate
    peerAddress = address
    session = try Channel.makeSession(settings, serverName: serverName)
    do {
      connection = try TCPConnection(
        to: address, timeout: settings.connectTimeout, loop: loop, delegate: self,
        watermarks: settings.watermarks)
    } catch {
      throw .system(error)
    }
  }

  /// Connects to a Unix socket. Its `peerAddress` is 0.0.0.0:0.
  public init(
    toSocketAt path: String, serverName: String, loop: EventLoop, settings: ChannelSettings,
    delegate: any ChannelDelegate
  ) throws(ChannelError) {
    self.loop = loop
    self.settings = settings
    self.delegate = delegate
    peerAddress = SocketAddress(.anyV4, port: 0)
    session = try Channel.makeSession(settings, serverName: serverName)
    do {
      connection = try TCPConnection(
        Socket.connect(toPath: path), peer: peerAddress, loop: loop, delegate: self,
        watermarks: settings.watermarks)
    } catch {
      throw .system(error)
    }
    loop.submitLocally { [self] in transportOpened() }
  }

  private static func makeSession(
    _ settings: ChannelSettings, serverName: String?
  ) throws(ChannelError) -> TLSSession? {
    do { return try settings.tls?.makeSession(serverName: serverName) } catch {
      throw .crypto(error)
    }
  }

  // MARK: - State

  public var isOpen: Bool { state == .open }
  public var isSecure: Bool { session != nil }
  var isConnecting: Bool { state == .connecting }

  /// The identity from the peer's verified certificate, or nil without TLS.
  public var peer: CertificateIdentity? {
    guard state != .connecting, state != .handshaking, var peer = session?.peer else { return nil }
    if let organizations = settings.peerOrganizations { peer.organizations = organizations }
    return peer
  }

  public var negotiatedProtocol: String? {
    state == .connecting || state == .handshaking ? nil : session?.negotiatedProtocol
  }

  /// Whether unsent output exceeded the high watermark and has not fallen to the low watermark yet.
  public var isCongested: Bool { connection?.isCongested ?? false }

  /// The bytes not yet accepted by the kernel.
  public var unsentCount: Int { plaintext.count + (connection?.unsentCount ?? 0) }

  public var progress: PeerProgressMonitor.SendProgress? {
    try? connection?.querySendProgress()
  }

  public func setKeepAlive(idleSeconds: Int32, intervalSeconds: Int32, probes: Int32) throws(Errno)
  {
    try connection?.setKeepAlive(
      idleSeconds: idleSeconds, intervalSeconds: intervalSeconds, probes: probes)
  }

  // MARK: - Writing

  /// Queues bytes to send at the end of this loop iteration, or once the channel opens. Ignored
  /// while closing.
  public func write(_ bytes: Bytes) {
    loop.preconditionOnLoop()
    guard acceptsOutput, !bytes.isEmpty else { return }
    guard session != nil else {
      connection?.write(bytes)
      return
    }
    if state == .open, bytes.count >= Limits.sharedBytesMin {
      return encryptPendingOutput(followedBy: bytes)
    }
    plaintext.write(bytes)
    scheduleEncryption()
  }

  /// Like `write(_: Bytes)`, but sends immediately. For callers that batch their own output.
  public func send(_ bytes: Bytes) {
    guard state == .open, !bytes.isEmpty else { return write(bytes) }
    guard session != nil else {
      connection?.send(bytes)
      return
    }
    encryptPendingOutput(followedBy: bytes)
  }

  /// Like `write(_: Bytes)`, but empties `buffer`.
  public func write(_ buffer: inout ByteBuffer) {
    loop.preconditionOnLoop()
    guard acceptsOutput, !buffer.isEmpty else { return buffer.removeAll() }
    guard session != nil else {
      connection?.write(&buffer)
      return
    }
    if plaintext.isEmpty {
      swap(&plaintext, &buffer)
    } else {
      plaintext.write(buffer.take())
    }
    scheduleEncryption()
  }

  private var acceptsOutput: Bool { state != .closing && state != .closed }

  private func scheduleEncryption() {
    guard state == .open else { return }
    if plaintext.count >= BufferLimits.plaintextBytes { return encryptPendingOutput() }
    guard !isEncryptScheduled else { return }
    isEncryptScheduled = true
    loop.atIterationEnd { [self] in
      isEncryptScheduled = false
      encryptPendingOutput()
    }
  }

  /// Encrypts the pending plaintext, `body` and `suffix` without joining them first, and sends
  /// them in one system call.
  func encryptPendingOutput(followedBy body: Bytes = Bytes(), suffix: Bytes = Bytes()) {
    guard let session, let connection, state == .open,
      plaintext.count + body.count + suffix.count > 0
    else { return }
    // Ciphertext that has to wait for earlier output would retain the pooled buffer.
    let isPooled = connection.unsentCount == 0
    var ciphertext = isPooled ? loop.buffers.take() : ByteBuffer()
    defer { if isPooled { loop.buffers.recycle(&ciphertext) } }
    do throws(TLSError) {
      try session.write(plaintext.take(), into: &ciphertext)
      try session.write(body, into: &ciphertext)
      try session.write(suffix, into: &ciphertext)
    } catch {
      return fail(error)
    }
    connection.send(ciphertext.bytes)
  }

  private func sendCiphertext() {
    guard let session, session.hasOutput else { return }
    var ciphertext = ByteBuffer()
    session.takeOutput(into: &ciphertext)
    connection?.write(&ciphertext)
  }

  // MARK: - Reading

  /// Delivers the input that the kernel has received even if the peer resets the connection.
  public func deliverInputAfterReset() {
    connection?.drainsInputOnClose = true
  }

  /// Stops reading until `resumeReading`. Data from about one more read may still be delivered.
  public func pauseReading() {
    connection?.pauseReading()
  }

  public func resumeReading() {
    connection?.resumeReading()
  }

  private func decryptAndDeliver() {
    guard let session else { return }
    while state == .open {
      var received = ByteBuffer()
      let hasMore: Bool
      do {
        hasMore = try session.read(
          into: &received, upTo: deliversRecords ? 1 : BufferLimits.readBytes)
      } catch {
        return fail(error)
      }
      // Reading can produce output, such as the response to a key update (RFC 8446 section 4.6.3).
      sendCiphertext()
      if !received.isEmpty { didReceive(received.take()) }
      if session.state == .closed { return handlePeerClosed() }
      if !hasMore { return }
    }
  }

  private func handlePeerClosed() {
    guard !hasPeerClosed, state == .open else { return }
    hasPeerClosed = true
    peerDidClose()
  }

  // MARK: - Handshake

  /// Starts TLS on an open plaintext channel, such as a tunnel through a proxy. The delegate
  /// receives `opened` again after the handshake.
  public func startTLS(_ newSession: TLSSession) {
    precondition(session == nil, "TLS is started only once")
    guard state == .open else { return }
    (session, state) = (newSession, .connecting)
    transportOpened()
  }

  private func transportOpened() {
    guard state == .connecting else { return }
    guard session != nil else { return transitionToOpen() }
    state = .handshaking
    timer = loop.schedule(after: settings.handshakeTimeout) { [self] in
      timer = nil
      finishClosing(.handshakeTimedOut)
    }
    continueHandshake()
  }

  private func continueHandshake() {
    guard let session, state == .handshaking, !isHandshakeRunning else { return }
    session.receive(Bytes(joining: pendingCiphertext))
    pendingCiphertext.removeAll()
    guard let workers = settings.workers else {
      return finishHandshakeStep(Channel.advanceHandshake(session))
    }
    isHandshakeRunning = true
    loop.runInBackground(to: workers) {
      Channel.advanceHandshake(session)
    } completion: { [self] outcome in
      isHandshakeRunning = false
      finishHandshakeStep(outcome)
    }
  }

  private static func advanceHandshake(_ session: TLSSession) -> Result<Bool, TLSError> {
    Result { () throws(TLSError) in try session.advanceHandshake() }
  }

  private func finishHandshakeStep(_ outcome: Result<Bool, TLSError>) {
    guard state == .handshaking else { return }
    // Also sends the alert after a failure.
    sendCiphertext()
    switch outcome {
    case .failure(let error): fail(error)
    case .success(true):
      if let rejection = peerNameError ?? checkDenyList(after: nil) { return fail(rejection) }
      transitionToOpen()
      session?.receive(Bytes(joining: pendingCiphertext))
      pendingCiphertext.removeAll()
      decryptAndDeliver()
      if hasPeerClosed { transportPeerClosed() }
    case .success(false):
      if !pendingCiphertext.isEmpty { return continueHandshake() }
      if hasPeerClosed { fail(.truncated) }
    }
  }

  private var peerNameError: TLSError? {
    guard !settings.allowedPeerNames.isEmpty else { return nil }
    let name = session?.peer?.commonName ?? ""
    if settings.allowedPeerNames.contains(exactly: name) { return nil }
    return .protocolFailure(reason: "the peer's certificate CN \"\(name)\" is not allowed")
  }

  /// Returns an error if the client's certificate is on the server's deny list. Otherwise, repeats
  /// the check every second, so that a revocation also closes open connections.
  private func checkDenyList(after checked: Int?) -> TLSError? {
    guard let (list, version) = settings.tls?.denyList() else { return nil }
    if version != checked {
      guard let certificate = session?.peerCertificate else { return nil }
      guard let list else { return .protocolFailure(reason: "the deny list is invalid") }
      if list.denies(certificate) { return .protocolFailure(reason: "certificate revoked") }
    }
    denyListTimer = loop.schedule(after: .seconds(1)) { [weak self] in
      guard let self else { return }
      denyListTimer = nil
      if let rejection = checkDenyList(after: version) { finishClosing(.tls(rejection)) }
    }
    return nil
  }

  private func transitionToOpen() {
    cancelTimer()
    state = .open
    // An open session has decrypted each read before the next one.
    connection?.deliversPooledInput = isSecure
    didOpen()
    encryptPendingOutput()
  }

  // MARK: - Closing

  /// Sends the pending output and, with TLS, close_notify, then closes.
  public func close() {
    loop.preconditionOnLoop()
    switch state {
    case .connecting, .handshaking: abort()
    case .open:
      encryptPendingOutput()
      guard state == .open else { return }
      state = .closing
      session?.close()
      sendCiphertext()
      connection?.close()
    case .closing, .closed: break
    }
  }

  /// Closes once the peer's host has accepted all output, or at the timeout. Unlike `close`, it
  /// waits for a peer that stops reading for more than a minute.
  func closeWhenDelivered(timeout: Duration) {
    guard isOpen, timeout > .zero, unsentCount + (progress?.unsentCount ?? 0) > 0 else {
      return close()
    }
    let interval = Duration.milliseconds(250)
    resumeReading()
    cancelTimer()
    timer = loop.schedule(after: interval) { [self] in
      timer = nil
      closeWhenDelivered(timeout: timeout - interval)
    }
  }

  /// Closes immediately and discards unsent output.
  public func abort() {
    loop.preconditionOnLoop()
    finishClosing(.local)
  }

  private func fail(_ error: TLSError) {
    guard failure == nil, state != .closed, state != .closing else { return }
    failure = error
    cancelTimer()
    state = .closing
    // Close gracefully, so that the alert is sent first.
    connection?.close()
  }

  private func finishClosing(_ reason: ChannelCloseReason) {
    guard state != .closed else { return }
    state = .closed
    cancelTimer()
    if let timer = denyListTimer.take() { loop.cancel(timer) }
    connection?.abort()
    connection = nil
    loop.submitLocally { [self] in didClose(because: reason) }
  }

  private func cancelTimer() {
    if let timer = timer.take() { loop.cancel(timer) }
  }

  // MARK: - Events, forwarded to `ChannelDelegate`

  func didOpen() { delegate?.opened(self) }
  func didReceive(_ bytes: Bytes) { delegate?.received(bytes, on: self) }
  func peerDidClose() { delegate?.peerClosed(self) }
  func congestionDidChange() { delegate?.congestionChanged(self) }

  func didClose(because reason: ChannelCloseReason) {
    let last = delegate.take()
    last?.closed(self, because: reason)
  }
}

/// An error in creating a channel.
public enum ChannelError: Error, Hashable, Sendable {
  case system(Errno)
  case crypto(CryptoError)
}

extension Channel: TCPConnectionDelegate {
  public func connected(_ connection: TCPConnection) {
    transportOpened()
  }

  public func received(_ bytes: Bytes, on connection: TCPConnection) {
    hasReceived = true
    guard let session else {
      if state == .connecting { transportOpened() }
      if state == .open { didReceive(bytes) }
      return
    }
    switch state {
    case .connecting: pendingCiphertext.append(bytes)
    case .handshaking:
      pendingCiphertext.append(bytes)
      continueHandshake()
    case .open:
      session.receive(bytes)
      decryptAndDeliver()
    case .closing, .closed: break
    }
  }

  public func peerClosed(_ connection: TCPConnection) {
    transportPeerClosed()
  }

  private func transportPeerClosed() {
    guard let session else {
      if state == .connecting { transportOpened() }
      return handlePeerClosed()
    }
    switch state {
    case .connecting, .handshaking:
      hasPeerClosed = true
      if !isHandshakeRunning && state == .handshaking { fail(.truncated) }
    case .open: if session.state != .closed { fail(.truncated) }
    case .closing, .closed: break
    }
  }

  public func congestionChanged(_ connection: TCPConnection) {
    if state == .open { congestionDidChange() }
  }

  public func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    guard state != .closed else { return }
    if let failure { return finishClosing(.tls(failure)) }
    switch reason {
    case .local: finishClosing(.local)
    case .peer: finishClosing(.peer)
    case .failed(let errno): finishClosing(.connection(errno))
    case .connectTimedOut: finishClosing(.connectTimedOut)
    }
  }
}
