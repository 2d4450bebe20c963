import JSON
public import Objects
public import ReconcilerKit

/// Tells each node which pods it must run: for every bound pod the key
/// `/nodes/<node>/desired/pods/<uid>` equals what the node needs of it (`DesiredPod`), and the node
/// may read the ConfigMaps and Secrets that the pod names (`Grants`).
///
/// It has no leader, so that no failover ever keeps a pod from starting: each write compares the
/// pod (or its absence) that it follows from, so all copies may act at once and on old views.
public struct Dispatcher: Reconciler {
  public let name = "dispatcher"
  public let electsLeader = false
  public let collections: [Collection]

  /// `kinds`: those that the cluster can have objects of.
  public init(kinds: [Kind] = Kind.all) {
    let read: [Kind] = [
      .csiDriver, .namespace, .node, .persistentVolume, .persistentVolumeClaim, .pod,
      .resourceClaim, .runtimeClass,
      .service,
    ]
    collections = read.filter(kinds.contains).map(Collection.objects) + [.nodes]
  }

  // MARK: - What to look at

  public func affectedKeys(
    old: StoredObject?, new: StoredObject?, in view: ClusterView
  ) -> [WorkKey] {
    guard let object = new ?? old else { return [] }
    var keys: [StoreKey] = []
    switch object.key {
    case .object(let key) where key.kind == .pod:
      keys = [old, new].compactMap { $0.flatMap(Self.desiredKey) }
      if keys.count == 2, keys[0] == keys[1] { keys.removeLast() }
    case .object(let key) where new == nil: keys = Self.grants(ofDeleted: key, in: view)
    case .object(let key):
      if key.kind == .node, old?.meta.labels == object.meta.labels { break }
      keys = Self.pods(dependingOn: object, key, in: view).compactMap(Self.desiredKey)
    case .desiredPod(let node, let uid):
      keys = [object.key] + Grants(node: node, view: view).keys(ofDesired: object, uid: uid)
    case .grant: keys = [object.key]
    case .actualNode(let node):
      guard let old, let new, DesiredPod.expandsServiceLinks(old),
        !DesiredPod.expandsServiceLinks(new)
      else { break }
      keys = view.pods(onNode: node).compactMap(Self.desiredKey)
    case .actualPod, .heartbeat, .candidate, .policy, .balancer, .allocation,
      .actualProxy, .actualBalancer, .desiredIngress, .actualIngress, .desiredVolume,
      .actualVolume, .record,
      .drain:
      break
    }
    return keys.map(WorkKey.key)
  }

  /// The desired key of a pod; nil if it is bound to no node.
  private static func desiredKey(of pod: StoredObject) -> StoreKey? {
    guard let node = pod.pod?.node, !node.isEmpty else { return nil }
    let desiredKey = StoreKey.desiredPod(node: node, uid: pod.meta.uid)
    // A name with a slash, or none, would lead to somebody else's keys.
    return StoreKey(desiredKey.bytes) == desiredKey ? desiredKey : nil
  }

  /// The pods whose desired values may lack what this object says.
  private static func pods(
    dependingOn object: StoredObject, _ key: ObjectKey, in view: ClusterView
  ) -> [StoredObject] {
    func users(ofClaim claim: ObjectKey) -> [StoredObject] {
      Array(view.members(of: .users(ofClaim: claim)))
    }
    return switch key.kind {
    case .persistentVolumeClaim, .resourceClaim: users(ofClaim: key)
    case .persistentVolume: PersistentVolume(object)?.claimKey.map(users) ?? []
    case .node: view.pods(onNode: key.name).filter { $0.pod?.claims.isEmpty == false }
    case .csiDriver:
      view.objects(.pod).filter { pod in
        desiredKey(of: pod).flatMap { view[$0] }.map {
          DesiredPod.csiDriverNames(of: $0.json).contains(key.name)
        } == true
      }
    case .runtimeClass:
      view.objects(.pod).filter { CoreV1.Pod($0).spec.runtimeClassName == key.name }
    default: []
    }
  }

  /// Returns the grants of a deleted node or namespace.
  private static func grants(ofDeleted deleted: ObjectKey, in view: ClusterView) -> [StoreKey] {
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
  ) -> Plan {
    if case .key(.grant(let node, let bytes)) = key, case .object(let source)? = StoreKey(bytes) {
      return Grants(node: node, view: view).plan(source)
    }
    guard case .key(let desiredKey) = key, case .desiredPod(let node, let uid) = desiredKey else {
      return .nothing
    }
    let existing = view[desiredKey]
    if let pod = view.object(uid: uid), pod.objectKey?.kind == .pod, pod.pod?.node == node {
      // A pod that ended before its node heard of it must not begin now.
      let isFinished = pod.pod?.isTerminal == true && !pod.meta.isBeingDeleted
      // A node has its static pods from elsewhere.
      if existing == nil, isFinished || MirrorPods.staticPodUID(of: pod) != nil { return .nothing }
      // An unreadable desired pod appears as an empty one, and is written again.
      let previous = existing?.json.isEmpty == false ? existing?.json : nil
      let desired = DesiredPod(pod, on: node, previous: previous, in: view)
      // What an earlier version wrote in other words is no news for the node.
      if existing?.json.isEquivalent(to: desired.value, of: .pod) == true { return .nothing }
      let grants = Grants(node: node, view: view).intents(for: desired.value, uid: uid)
      return Plan([
        Step(grants + [.put(desiredKey, desired.value, from: existing)], guards: desired.guards)
      ]
      )
    }
    guard let existing else { return .nothing }
    if existing.json.isEmpty {
      // Without the pod's name, the store cannot check that the pod is gone.
      guard view.unreadableObjects(.pod).isEmpty else { return .nothing }
      guard view.syncedRevision >= existing.modRevision else {
        return .waiting(for: existing.modRevision)
      }
    }
    return Plan([Step([.remove(existing)], guards: Self.absenceGuards(of: existing, in: view))])
  }

  /// That the pod is still gone, or its name another pod's, when the node is told to stop it: this
  /// view may be older than the pod.
  private static func absenceGuards(of existing: StoredObject, in view: ClusterView) -> [Guard] {
    let meta = existing.meta
    guard !meta.namespace.isEmpty, !meta.name.isEmpty else { return [] }
    let key = ObjectKey(.pod, namespace: meta.namespace, name: meta.name)
    guard let other = view[key] else { return [.absent(.object(key))] }
    return [.unchanged(other)]
  }
}
