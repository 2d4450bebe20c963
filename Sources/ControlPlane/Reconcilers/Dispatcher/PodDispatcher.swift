import JSON
public import Objects
public import ReconcilerKit

/// Sends pods to their nodes. For every bound pod, it writes a desired pod (see
/// `DesiredPodRecordBuilder`) to `/nodes/<node>/desired/pods/<uid>`, and lets the node read the
/// pod's ConfigMaps and Secrets (`NodeReadGrants`).
///
/// It uses no leader election, so a failover never delays a pod's start. Each write requires the
/// pod to be unchanged or still absent, so all replicas may run concurrently and on stale caches.
public struct PodDispatcher: Reconciler {
  public let name = "dispatcher"
  public let electsLeader = false
  public let collections: [KeyCollection]

  /// `kinds` lists the kinds that can exist in the cluster.
  public init(kinds: [Kind] = Kind.all) {
    let read: [Kind] = [
      .csiDriver, .namespace, .node, .persistentVolume, .persistentVolumeClaim, .pod,
      .resourceClaim, .runtimeClass,
      .service,
    ]
    collections = read.filter(kinds.contains).map(KeyCollection.objects) + [.nodes]
  }

  // MARK: - Watched changes

  public func affectedKeys(
    old: StoredObject?, new: StoredObject?, in view: ClusterView
  ) -> [WorkKey] {
    guard let object = new ?? old else { return [] }
    var keys: [StoreKey] = []
    switch object.key {
    case .object(let key) where key.kind == .pod:
      if let old, let new, Self.keepsDesiredPod(from: old, to: new, in: view) { break }
      keys = [old, new].compactMap { $0.flatMap(Self.desiredPodKey) }
      if keys.count == 2, keys[0] == keys[1] { keys.removeLast() }
    case .object(let key) where new == nil: keys = Self.grantKeys(ofDeleted: key, in: view)
    case .object(let key):
      if key.kind == .node, old?.meta.labels == object.meta.labels { break }
      keys = Self.pods(dependingOn: object, key, in: view).compactMap(Self.desiredPodKey)
    case .desiredPod(let node, let uid):
      keys =
        [object.key] + NodeReadGrants(node: node, view: view).grantKeys(ofDesired: object, uid: uid)
    case .grant: keys = [object.key]
    case .actualNode(let node):
      guard let new, old.map(DesiredPodRecordBuilder.agentExpandsServiceLinks) ?? true,
        !DesiredPodRecordBuilder.agentExpandsServiceLinks(new)
      else { break }
      keys = view.pods(onNode: node).compactMap(Self.desiredPodKey)
    default: break
    }
    return keys.map(WorkKey.key)
  }

  /// Returns whether a change of a dispatched pod, usually of its status, leaves its desired pod as
  /// it is. The status matters only for claims and for the reason of a deletion.
  private static func keepsDesiredPod(
    from old: StoredObject, to new: StoredObject, in view: ClusterView
  ) -> Bool {
    let (before, after) = (old.meta, new.meta)
    guard let node = new.pod?.node, node == old.pod?.node, before.uid == after.uid,
      !before.isBeingDeleted, !after.isBeingDeleted,
      view[.desiredPod(node: node, uid: after.uid)] != nil
    else { return false }
    // The JSON is compared, because `String` equates canonically equivalent text.
    let (oldPod, newPod) = (CoreV1.Pod(old), CoreV1.Pod(new))
    return oldPod.metadata.labels == newPod.metadata.labels
      && oldPod.metadata.annotations == newPod.metadata.annotations
      && oldPod.metadata.ownerReferences == newPod.metadata.ownerReferences && !old.hasClaims
      && !new.hasClaims
      && oldPod.spec == newPod.spec
  }

  private static func desiredPodKey(of pod: StoredObject) -> StoreKey? {
    guard let node = pod.pod?.node, !node.isEmpty else { return nil }
    let desiredKey = StoreKey.desiredPod(node: node, uid: pod.meta.uid)
    // An empty node name, or one with a slash, would produce a key of another node.
    return StoreKey(desiredKey.bytes) == desiredKey ? desiredKey : nil
  }

  /// Returns the pods whose desired state may need data from this object.
  private static func pods(
    dependingOn object: StoredObject, _ key: ObjectKey, in view: ClusterView
  ) -> [StoredObject] {
    func consumerPods(ofClaim claim: ObjectKey) -> [StoredObject] {
      Array(view.members(of: .users(ofClaim: claim)))
    }
    return switch key.kind {
    case .persistentVolumeClaim, .resourceClaim: consumerPods(ofClaim: key)
    case .persistentVolume: PersistentVolume(object)?.claimKey.map(consumerPods) ?? []
    case .node: view.pods(onNode: key.name).filter { $0.pod?.claims.isEmpty == false }
    case .csiDriver:
      view.objects(.pod).filter { pod in
        desiredPodKey(of: pod).flatMap { view[$0] }.map {
          DesiredPodRecordBuilder.csiDriverNames(of: $0.json).contains(key.name)
        } == true
      }
    case .runtimeClass:
      view.objects(.pod).filter { CoreV1.Pod($0).spec.runtimeClassName == key.name }
    default: []
    }
  }

  private static func grantKeys(ofDeleted deleted: ObjectKey, in view: ClusterView) -> [StoreKey] {
    switch deleted.kind {
    case .namespace: view.members(of: .grants(namespace: deleted.name)).map(\.key)
    case .node:
      view.entries(ofNode: deleted.name).map(\.key).filter {
        if case .grant = $0 { true } else { false }
      }
    default: []
    }
  }

  // MARK: - Plans

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    if case .key(.grant(let node, let bytes)) = key, case .object(let source)? = StoreKey(bytes) {
      return NodeReadGrants(node: node, view: view).planGrantSync(source)
    }
    guard case .key(let desiredKey) = key, case .desiredPod(let node, let uid) = desiredKey else {
      return .nothing
    }
    let existing = view[desiredKey]
    if let pod = view.object(uid: uid), pod.objectKey?.kind == .pod, pod.pod?.node == node {
      // A pod that reached a terminal phase before it was sent to its node must not start now.
      let isFinished = pod.pod?.isTerminal == true && !pod.meta.isBeingDeleted
      // Mirror pods are not sent, because a node reads its static pods from manifest files.
      if existing == nil, isFinished || MirrorPodReconciler.staticPodUID(of: pod) != nil {
        return .nothing
      }
      // An unreadable desired pod appears as an empty one, and is written again.
      let previous = existing?.json.isEmpty == false ? existing?.json : nil
      let desired = DesiredPodRecordBuilder(pod, on: node, previous: previous, in: view)
      // An equivalent stored value with another encoding is not rewritten.
      if existing?.json.isEquivalent(to: desired.value, of: .pod) == true { return .nothing }
      let grants = NodeReadGrants(node: node, view: view).missingGrantIntents(for: pod, uid: uid)
      return ReconcilePlan([
        WriteStep(
          grants + [.put(desiredKey, desired.value, from: existing)], guards: desired.preconditions)
      ]
      )
    }
    guard let existing else { return .nothing }
    if existing.json.isEmpty {
      // The value is unreadable and gives no pod name, so only the cache can show the pod is gone.
      guard view.unreadableObjects(.pod).isEmpty else { return .nothing }
      guard view.syncedRevision >= existing.modRevision else {
        return .waiting(for: existing.modRevision)
      }
    }
    return .singleWrite(
      .remove(existing), guards: Self.podAbsencePreconditions(of: existing, in: view))
  }

  /// Returns guards that the pod is still deleted, or replaced by another with the same name,
  /// because the cache may be stale.
  private static func podAbsencePreconditions(of existing: StoredObject, in view: ClusterView)
    -> [StepPrecondition]
  {
    let meta = existing.meta
    guard !meta.namespace.isEmpty, !meta.name.isEmpty else { return [] }
    return [
      .unchangedOrAbsent(ObjectKey(.pod, namespace: meta.namespace, name: meta.name), in: view)
    ]
  }
}
