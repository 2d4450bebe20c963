import Base
import JSON
import NetworkRecords
public import Objects
public import Registry

/// Lets a deleted pod stop as soon as no proxy chooses it for new connections any more.
///
///     dispatcher   tells the node of the deletion, with `drainSeconds`: the node waits
///     network      records the pod's endpoints as terminating
///     drain        writes /network/drains/<uid>, at revision R
///     each proxy   reads the key after those records, and acknowledges R
///     drain        removes `drainSeconds` and the key: the node stops the pod
///
/// The node counts the seconds itself, so whoever fails here only makes the pod wait them out.
public struct DrainReconciler: Reconciler {
  public let name = "drain"
  public let electsLeader = true
  public let collections: [Collection] = [
    .objects(.node), .objects(.pod), .objects(.service), .network, .nodes,
  ]

  public init() {}

  // MARK: - What matters

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let object = new ?? old else { return [] }
    switch object.key {
    case .object(let key): return key.kind == .pod ? Self.keys(ofDeleted: [object]) : []
    case .desiredPod: return Self.keys(ofDeleted: [object])
    case .drain: return [.key(object.key)]
    case .record(.endpoints):
      let present = new?.endpoints ?? []
      let leaving =
        present.filter { $0.state == .terminating } + Set(old?.endpoints ?? []).subtracting(present)
      let nodes = Set(leaving.compactMap(\.node)).sorted()
      return Self.keys(ofDeleted: nodes.flatMap(view.pods(onNode:)))
    case .actualProxy:
      // The drains' keys sort before those of all records.
      let drains = view.objects(in: .network).prefix { $0.key.bytes.hasPrefix(DrainKey.prefix) }
      return drains.map { .key($0.key) }
    case .record, .grant, .actualPod, .actualNode, .heartbeat, .candidate, .allocation,
      .desiredVolume, .actualVolume:
      return []
    }
  }

  private static func keys(ofDeleted pods: [StoredObject]) -> [WorkKey] {
    pods.filter(\.meta.isBeingDeleted).map { .key(.drain(uid: $0.meta.uid)) }
  }

  // MARK: - Planning

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard case .key(let place) = key, case .drain(let uid) = place else { return .nothing }
    guard let pod = view.object(uid: uid), pod.meta.isBeingDeleted, let node = pod.pod?.node,
      let desired = view[.desiredPod(node: node, uid: uid)],
      // A pod that waits for the fixed time asks no proxy.
      desired.json[PodDrain.field]?.int64 == PodDrain.secondsMax
    else { return view[place].map { Plan([Step([.remove($0)])]) } ?? .nothing }
    let drain = PodDrain(pod: pod, view: view)
    guard let request = view[place] else {
      guard drain.isRecorded else { return .nothing }
      return Plan([Step([.put(place, JSONObject(), from: nil)], guards: [.unchanged(desired)])])
    }
    guard drain.isAcknowledged(request.modRevision) else { return .nothing }
    let release = Intent.put(desired.key, desired.json.without(PodDrain.field), from: desired)
    return Plan([Step([release, .remove(request)])])
  }
}
