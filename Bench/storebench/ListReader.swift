import EtcdAPI
import EventLoop
import Linux
import Synchronization

/// Reads several long lists at once, each on a connection of its own, and drops them.
///
/// It has its own thread, so that the time for their bytes is not counted into another call's.
final class ListReader: Sendable {
  private let outcome = Mutex<Result<Void, any Error>?>(nil)

  init(_ list: RangeRequest, count: Int, from endpoint: SocketAddress) throws {
    try Thread.start(name: "lists") { [self] in
      let result = Result { try Self.read(list, count: count, from: endpoint) }
      outcome.withLock { $0 = result }
    }
  }

  /// Returns whether all lists have come, and throws if one has failed.
  func isDone() throws -> Bool {
    try outcome.withLock { $0 }?.get() != nil
  }

  private static func read(_ list: RangeRequest, count: Int, from endpoint: SocketAddress) throws {
    let loop = try EventLoop()
    let connections = try (0..<count).map { _ in try CallConnection(to: endpoint, loop: loop) }
    defer { for connection in connections { connection.close() } }
    let calls = try connections.map { try $0.start(.range, list, keepsResponse: false) }
    for (connection, call) in zip(connections, calls) { try connection.finish(call) }
  }
}
