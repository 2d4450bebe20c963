import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit

/// Reads the store's entire history from its first revision, across reconnections, and passes it to
/// the checkers.
struct StoreHistoryObserver {
  private(set) var view = ClusterView()
  private(set) var revision: Int64 = 1

  static let watch = WatchCreateRequest(
    key: Bytes([0]), rangeEnd: KeyRanges.unbounded, startRevision: 1)

  /// Applies the events and calls `onRevision` after each revision, in order. `times` has the time
  /// at which each revision was first applied.
  mutating func applyEvents(
    _ events: [Event], times: [Instant], txnTracker: inout TxnTracker,
    onRevision: (ObservedRevision) -> Void
  ) throws(JSONError) {
    var rest = events[...]
    while let first = rest.first?.kv?.modRevision {
      let group = Array(rest.prefix { $0.kv?.modRevision == first })
      rest = rest.dropFirst(group.count)
      var before: [Bytes: Int64] = [:]
      for key in group.compactMap({ $0.kv?.key }) {
        before[key] = StoreKey(key).flatMap { view[$0] }?.modRevision ?? 0
      }
      var changes: [ObservedRevision.Change] = []
      for event in group {
        if let change = try apply(event) { changes.append(change) }
      }
      revision = first
      onRevision(
        ObservedRevision(
          revision: first, at: times[Int(first)], changes: changes, view: view,
          authors: txnTracker.matchingTxns(of: first, group, before: before)))
    }
  }

  private mutating func apply(_ event: Event) throws(JSONError) -> ObservedRevision.Change? {
    guard let kv = event.kv, let key = StoreKey(kv.key) else { return nil }
    guard event.type == .put else {
      return ObservedRevision.Change(key: key, old: view.remove(key), new: nil, bytes: 0)
    }
    // The values of leader election and heartbeat keys carry no information.
    var json: JSONObject? = JSONObject()
    switch key {
    case .object, .desiredPod, .actualPod, .actualNode:
      json = try JSONValue(parsing: kv.value).object
    case .grant, .heartbeat, .candidate, .policy, .balancer, .allocation, .actualProxy,
      .actualBalancer, .desiredIngress, .actualIngress, .desiredVolume, .actualVolume,
      .record, .drain:
      break
    }
    let object = StoredObject(
      key: key, json: json ?? JSONObject(), createRevision: kv.createRevision,
      modRevision: kv.modRevision, lease: kv.lease)
    return ObservedRevision.Change(
      key: key, old: view.put(object), new: object, bytes: kv.value.count)
  }
}
