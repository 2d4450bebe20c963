import Base
import JSON
import Objects
import ReconcilerKit

/// Computes `renewTime` for the Leases of nodes that keep a heartbeat in the store instead of
/// writing a time every few seconds.
///
/// Such a Lease is stored without `renewTime`. When a node stops responding, the store removes its
/// heartbeat and its Ready condition becomes Unknown. Until then `renewTime` is the current time,
/// and afterwards the time of that transition. The resourceVersion does not change, and watches
/// report no renewals.
enum HeartbeatLease {
  /// Returns the Lease with its `renewTime`, or any other object unchanged.
  static func withRenewTime(
    _ object: StoredObject, in view: ClusterView, now: WallTime
  ) -> StoredObject {
    guard case .object(let key) = object.key, key.kind == .lease,
      key.namespace == ClusterView.nodeLeaseNamespace,
      CoordinationV1.Lease(object).spec.renewTime == nil,
      let node = view[ObjectKey(.node, name: key.name)], let renewTime = lastHeartbeat(node, now)
    else { return object }
    var lease = CoordinationV1.Lease(object)
    lease.spec.renewTime = renewTime
    return StoredObject(
      key: object.key, json: lease.json, createRevision: object.createRevision,
      modRevision: object.modRevision, lease: object.lease)
  }

  static func withRenewTime(_ state: ObjectAtRevision, in view: ClusterView, now: WallTime)
    -> ObjectAtRevision
  {
    guard state.key.kind == .lease, let object = state.object else { return state }
    return ObjectAtRevision(withRenewTime(object, in: view, now: now)) ?? state
  }

  static func withRenewTime(
    _ items: ListResponseItems, of kind: Kind, in view: ClusterView, now: WallTime
  ) -> ListResponseItems {
    guard kind == .lease else { return items }
    switch items {
    case .objects(let objects):
      return .objects(withRenewTime(objects, of: kind, in: view, now: now))
    case .states(let states):
      return .states(states.map { withRenewTime($0, in: view, now: now) }[...])
    }
  }

  static func withRenewTime(
    _ objects: ArraySlice<StoredObject>, of kind: Kind, in view: ClusterView, now: WallTime
  ) -> ArraySlice<StoredObject> {
    guard kind == .lease else { return objects }
    return objects.map { withRenewTime($0, in: view, now: now) }[...]
  }

  /// Returns nil for a node that has not reported a Ready condition.
  private static func lastHeartbeat(_ node: StoredObject, _ now: WallTime) -> WallTime? {
    guard let ready = CoreV1.Node(node).status.conditions["Ready"] else { return nil }
    return ready.status == "Unknown" ? ready.lastTransitionTime : now
  }
}
