public import Base
public import EtcdAPI
import Protobuf
import StoreClientCore

/// A backup as one member sends it: a bbolt file, and behind it its SHA-256.
///
/// No other member could go on where this one has stopped, so a lost connection ends the backup.
public struct StoreBackup: Sendable {
  let subscription: Subscription<Bytes?>

  /// Returns the file's next bytes, or nil behind the last ones.
  public func next() async throws(StoreError) -> Bytes? { try await subscription.inbox.next() }
}

/// The call behind a `StoreBackup`. Only the loop's thread uses it.
final class BackupStream {
  private let connections: ConnectionTable
  private var stream: (any MemberStream)?

  init(connections: ConnectionTable) { self.connections = connections }

  var owner: Inbox<Bytes?>.Owner {
    Inbox.Owner(
      begin: { [self] inbox in begin(inbox) }, cancel: { [self] in stream?.cancel() },
      hold: { [self] isHeld in if isHeld { stream?.pause() } else { stream?.resume() } })
  }

  private func begin(_ inbox: Inbox<Bytes?>) {
    do throws(CallFailure) {
      stream = try connections.connection(to: 0).open(.snapshot, SnapshotRequest().encoded) {
        inbox.take(Self.piece(in: $0))
      }
    } catch {
      inbox.take(Self.piece(in: .ended(error)))
    }
  }

  private static func piece(in event: StreamEvent) -> Result<Bytes?, StoreError> {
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
