public import Base
public import Linux

/// The reason why a connection was closed.
public enum TCPCloseReason: Hashable, Sendable {
  /// `close` or `abort` was called on this side.
  case local
  /// The peer ended its stream after this side did.
  case peer
  /// The kernel reported an error, such as refused, reset, timed out or unreachable.
  case failed(Errno)
  case connectTimedOut
}

/// Receives the events of a connection, on the loop's thread.
public protocol TCPConnectionDelegate: AnyObject {
  /// An outgoing connection was established. Not called for accepted connections.
  func connected(_ connection: TCPConnection)
  func received(_ bytes: Bytes, on connection: TCPConnection)
  /// The peer ended its output. This side may still write.
  func peerClosed(_ connection: TCPConnection)
  /// Unsent output exceeded the high watermark, or fell back to the low watermark.
  func congestionChanged(_ connection: TCPConnection)
  /// This is the last event. It is delivered exactly once, and never from within a call to the
  /// connection.
  func closed(_ connection: TCPConnection, because reason: TCPCloseReason)
}

extension TCPConnectionDelegate {
  public func connected(_ connection: TCPConnection) {}
  public func congestionChanged(_ connection: TCPConnection) {}
}

/// A TCP connection on a loop. Output is batched and written at the end of each loop iteration.
///
/// The loop retains the connection, and the connection retains its delegate, until `closed` is
/// delivered.
public final class TCPConnection: EventSource {
  private let loop: EventLoop
  private let socket: Socket
  private var state: State
  private var interest: Epoll.Readiness
  private var output = UnsentOutput()
  private var isFlushScheduled = false
  private var isReadingPaused = false
  private var hasPeerClosed = false
  private var shutdownState = ShutdownState.notRequested
  private var timer: LoopTimer?
  /// The total bytes that the kernel has accepted.
  private var sentCount: UInt64 = 0
  /// Monitors the peer's progress while the connection is closing.
  private var closeMonitor: PeerProgressMonitor?
  private var deliveredAt: Instant?
  private var delegate: (any TCPConnectionDelegate)?

  public let peerAddress: SocketAddress
  /// Whether unsent output exceeded the high watermark and has not fallen to the low watermark yet.
  public private(set) var isCongested = false
  public let watermarks: Watermarks
  /// Whether input buffered in the kernel is delivered before `closed` when the peer closes or
  /// resets the connection, even while reading is paused.
  public var drainsInputOnClose = false
  /// Whether received bytes are delivered in the loop's pooled buffer instead of a copy. Set it if
  /// the delegate does not retain them, because even a short slice retains the entire buffer.
  public var deliversPooledInput = false

  /// The thresholds for unsent output, in bytes.
  public struct Watermarks: Hashable, Sendable {
    public var low: Int
    public var high: Int

    public init(low: Int, high: Int) {
      precondition(0 <= low && low <= high, "the low mark is not above the high one")
      self.low = low
      self.high = high
    }

    public static let standard = Watermarks(low: 256 << 10, high: 1 << 20)
  }

  private enum State {
    case connecting
    case open
    /// `close` was called, and the remaining output is being sent.
    case flushing
    /// The write side is shut down. Input is read and discarded until the peer closes, because
    /// unread input would turn the close into a reset that can discard the output (RFC 9112 section
    /// 9.6).
    case lingering
    case closed
  }

  private enum ShutdownState {
    case notRequested, requested, sent
  }

  private enum ConnectionLimits {
    /// The maximum reads per loop iteration, so that a fast sender cannot starve others.
    static let readsPerIteration = 4
    /// How long to wait for a silent peer to close after it has received all output.
    static let linger = Duration.seconds(1)
    /// How long to keep discarding input from a peer that is still sending.
    static let lingerMax = Duration.seconds(60)
    static let closeCheckInterval = Duration.seconds(1)
  }

  public init(
    _ socket: consuming Socket, peer: SocketAddress, loop: EventLoop,
    delegate: any TCPConnectionDelegate, watermarks: Watermarks = .standard
  ) throws(Errno) {
    self.loop = loop
    self.socket = socket
    self.delegate = delegate
    self.watermarks = watermarks
    peerAddress = peer
    state = .open
    interest = .readable
    try loop.register(self.socket.rawValue, interest, self)
  }

  /// Starts connecting. The result is reported through `connected` or `closed`.
  public convenience init(
    to address: SocketAddress, timeout: Duration, loop: EventLoop,
    delegate: any TCPConnectionDelegate, watermarks: Watermarks = .standard
  ) throws(Errno) {
    try self.init(
      connecting: Socket.connect(to: address), to: address, timeout: timeout, loop: loop,
      delegate: delegate, watermarks: watermarks)
  }

  public init(
    connecting socket: consuming Socket, to address: SocketAddress, timeout: Duration,
    loop: EventLoop, delegate: any TCPConnectionDelegate, watermarks: Watermarks = .standard
  ) throws(Errno) {
    self.loop = loop
    self.delegate = delegate
    self.watermarks = watermarks
    peerAddress = address
    self.socket = socket
    state = .connecting
    interest = .writable
    try loop.register(self.socket.rawValue, interest, self)
    timer = loop.schedule(after: timeout) { [self] in finishClosing(.connectTimedOut) }
  }

  public var isOpen: Bool { state == .open }

  /// The bytes written but not yet accepted by the kernel.
  public var unsentCount: Int { output.count }

  /// Queries the kernel for how much output the peer's host has acknowledged.
  public func querySendProgress() throws(Errno) -> PeerProgressMonitor.SendProgress {
    PeerProgressMonitor.SendProgress(acceptedByKernel: sentCount, try socket.outputQueueSize())
  }

  public func localAddress() throws(Errno) -> SocketAddress { try socket.localAddress() }

  /// Enables TCP keep-alive probes, which detect an unreachable peer.
  public func setKeepAlive(idleSeconds: Int32, intervalSeconds: Int32, probes: Int32) throws(Errno)
  {
    try socket.setKeepAlive(
      idleSeconds: idleSeconds, intervalSeconds: intervalSeconds, probes: probes)
  }

  // MARK: - Writing

  /// Appends to the output, which is sent at the end of this loop iteration. Ignored once closing
  /// has started.
  ///
  /// Large inputs are not copied; their storage is retained until the kernel has accepted them.
  public func write(_ bytes: Bytes) {
    loop.preconditionOnLoop()
    guard acceptsOutput, !bytes.isEmpty else { return }
    output.append(bytes)
    handleOutputAppended()
  }

  /// Like `write(_: Bytes)`, but empties `buffer` and takes over its storage if no output is
  /// pending.
  public func write(_ buffer: inout ByteBuffer) {
    loop.preconditionOnLoop()
    guard acceptsOutput, !buffer.isEmpty else { return buffer.removeAll() }
    output.append(&buffer)
    handleOutputAppended()
  }

  /// Like `write(_: Bytes)`, but sends immediately without copying unless other output is pending.
  /// For callers that batch their own output.
  public func send(_ bytes: Bytes) {
    loop.preconditionOnLoop()
    guard case .open = state, acceptsOutput, output.isEmpty, !bytes.isEmpty else {
      return write(bytes)
    }
    do {
      let sent = try unsafe bytes.withUnsafeBytes(sendWithoutBlocking).get() ?? 0
      sentCount += UInt64(sent)
      guard sent < bytes.count else { return }
      output.append(bytes.dropFirst(sent))
      setInterest(.writable, true)
      if unsentCount > watermarks.high { setCongested(true) }
    } catch {
      finishClosing(.failed(error))
    }
  }

  /// Shuts down the write side after the pending output. Reading continues.
  public func shutdownOutput() {
    loop.preconditionOnLoop()
    guard acceptsOutput else { return }
    shutdownState = .requested
    loop.atIterationEnd { [self] in flush() }
  }

  private var acceptsOutput: Bool {
    (state == .connecting || state == .open) && shutdownState == .notRequested
  }

  private func handleOutputAppended() {
    if !isCongested && unsentCount > watermarks.high { setCongested(true) }
    // While the kernel's buffer is full, the next writable event resumes the output.
    guard case .open = state, !interest.contains(.writable), !isFlushScheduled else { return }
    isFlushScheduled = true
    loop.atIterationEnd { [self] in
      isFlushScheduled = false
      flush()
    }
  }

  private func flush() {
    guard state == .open || state == .flushing else { return }
    while !output.isEmpty {
      do {
        guard let sent = try unsafe output.withFirstChunk(sendWithoutBlocking).get() else { break }
        output.consume(sent)
        sentCount += UInt64(sent)
      } catch {
        return finishClosing(.failed(error))
      }
    }
    setInterest(.writable, unsentCount > 0)
    if isCongested && unsentCount <= watermarks.low { setCongested(false) }
    if case .flushing = state, unsentCount == 0 { startLinger() }
    if shutdownState == .requested, isOpen, unsentCount == 0 { shutDownWriteSide() }
  }

  /// Returns how many bytes the kernel accepted, or nil if the write would block.
  private func sendWithoutBlocking(_ bytes: UnsafeRawBufferPointer) -> Result<Int?, Errno> {
    // Safety: the kernel reads the borrowed bytes during the call.
    Result { () throws(Errno) in try unsafe socket.send(bytes) }
  }

  private func setCongested(_ congested: Bool) {
    isCongested = congested
    delegate?.congestionChanged(self)
  }

  // MARK: - Reading

  /// Stops reading until `resumeReading`, which applies backpressure to the peer.
  public func pauseReading() {
    loop.preconditionOnLoop()
    isReadingPaused = true
    updateReadInterest()
  }

  public func resumeReading() {
    loop.preconditionOnLoop()
    isReadingPaused = false
    updateReadInterest()
  }

  private func updateReadInterest() {
    switch state {
    case .open: setInterest(.readable, !isReadingPaused && !hasPeerClosed)
    // Keep reading and discard the input, because unread input would turn the close into a reset.
    case .flushing, .lingering: setInterest(.readable, !hasPeerClosed)
    case .connecting, .closed: break
    }
  }

  private func setInterest(_ part: Epoll.Readiness, _ on: Bool) {
    guard interest.contains(part) != on, !isClosed else { return }
    if on { interest.insert(part) } else { interest.remove(part) }
    loop.updateInterest(socket.rawValue, interest)
  }

  private var isClosed: Bool { state == .closed }

  public func handleReadiness(_ readiness: Epoll.Readiness) {
    if case .connecting = state { return finishConnecting() }
    if readiness.contains(.failed) {
      do { try socket.throwPendingError() } catch { return finishClosing(.failed(error)) }
    }
    if interest.contains(.readable) && !readiness.isDisjoint(with: [.readable, .hungUp]) {
      readAvailableInput()
    } else if readiness.contains(.hungUp) {
      // Both directions are closed and reading is disabled, so epoll would report the hang-up
      // indefinitely.
      return finishClosing(shutdownState == .sent ? .peer : .failed(.connectionReset))
    }
    if readiness.contains(.writable) { flush() }
  }

  private func finishConnecting() {
    if let timer = timer.take() { loop.cancel(timer) }
    do { try socket.throwPendingError() } catch { return finishClosing(.failed(error)) }
    state = .open
    interest = isReadingPaused ? [] : .readable
    loop.updateInterest(socket.rawValue, interest)
    delegate?.connected(self)
    flush()
  }

  private func readAvailableInput() {
    for _ in 0..<ConnectionLimits.readsPerIteration {
      guard interest.contains(.readable), !isClosed else { return }
      let count: Int?
      do { count = try readOnce(isDelivered: isOpen) } catch {
        return finishClosing(.failed(error))
      }
      guard let count else { return }
      if count == 0 { return handleEndOfInput() }
      // While closing, incoming data is treated as evidence that the peer is still reading.
      closeMonitor?.recordActivity(at: loop.now)
      if count < EventLoop.readBytes { return }
    }
  }

  /// Reads from the socket, and delivers or discards the bytes. Returns their count, which is 0 at
  /// the end of the input, or nil if the read would block.
  private func readOnce(isDelivered: Bool) throws(Errno) -> Int? {
    var buffer = loop.buffers.take()
    defer { loop.buffers.recycle(&buffer) }
    var count: Int?
    // Safety: the kernel initializes as many bytes as it reports.
    try unsafe buffer.write(atMost: EventLoop.readBytes) { memory throws(Errno) in
      count = try unsafe socket.receive(into: memory)
      return count ?? 0
    }
    if isDelivered, !buffer.isEmpty {
      delegate?.received(deliversPooledInput ? buffer.bytes : buffer.copiedBytes, on: self)
    }
    return count
  }

  private func handleEndOfInput() {
    hasPeerClosed = true
    setInterest(.readable, false)
    switch state {
    case .open: delegate?.peerClosed(self)
    case .lingering: finishClosing(.local)
    case .connecting, .flushing, .closed: break
    }
  }

  // MARK: - Closing

  /// Sends the pending output, shuts down the write side and closes. A slow peer is tolerated; only
  /// a stalled peer is disconnected.
  public func close() {
    loop.preconditionOnLoop()
    switch state {
    case .connecting: finishClosing(.local)
    case .open:
      state = .flushing
      closeMonitor = PeerProgressMonitor(at: loop.now)
      scheduleCloseCheck()
      updateReadInterest()
      loop.atIterationEnd { [self] in flush() }
    case .flushing, .lingering, .closed: break
    }
  }

  /// Checks the peer's progress once per second, from `close` until the connection is closed.
  private func scheduleCloseCheck() {
    timer = loop.schedule(after: ConnectionLimits.closeCheckInterval) { [self] in
      timer = nil
      if shouldKeepLingering() { scheduleCloseCheck() } else { finishClosing(.local) }
    }
  }

  private func shouldKeepLingering() -> Bool {
    guard let progress = try? self.querySendProgress() else { return false }
    let now = loop.now
    let isDelivered = progress.inFlightCount == 0 && progress.unsentCount == 0
    guard case .lingering = state, isDelivered else {
      return closeMonitor?.isPeerReading(progress, at: now) == true
    }
    if let since = deliveredAt {
      let isSilent = closeMonitor?.isSilent(for: ConnectionLimits.linger, at: now) == true
      return !isSilent && now - since < ConnectionLimits.lingerMax
    }
    deliveredAt = now
    // The peer's host has just acknowledged the last bytes.
    closeMonitor?.recordActivity(at: now)
    return true
  }

  /// Closes immediately and discards unsent output.
  public func abort() {
    loop.preconditionOnLoop()
    finishClosing(.local)
  }

  private func startLinger() {
    guard !hasPeerClosed else { return finishClosing(.peer) }
    state = .lingering
    if shutdownState != .sent { shutDownWriteSide() }
  }

  private func shutDownWriteSide() {
    shutdownState = .sent
    do { try socket.shutdownWrite() } catch { finishClosing(.failed(error)) }
  }

  private func finishClosing(_ reason: TCPCloseReason) {
    guard !isClosed else { return }
    let shouldDrain = drainsInputOnClose && isOpen && reason != .local
    state = .closed
    if let timer = timer.take() { loop.cancel(timer) }
    loop.deregister(socket.rawValue)
    output = UnsentOutput()
    // Deferred, because the delegate may be in the middle of a call to this connection.
    loop.submitLocally { [self] in
      if shouldDrain { drainInput() }
      let last = delegate.take()
      last?.closed(self, because: reason)
    }
  }

  private func drainInput() {
    // Ignore the error that follows the last byte, because the close reason is already known.
    while let count = try? readOnce(isDelivered: true), count > 0 {}
  }
}
