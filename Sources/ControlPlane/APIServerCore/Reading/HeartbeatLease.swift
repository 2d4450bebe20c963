import Base
import JSON
import Objects
import ReconcilerKit

/// Fills in when a node was heard last, in the Leases of nodes that keep a heartbeat in the store
/// rather than write a time every few seconds.
///
/// Such a Lease is stored without `renewTime`. The store drops the heartbeat of a node that falls
/// silent, and the node's condition Ready is Unknown from then on: until then the answer's own time
/// is the last at which the node was there, afterwards the condition's. The Lease's resourceVersion
/// stays, and watches tell of no renewals.
enum HeartbeatLease {
  /// The object itself where it is none of these.
  static func withRenewTime(
    _ object: StoredObject, in view: ClusterView, now: WallTime
  ) -> StoredObject {
    guard case .object(let key) = object.key, key.kind == .lease,
      key.namespace == ClusterView.nodeLeaseNamespace, object.json["spec"]?["renewTime"] == nil,
      let node = view[ObjectKey(.node, name: key.name)],
      let renewTime = lastHeartbeat(node, now)
    else { return object }
    var json = object.json
    json.edit("spec") { $0["renewTime"] = .string(renewTime.rfc3339Micro) }
    return StoredObject(
      key: object.key, json: json, createRevision: object.createRevision,
      modRevision: object.modRevision, lease: object.lease)
  }

  /// The same of an object as it is at one of its revisions.
  static func withRenewTime(_ state: ObjectState, in view: ClusterView, now: WallTime)
    -> ObjectState
  {
    guard state.key.kind == .lease, let object = state.object else { return state }
    return ObjectState(withRenewTime(object, in: view, now: now)) ?? state
  }

  /// What a list of one kind tells.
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

  /// What a watch of one kind begins with.
  static func withRenewTime(
    _ objects: ArraySlice<StoredObject>, of kind: Kind, in view: ClusterView, now: WallTime
  ) -> ArraySlice<StoredObject> {
    guard kind == .lease else { return objects }
    return objects.map { withRenewTime($0, in: view, now: now) }[...]
  }

  /// Nil for a node that has not said how it is.
  private static func lastHeartbeat(_ node: StoredObject, _ now: WallTime) -> WallTime? {
    let conditions = node.json["status"]?["conditions"]?.array ?? []
    guard let ready = conditions.first(where: { $0["type"] == "Ready" }) else { return nil }
    guard ready["status"] == "Unknown" else { return now }
    return ready["lastTransitionTime"]?.string.flatMap(WallTime.init(rfc3339:))
  }
}
