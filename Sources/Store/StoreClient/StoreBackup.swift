public import Base
public import EtcdAPI
import Protobuf
import StoreClientCore
import Synchronization

/// A backup streamed from one member: a bbolt file followed by its SHA-256.
///
/// Another member cannot resume the stream, so a lost connection ends the backup.
public struct StoreBackup: Sendable {
  private let state = State()
  private let open: @Sendable () async throws(StoreError) -> Subscription<Bytes?>

  private final class State: Sendable {
    let subscription = Mutex<Subscription<Bytes?>?>(nil)
  }

  init(open: @escaping @Sendable () async throws(StoreError) -> Subscription<Bytes?>) {
    self.open = open
  }

  public func next() async throws(StoreError) -> Bytes? {
    if let subscription = state.subscription.withLock({ $0 }) {
      return try await subscription.queue.next()
    }
    let subscription = try await open()
    state.subscription.withLock { $0 = subscription }
    return try await subscription.queue.next()
  }
}

/// The gRPC stream of a `StoreBackup`. Used only on the event loop's thread.
final class BackupStream {
  private let connections: ConnectionTable
  private let token: String?
  private var stream: (any MemberStream)?

  init(connections: ConnectionTable, token: String?) {
    self.connections = connections
    self.token = token
  }

  var producer: ResultQueue<Bytes?>.Producer {
    ResultQueue.Producer(
      start: { [self] inbox in start(inbox) }, cancel: { [self] in stream?.cancel() },
      setPaused: { [self] isPaused in if isPaused { stream?.pause() } else { stream?.resume() } })
  }

  private func start(_ inbox: ResultQueue<Bytes?>) {
    do throws(CallFailure) {
      let connection = try connections.connection(to: 0)
      stream = connection.openStream(.snapshot, SnapshotRequest().encoded, token: token) {
        inbox.deliver(Self.chunk(in: $0))
      }
    } catch {
      inbox.deliver(Self.chunk(in: .ended(error)))
    }
  }

  private static func chunk(in event: StreamEvent) -> Result<Bytes?, StoreError> {
    switch event {
    case .message(let message):
      Result { () throws(ProtobufError) -> Bytes? in try SnapshotResponse(decoding: message).blob }
        .mapError(StoreError.malformedResponse)
    case .ended(nil): .success(nil)
    case .ended(.status(let status)?): .failure(.status(status))
    case .ended(.notSent(let cause)?), .ended(.lost(let cause)?): .failure(.timedOut(cause: cause))
    case .ended(.deadline?): .failure(.timedOut(cause: nil))
    case .ended(.credentials(let path, let reason)?):
      .failure(.credentials(path: path, reason: reason))
    }
  }
}
