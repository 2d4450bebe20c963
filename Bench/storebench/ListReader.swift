import EtcdAPI
import EventLoop
import Linux
import Synchronization

/// Reads several large lists concurrently, each on its own connection, and discards them.
///
/// It has its own thread, so that reading them does not add to the latency of other calls.
final class ListReader: Sendable {
  private let outcome = Mutex<Result<Void, any Error>?>(nil)

  init(_ list: RangeRequest, count: Int, from endpoint: SocketAddress) throws {
    try Thread.start(name: "lists") { [self] in
      let result = Result { try Self.read(list, count: count, from: endpoint) }
      outcome.withLock { $0 = result }
    }
  }

  /// Returns whether all lists have been received, and throws if one has failed.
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
