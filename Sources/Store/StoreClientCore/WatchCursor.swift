import Base
import EtcdAPI

/// What a watch has delivered, so that a new stream can go on exactly behind it.
struct WatchCursor: Hashable, Sendable {
  enum Step: Hashable, Sendable {
    case deliver(WatchBatch)
    /// The member took the watch.
    case created(revision: Int64)
    /// This member cannot serve the watch now: ask another one.
    case reconnect
    case fail(StoreError)
  }

  /// What to ask a member for next: the start revision moves with what was delivered.
  private(set) var request: WatchCreateRequest
  var plantedBug: ClientPlantedBug?

  init(_ request: WatchCreateRequest) {
    self.request = request
  }

  mutating func advance(_ response: WatchResponse) -> Step {
    let revision = response.header?.revision ?? 0
    if response.canceled { return .cancel(response) }
    if response.created {
      // "From now on" must not become a later now on the next stream.
      if request.startRevision == 0 { request.startRevision = revision + 1 }
      return .created(revision: revision)
    }
    if let last = response.events.last?.kv?.modRevision {
      request.startRevision = max(request.startRevision, last + 1)
      if plantedBug.is(.lastEventRepeated) { request.startRevision = last }
    } else {
      // Progress: everything up to the header's revision was delivered.
      request.startRevision = max(request.startRevision, revision + 1)
    }
    return .deliver(WatchBatch(response))
  }
}

extension WatchCursor.Step {
  fileprivate static func cancel(_ response: WatchResponse) -> WatchCursor.Step {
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
