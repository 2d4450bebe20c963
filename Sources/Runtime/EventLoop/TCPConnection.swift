public import Base
public import Linux

/// Why a connection is no more.
public enum TCPCloseReason: Hashable, Sendable {
  /// `close` or `abort` on this side.
  case local
  /// The peer ended the stream after this side had.
  case peer
  /// The kernel reports it: refused, reset, timed out, unreachable.
  case failed(Errno)
  /// No connection within the time allowed.
  case connectTimedOut
}

/// What a connection tells its user, on the loop's thread.
public protocol TCPConnectionDelegate: AnyObject {
  /// An outgoing connection stands. Not called for accepted ones.
  func connected(_ connection: TCPConnection)
  func received(_ bytes: Bytes, on connection: TCPConnection)
  /// The peer sends no more; this side may still write.
  func peerClosed(_ connection: TCPConnection)
  /// Unsent output crossed the high mark, or fell to the low mark after that.
  func congestionChanged(_ connection: TCPConnection)
  /// Once, as the last call, and never from within a call of the user's.
  func closed(_ connection: TCPConnection, because reason: TCPCloseReason)
}

/// A TCP connection on a loop. Output is gathered and written once per turn, at the turn's end.
///
/// The loop holds the connection, and it holds its delegate, until `closed` was delivered.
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
  /// Bytes that the kernel has taken, since the connection began.
  private var sentCount: UInt64 = 0
  /// Of a connection that is being closed.
  private var closeMonitor: PeerProgressMonitor?
  private var deliveredAt: Instant?
  private var delegate: (any TCPConnectionDelegate)?

  public let peerAddress: SocketAddress
  /// Unsent output is above the high mark and has not fallen to the low mark yet.
  public private(set) var isCongested = false
  public let watermarks: Watermarks
  /// When the peer ends or breaks the connection, input that the kernel still holds is delivered
  /// before `closed`, even while reading is paused: a peer's last words are not lost.
  public var drainsInputOnClose = false

  /// Bounds of unsent output, in bytes.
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
    /// `close` was called: what is unsent goes out first.
    case flushing
    /// The stream's end is sent; what comes in is read and dropped until the peer's end, for unread
    /// input would turn our close into a reset that overtakes the output (RFC 9112 section 9.6).
    case lingering
    case closed
  }

  private enum ShutdownState {
    case notRequested, requested, sent
  }

  private enum Bounds {
    /// Reads in one turn: a fast sender leaves the others their share.
    static let readsPerIteration = 4
    /// How long a peer that has everything, and says nothing, may take to end its side.
    static let linger = Duration.seconds(1)
    /// How long one that still sends is listened to, though nobody wants it.
    static let lingerMax = Duration.seconds(60)
    /// How often a connection that is being closed is looked after.
    static let closeCheckInterval = Duration.seconds(1)
  }

  /// Takes over an accepted socket.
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

  /// Begins to connect; `connected` or `closed` tells the outcome.
  public convenience init(
    to address: SocketAddress, timeout: Duration, loop: EventLoop,
    delegate: any TCPConnectionDelegate, watermarks: Watermarks = .standard
  ) throws(Errno) {
    try self.init(
      connecting: Socket.connect(to: address), to: address, timeout: timeout, loop: loop,
      delegate: delegate, watermarks: watermarks)
  }

  /// Takes a socket whose connection is in progress.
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
    timer = loop.schedule(after: timeout) { [self] in end(.connectTimedOut) }
  }

  public var isOpen: Bool {
    switch state {
    case .open: true
    case .connecting, .flushing, .lingering, .closed: false
    }
  }

  /// Bytes written but not yet taken by the kernel.
  public var unsentCount: Int { output.count }

  /// How far the peer's host has taken the output; asks the kernel.
  public func progress() throws(Errno) -> PeerProgressMonitor.Progress {
    PeerProgressMonitor.Progress(acceptedByKernel: sentCount, try socket.outputQueue())
  }

  public func localAddress() throws(Errno) -> SocketAddress { try socket.localAddress() }

  /// TCP keep-alive, see `Socket.setKeepAlive`.
  public func setKeepAlive(idleSeconds: Int32, intervalSeconds: Int32, probes: Int32) throws(Errno)
  {
    try socket.setKeepAlive(
      idleSeconds: idleSeconds, intervalSeconds: intervalSeconds, probes: probes)
  }

  // MARK: - Writing

  /// Appends to the output, which leaves at the end of this turn. Ignored once closing began.
  ///
  /// Long bytes are not copied: their storage lives until the kernel has taken them.
  public func write(_ bytes: Bytes) {
    loop.preconditionOnLoop()
    guard acceptsOutput, !bytes.isEmpty else { return }
    output.append(bytes)
    outputGrew()
  }

  /// As `write(_: Bytes)`; empties `buffer`, whose storage is taken over where nothing waits.
  public func write(_ buffer: inout ByteBuffer) {
    loop.preconditionOnLoop()
    guard acceptsOutput, !buffer.isEmpty else { return buffer.removeAll() }
    output.append(&buffer)
    outputGrew()
  }

  /// As `write(_: Bytes)`, but leaves at once, from where it lies, unless other output waits: for
  /// who has gathered a turn's output by himself.
  public func send(_ bytes: Bytes) {
    loop.preconditionOnLoop()
    guard case .open = state, acceptsOutput, output.isEmpty, !bytes.isEmpty else {
      return write(bytes)
    }
    do {
      let sent = try unsafe bytes.withUnsafeBytes(sendSome).get() ?? 0
      sentCount += UInt64(sent)
      guard sent < bytes.count else { return }
      output.append(bytes.dropFirst(sent))
      setInterest(.writable, true)
      if unsentCount > watermarks.high { setCongested(true) }
    } catch {
      end(.failed(error))
    }
  }

  /// Sends the stream's end behind what is unsent, and goes on reading.
  public func shutdownOutput() {
    loop.preconditionOnLoop()
    guard acceptsOutput else { return }
    shutdownState = .requested
    loop.atIterationEnd { [self] in flush() }
  }

  private var acceptsOutput: Bool {
    switch state {
    case .connecting, .open: shutdownState == .notRequested
    case .flushing, .lingering, .closed: false
    }
  }

  private func outputGrew() {
    if !isCongested && unsentCount > watermarks.high { setCongested(true) }
    // While the kernel's buffer is full, writability continues the output.
    guard case .open = state, !interest.contains(.writable), !isFlushScheduled else { return }
    isFlushScheduled = true
    loop.atIterationEnd { [self] in
      isFlushScheduled = false
      flush()
    }
  }

  private func flush() {
    switch state {
    case .open, .flushing: break
    case .connecting, .lingering, .closed: return
    }
    while !output.isEmpty {
      do {
        guard let sent = try unsafe output.withFirstChunk(sendSome).get() else { break }
        output.consume(sent)
        sentCount += UInt64(sent)
      } catch {
        return end(.failed(error))
      }
    }
    setInterest(.writable, unsentCount > 0)
    if isCongested && unsentCount <= watermarks.low { setCongested(false) }
    if case .flushing = state, unsentCount == 0 { startLinger() }
    if shutdownState == .requested, isOpen, unsentCount == 0 { sendEnd() }
  }

  /// How many of these bytes the kernel has taken; nil while it takes none.
  private func sendSome(_ bytes: UnsafeRawBufferPointer) -> Result<Int?, Errno> {
    do throws(Errno) {
      // Safety: the kernel reads the borrowed bytes during the call.
      return .success(try unsafe socket.send(bytes))
    } catch {
      return .failure(error)
    }
  }

  private func setCongested(_ congested: Bool) {
    isCongested = congested
    delegate?.congestionChanged(self)
  }

  // MARK: - Reading

  /// Reads no more until `resumeReading`: the kernel's buffer fills, then the peer's.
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
    // Drained without the user, so that the end is sent cleanly.
    case .flushing, .lingering: setInterest(.readable, !hasPeerClosed)
    case .connecting, .closed: break
    }
  }

  private func setInterest(_ part: Epoll.Readiness, _ on: Bool) {
    guard interest.contains(part) != on, !isClosed else { return }
    if on { interest.insert(part) } else { interest.remove(part) }
    loop.update(socket.rawValue, interest)
  }

  private var isClosed: Bool {
    if case .closed = state { return true }
    return false
  }

  public func ready(_ readiness: Epoll.Readiness) {
    if case .connecting = state { return finishConnecting() }
    if readiness.contains(.failed) {
      do {
        try socket.pendingError()
      } catch {
        return end(.failed(error))
      }
    }
    if interest.contains(.readable) && !readiness.isDisjoint(with: [.readable, .hungUp]) {
      read()
    } else if readiness.contains(.hungUp) {
      // Both directions are gone, and nobody wants to read: epoll would report it for ever.
      return end(shutdownState == .sent ? .peer : .failed(.connectionReset))
    }
    if readiness.contains(.writable) { flush() }
  }

  private func finishConnecting() {
    if let timer { loop.cancel(timer) }
    timer = nil
    do {
      try socket.pendingError()
    } catch {
      return end(.failed(error))
    }
    state = .open
    interest = isReadingPaused ? [] : .readable
    loop.update(socket.rawValue, interest)
    delegate?.connected(self)
    flush()
  }

  private func read() {
    for _ in 0..<Bounds.readsPerIteration {
      guard interest.contains(.readable), !isClosed else { return }
      let count: Int?
      do {
        // Safety: the loop's buffer is used by one connection at a time, on the loop's thread.
        count = try unsafe socket.receive(into: loop.readBuffer)
      } catch {
        return end(.failed(error))
      }
      guard let count else { return }
      if count == 0 { return handleEndOfInput() }
      if case .open = state {
        let bytes = unsafe Bytes(Array(loop.readBuffer[..<count]))
        delegate?.received(bytes, on: self)
      } else {
        // Who sends reads, too, as far as one can tell.
        recordPeerActivity()
      }
      if unsafe count < loop.readBuffer.count { return }
    }
  }

  private func handleEndOfInput() {
    hasPeerClosed = true
    setInterest(.readable, false)
    switch state {
    case .open: delegate?.peerClosed(self)
    case .lingering: end(.local)
    case .connecting, .flushing, .closed: break
    }
  }

  // MARK: - Closing

  /// Sends what is unsent and the stream's end, then closes. A peer may take its time to read: it
  /// is cut off where it takes nothing at all.
  public func close() {
    loop.preconditionOnLoop()
    switch state {
    case .connecting: end(.local)
    case .open:
      state = .flushing
      closeMonitor = PeerProgressMonitor(at: loop.now)
      scheduleCloseCheck()
      updateReadInterest()
      loop.atIterationEnd { [self] in flush() }
    case .flushing, .lingering, .closed: break
    }
  }

  /// Once a second from `close` to the end.
  private func scheduleCloseCheck() {
    timer = loop.schedule(after: Bounds.closeCheckInterval) { [self] in
      timer = nil
      if shouldKeepLingering() { scheduleCloseCheck() } else { end(.local) }
    }
  }

  private func shouldKeepLingering() -> Bool {
    guard let progress = try? self.progress() else { return false }
    let now = loop.now
    let isDelivered = progress.inFlightCount == 0 && progress.unsentCount == 0
    guard case .lingering = state, isDelivered else {
      return closeMonitor?.isPeerReading(progress, at: now) == true
    }
    if let since = deliveredAt {
      let isSilent = closeMonitor?.isSilent(for: Bounds.linger, at: now) == true
      return !isSilent && now - since < Bounds.lingerMax
    }
    deliveredAt = now
    // Its host has just taken the last of it.
    closeMonitor?.recordActivity(at: now)
    return true
  }

  private func recordPeerActivity() { closeMonitor?.recordActivity(at: loop.now) }

  /// Closes at once; what is unsent is lost.
  public func abort() {
    loop.preconditionOnLoop()
    end(.local)
  }

  private func startLinger() {
    guard !hasPeerClosed else { return end(.peer) }
    state = .lingering
    if shutdownState != .sent { sendEnd() }
  }

  private func sendEnd() {
    shutdownState = .sent
    do {
      try socket.shutdownWrite()
    } catch {
      end(.failed(error))
    }
  }

  private func end(_ reason: TCPCloseReason) {
    guard !isClosed else { return }
    let shouldDrain = drainsInputOnClose && isOpen && reason != .local
    state = .closed
    if let timer { loop.cancel(timer) }
    timer = nil
    loop.deregister(socket.rawValue)
    output = UnsentOutput()
    // The user may be in the middle of a call to this connection.
    loop.submitLocally { [self] in
      if shouldDrain { drainInput() }
      let last = delegate
      delegate = nil
      last?.closed(self, because: reason)
    }
  }

  private func drainInput() {
    do {
      // Safety: as in `read`.
      while let count = try unsafe socket.receive(into: loop.readBuffer), count > 0 {
        delegate?.received(unsafe Bytes(Array(loop.readBuffer[..<count])), on: self)
      }
    } catch {
      // The kernel tells behind the last byte why the connection broke, which is known already.
    }
  }
}
