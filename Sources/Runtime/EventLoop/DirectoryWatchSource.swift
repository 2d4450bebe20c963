import Base
public import Linux

/// Changes in folders as events of a loop.
///
/// Linux allows a user 128 inotify instances by default. Where none is left, twice a second
/// "anything may have changed" is told instead.
public final class DirectoryWatchSource: EventSource {
  private let loop: EventLoop
  private let watch: DirectoryWatch?
  /// Of `watch`.
  private let descriptor: Int32?
  private let handler: ([Change]) -> Void
  private var polling: RepeatingTimer?

  private static let pollingInterval = Duration.milliseconds(500)

  /// Names one folder.
  public enum Token: Hashable, Sendable {
    case watched(DirectoryWatch.Token)
    case polled(directory: String)
  }

  public struct Change: Hashable, Sendable {
    /// Nil where nobody knows: anything may have changed.
    public let directory: Token?
    public let name: String
  }

  /// The loop holds the source until `close`.
  public init(loop: EventLoop, handler: @escaping ([Change]) -> Void) throws(Errno) {
    self.loop = loop
    self.handler = handler
    do throws(Errno) {
      let watch = try DirectoryWatch()
      descriptor = watch.rawValue
      self.watch = consume watch
    } catch {
      guard error == .tooManyOpenFiles else { throw error }
      descriptor = nil
      watch = nil
    }
    if let descriptor {
      try loop.register(descriptor, .readable, self)
    } else {
      poll()
    }
  }

  /// Changes are told late, because the user's inotify instances or watches are all taken.
  public var isPolling: Bool { polling != nil }

  private func poll() {
    guard polling == nil else { return }
    polling = loop.scheduleRepeating(every: Self.pollingInterval) { [self] in
      handler([Change(directory: nil, name: "")])
    }
  }

  /// The same folder again gives the same token. `writes`: every write is told, and names that are
  /// made.
  public func add(_ directory: String, writes: Bool = false) throws(Errno) -> Token {
    do throws(Errno) {
      if let token = try watch?.add(directory, writes: writes) { return .watched(token) }
    } catch {
      // What inotify_add_watch(2) says where the user has no watch left.
      guard error == .noSpace else { throw error }
      poll()
    }
    return .polled(directory: directory)
  }

  public func remove(_ token: Token) throws(Errno) {
    if case .watched(let token) = token { try watch?.remove(token) }
  }

  public func close() {
    polling?.cancel()
    polling = nil
    if let descriptor { loop.deregister(descriptor) }
  }

  public func ready(_ readiness: Epoll.Readiness) {
    do throws(Errno) {
      let changes = try watch?.readChanges() ?? []
      handler(changes.map { Change(directory: $0.directory.map(Token.watched), name: $0.name) })
    } catch {
      preconditionFailure("inotify: \(error)")
    }
  }
}
