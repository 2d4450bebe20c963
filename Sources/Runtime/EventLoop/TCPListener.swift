internal import Base
public import Linux

/// A listening socket on a loop.
///
/// It closes connections that would use the last descriptors of the process, which needs those for
/// its own files and outgoing connections.
public final class TCPListener: EventSource {
  private let loop: EventLoop
  private let socket: Socket
  private let accept: (consuming Socket, SocketAddress) -> Void
  private var isRegistered = false
  private var pause: LoopTimer?

  /// The listening address, with the port that the kernel chose if 0 was requested.
  public let address: SocketAddress

  public var priority = Priority.client
  /// Called for each connection that is closed for lack of descriptors.
  public var onRejection: () -> Void = {}

  /// The priority of a listener when file descriptors run low. The process reserves some
  /// descriptors, and a listener must leave `rawValue` quarters of that reserve free. Listeners
  /// with higher values therefore stop accepting first.
  public enum Priority: UInt64, Sendable {
    case client = 4
    case health = 3
    case peer = 2
  }

  private enum AcceptLimits {
    /// The minimum number of descriptors that client connections may not use. The reserve is the
    /// greater of this and an eighth of the process limit, but at most half of the limit.
    static let reservedMin: UInt64 = 256
    /// The maximum connections accepted per loop iteration, so that a flood cannot starve others.
    static let acceptsPerIteration = 64
    /// How long accepting pauses after descriptors or memory ran out.
    static let pause = Duration.milliseconds(100)
  }

  /// Starts listening and passes each connection to `accept`. The loop retains the listener until
  /// `close`. For `families` and `bindsFreely`, see `Socket.listen`.
  public convenience init(
    on address: SocketAddress, families: ListeningFamilies = .both, bindsFreely: Bool = false,
    loop: EventLoop, accept: @escaping (consuming Socket, SocketAddress) -> Void
  ) throws(Errno) {
    let socket = try Socket.listen(on: address, families: families, bindsFreely: bindsFreely)
    try self.init(socket, at: address.host, loop: loop, accept: accept)
  }

  /// Accepts connections from a socket that is already listening. `host` is the address to report.
  /// It is passed separately because a wildcard socket of one address family may serve both
  /// families.
  public init(
    _ socket: consuming Socket, at host: SocketHost, loop: EventLoop,
    accept: @escaping (consuming Socket, SocketAddress) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.accept = accept
    self.socket = socket
    address = SocketAddress(host, port: try self.socket.localAddress().port)
    try loop.register(self.socket.rawValue, .readable, self)
    isRegistered = true
  }

  /// Stops accepting. The port is freed when the last reference is released.
  public func close() {
    loop.preconditionOnLoop()
    if let pause = pause.take() { loop.cancel(pause) }
    if isRegistered { loop.deregister(socket.rawValue) }
    isRegistered = false
  }

  public func handleReadiness(_ readiness: Epoll.Readiness) {
    let descriptorsMax = descriptorsMax()
    for _ in 0..<AcceptLimits.acceptsPerIteration {
      guard isRegistered, pause == nil else { return }
      do {
        guard let accepted = try socket.accept() else { return }
        let peer = accepted.peer
        let connection = accepted.takeSocket()
        // The kernel assigns the lowest free descriptor number, so the number shows how many
        // descriptors are in use.
        if connection.rawValue < descriptorsMax { accept(connection, peer) } else { onRejection() }
      } catch .tooManyOpenFiles, .tooManyOpenFilesInSystem, .outOfMemory {
        // Readiness is level-triggered, so without a pause the loop would spin.
        pauseAccepting()
      } catch {
        // The connection ended before it was accepted (accept(2)). Others may still be queued.
        continue
      }
    }
  }

  /// Returns the lowest descriptor number that this listener rejects. The process limit is read
  /// each time, since prlimit(1) can change it.
  private func descriptorsMax() -> Int32 {
    guard let limit = try? Machine.openFilesLimit().soft else { return .max }
    let reserved = min(limit / 2, max(limit / 8, AcceptLimits.reservedMin))
    return Int32(clamping: limit - reserved / 4 * priority.rawValue)
  }

  private func pauseAccepting() {
    loop.updateInterest(socket.rawValue, [])
    pause = loop.schedule(after: AcceptLimits.pause) { [self] in
      pause = nil
      loop.updateInterest(socket.rawValue, .readable)
    }
  }
}
