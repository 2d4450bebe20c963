public import Base
public import Linux

/// Delivers signals as events on a loop. Create it before starting any thread, or that thread will
/// receive the signals.
public final class SignalSource: EventSource {
  private let loop: EventLoop
  private let descriptor: SignalDescriptor
  private let handler: (Signal) -> Void

  /// Starts delivering the signals to `handler`. The loop retains this object until `close`.
  public init(
    _ signals: [Signal], loop: EventLoop, handler: @escaping (Signal) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.handler = handler
    descriptor = try SignalDescriptor(signals)
    try loop.register(descriptor.rawValue, .readable, self)
  }

  public func close() {
    loop.deregister(descriptor.rawValue)
  }

  public func handleReadiness(_ readiness: Epoll.Readiness) {
    do { while let signal = try descriptor.readSignal() { handler(signal) } } catch {
      preconditionFailure("signalfd: \(error)")
    }
  }
}

/// Calls a handler once when a process exits. The process need not be a child.
public final class ProcessWatcher: EventSource {
  private let loop: EventLoop
  private let descriptor: ProcessDescriptor
  private let handler: () -> Void
  private var isRegistered = false

  /// Throws `noProcess` if the pid does not exist. The caller must still reap a child.
  public init(pid: Int32, loop: EventLoop, onExit handler: @escaping () -> Void) throws(Errno) {
    self.loop = loop
    self.handler = handler
    descriptor = try ProcessDescriptor(pid: pid)
    try loop.register(descriptor.rawValue, .readable, self)
    isRegistered = true
  }

  /// Signals the process through its descriptor, so a later process with the same pid is never
  /// affected.
  public func signal(_ signal: Signal) throws(Errno) {
    try descriptor.signal(signal)
  }

  public func cancel() {
    if isRegistered { loop.deregister(descriptor.rawValue) }
    isRegistered = false
  }

  public func handleReadiness(_ readiness: Epoll.Readiness) {
    cancel()
    handler()
  }
}

/// Reads a descriptor on a loop, such as a child's output or a terminal's input.
public final class ReadSource: EventSource {
  private let loop: EventLoop
  private let descriptor: FileDescriptor
  private let handler: (Result<Bytes, Errno>) -> Void
  private var isRegistered = false

  /// Takes ownership of a descriptor that epoll supports (pipe, terminal, socket). `handler`
  /// receives the data. Empty bytes mean end of file; no calls follow that or a failure.
  public init(
    _ descriptor: consuming FileDescriptor, loop: EventLoop,
    handler: @escaping (Result<Bytes, Errno>) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.descriptor = descriptor
    self.handler = handler
    try self.descriptor.setNonblocking()
    try loop.register(self.descriptor.rawValue, .readable, self)
    isRegistered = true
  }

  public func cancel() {
    if isRegistered { loop.deregister(descriptor.rawValue) }
    isRegistered = false
  }

  public func handleReadiness(_ readiness: Epoll.Readiness) { _ = readOnce() }

  /// Reads the available data immediately, up to the capacity of a pipe, without waiting for a
  /// readiness event.
  public func readAvailable() {
    for _ in 0..<5 where isRegistered { guard readOnce() else { return } }
  }

  /// Reads once and calls the handler. Returns false if the read would block.
  private func readOnce() -> Bool {
    do {
      let bytes = try descriptor.read(16384)
      if bytes.isEmpty { cancel() }
      handler(.success(bytes))
    } catch .wouldBlock {
      return false
    } catch {
      cancel()
      handler(.failure(error))
    }
    return true
  }
}
