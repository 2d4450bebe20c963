import Base
import EtcdAPI

/// Tracks the position of a watch, so that a new stream can resume right after the last delivered
/// event.
struct WatchCursor: Hashable, Sendable {
  enum WatchAction: Hashable, Sendable {
    case deliver(WatchBatch)
    case created(revision: Int64)
    /// This member cannot serve the watch now, so try another one.
    case reconnect
    case fail(StoreError)
  }

  /// The request for the next stream. Its start revision advances as events are delivered.
  private(set) var request: WatchCreateRequest
  var plantedBug: ClientPlantedBug?

  init(_ request: WatchCreateRequest) {
    self.request = request
  }

  mutating func handleResponse(_ response: WatchResponse) -> WatchAction {
    let revision = response.header?.revision ?? 0
    if response.canceled { return .forCanceledResponse(response) }
    if response.created {
      // Pin a watch that starts "now" to this revision, so that the next stream misses no events.
      if request.startRevision == 0 { request.startRevision = revision + 1 }
      return .created(revision: revision)
    }
    if let last = response.events.last?.kv?.modRevision {
      request.startRevision = max(request.startRevision, last + 1)
      if plantedBug.is(.lastEventRepeated) { request.startRevision = last }
    } else {
      // A progress notification: all events up to the header's revision were delivered.
      request.startRevision = max(request.startRevision, revision + 1)
    }
    return .deliver(WatchBatch(response))
  }
}

extension WatchCursor.WatchAction {
  fileprivate static func forCanceledResponse(_ response: WatchResponse) -> WatchCursor.WatchAction
  {
    if response.compactRevision > 0 { return .fail(.compacted(oldest: response.compactRevision)) }
    let knownStatuses: [EtcdStatus] = [
      .permissionDenied, .invalidAuthToken, .userNameEmpty, .authRevisionOld, .futureRevision,
    ]
    // etcd puts "rpc error: code = ... desc = " before the text.
    if let status = knownStatuses.first(where: { response.cancelReason.hasSuffix(bytes: $0.text) })
    {
      return .fail(.status(status))
    }
    switch response.cancelReason {
    case EtcdStatus.noLeader.text, EtcdStatus.leaderChanged.text, EtcdStatus.stopped.text:
      return .reconnect
    case EtcdStatus.compacted.text: return .fail(.compacted(oldest: 0))
    default: return .fail(.watchCanceled(reason: response.cancelReason))
    }
  }
}
