import Base
import JSON
import NetworkModel
public import Objects
public import ReconcilerKit

/// Allows a deleted pod to stop as soon as no proxy sends new connections to it.
///
///     dispatcher   sends the deletion to the node, with `drainSeconds`: the node waits
///     network      marks the pod's endpoints as terminating under /network/
///     drain        writes /network/drains/<uid>, at revision R
///     each proxy   reads that key after the endpoint changes, and acknowledges R
///     drain        removes `drainSeconds` and the key: the node stops the pod
///
/// A node that evicts a pod or shuts down starts this itself: it reports the pod as not ready and
/// as a `DisruptionTarget`, and waits for `drained`.
///
/// The node enforces the timeout itself, so a failure here only delays the pod until that timeout.
public struct DrainReconciler: Reconciler {
  public let name = "drain"
  public let collections: [KeyCollection] = [
    .objects(.node), .objects(.pod), .objects(.service), .network, .nodes,
  ]

  public init() {}

  // MARK: - Watched changes

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old else { return [] }
    switch object.key {
    case .object(let key):
      return key.kind == .pod ? Self.drainKeys(ofTerminating: [old, new].compactMap(\.self)) : []
    case .desiredPod(_, let uid):
      return Self.drainKeys(ofTerminating: [object, view.object(uid: uid)].compactMap(\.self))
    case .drain: return [.key(object.key)]
    case .record(.endpoints):
      let current = new?.endpoints ?? []
      let removed =
        current.filter { $0.state == .terminating } + Set(old?.endpoints ?? []).subtracting(current)
      let nodes = Set(removed.compactMap(\.node)).sorted()
      return Self.drainKeys(ofTerminating: nodes.flatMap(view.pods(onNode:)))
    case .actualProxy:
      // The keys in `/network/drains/` sort before all other keys under `/network/`.
      let drains = view.objects(in: .network).prefix {
        $0.keyBytes.hasPrefix(EndpointDrainKey.prefix)
      }
      return drains.map { .key($0.key) }
    default: return []
    }
  }

  private static func drainKeys(ofTerminating pods: [StoredObject]) -> [WorkKey] {
    pods.filter { $0.meta.isBeingDeleted || $0.isBeingTerminatedByNode }.map {
      .key(.drain(uid: $0.meta.uid))
    }
  }

  // MARK: - Planning

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let drainKey) = key, case .drain(let uid) = drainKey else { return .nothing }
    let cleanup = view[drainKey].map { [WriteIntent.remove($0)] } ?? []
    guard let pod = view.object(uid: uid), let node = pod.pod?.node,
      let desired = view[.desiredPod(node: node, uid: uid)],
      let released = Self.desiredPodAfterDrain(desired, of: pod)
    else { return cleanup.isEmpty ? .nothing : ReconcilePlan([WriteStep(cleanup)]) }
    let release = ReconcilePlan([WriteStep([.put(desired.key, released, from: desired)] + cleanup)])
    let drain = PodTrafficDrainState(pod: pod, view: view)
    if let request = view[drainKey] {
      return drain.isAppliedByAllProxies(request.modRevision) ? release : .nothing
    }
    // For a deleted pod, the dispatcher has already made these two checks.
    if pod.isBeingTerminatedByNode {
      guard drain.isProxied else { return release }
      guard drain.awaitsAcknowledgements else { return .nothing }
    }
    guard drain.isRecorded else { return .nothing }
    return .singleWrite(.put(drainKey, JSONObject(), from: nil), guards: [.unchanged(desired)])
  }

  /// Returns the desired pod, changed to let the node stop the pod. Returns nil if the node is not
  /// waiting for proxies.
  private static func desiredPodAfterDrain(_ desired: StoredObject, of pod: StoredObject)
    -> JSONObject?
  {
    var released = desired.json.without(PodTrafficDrainState.delayField)
    if pod.isBeingTerminatedByNode, desired.json[PodTrafficDrainState.drainedField] == nil {
      released[PodTrafficDrainState.drainedField] = true
      return released
    }
    // A pod with a fixed delay does not wait for acknowledgements.
    let isWaiting =
      desired.json[PodTrafficDrainState.delayField]?.int64 == PodTrafficDrainState.secondsMax
    return pod.meta.isBeingDeleted && isWaiting ? released : nil
  }
}
