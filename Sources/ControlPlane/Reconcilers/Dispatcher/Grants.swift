import Base
import JSON
import Objects
import ReconcilerKit

/// The store keys that authorize a node to read the ConfigMaps and Secrets that its pods use.
///
/// A grant is written in the transaction that sends a pod to the node. Its value lists the pods
/// that need it, so a dispatcher replica that has not seen the newest pod cannot revoke it.
///
/// The root certificates are public, and every pod uses them. Their grant has no value, to avoid
/// write conflicts between pods, and exists as long as its node and namespace do.
struct Grants {
  let node: String
  let view: ClusterView

  /// A transaction holds at most 128 compares. Any further grants of a pod are written in separate
  /// transactions.
  private static let perStepMax = 60

  func intents(for pod: JSONObject, uid: String) -> [Intent] {
    let missing = Self.sources(of: pod).filter { !isGranted($0, to: uid) }
    return missing.prefix(Self.perStepMax).map {
      grantIntent($0, to: grantedPods(by: $0).union([uid]))
    }
  }

  /// Returns the grants to reconcile after a desired pod was added, changed or deleted.
  func keys(ofDesired pod: StoredObject, uid: String) -> [StoreKey] {
    let isDeleted = view[pod.key] == nil
    return Self.sources(of: pod.json).filter { isDeleted || !isGranted($0, to: uid) }.map(key)
  }

  /// Reconciles the grant for one source with the node's desired pods.
  func plan(_ source: ObjectKey) -> Plan {
    let existing = view[key(source)]
    if Self.isPublic(source), existing != nil, view[ObjectKey(.node, name: node)] != nil,
      view[ObjectKey(.namespace, name: source.namespace)] != nil
    {
      return .nothing
    }
    let before = grantedPods(by: source)
    let pods = Set(
      view.entries(ofNode: node).compactMap { entry -> String? in
        guard case .desiredPod(_, let uid) = entry.key, entry.meta.namespace == source.namespace
        else { return nil }
        return before.contains(uid) || Self.sources(of: entry.json).contains(source) ? uid : nil
      })
    // This also preserves grants that an administrator created, which list no pods.
    let isUpToDate = Self.isPublic(source) ? pods.isEmpty == (existing == nil) : pods == before
    if isUpToDate { return .nothing }
    if pods.isEmpty, let existing { return Plan([Step([.remove(existing)])]) }
    return Plan([Step([grantIntent(source, to: pods)])])
  }

  /// A pod with too many sources gets no grants. Its node rejects it and reports the limit.
  private static func sources(of json: JSONObject) -> [ObjectKey] {
    let pod = CoreV1.Pod(json)
    let keys = PodSources.allKeys(of: pod.spec, in: pod.metadata.namespace)
    return keys.count <= PodSources.countMax ? keys : []
  }

  private static func isPublic(_ source: ObjectKey) -> Bool {
    source.kind == .configMap && source.name == PodSources.rootCertificates
  }

  private func key(_ source: ObjectKey) -> StoreKey {
    .grant(node: node, key: StoreKey.object(source).bytes)
  }

  private func grantedPods(by source: ObjectKey) -> Set<String> {
    Set((view[key(source)]?.json["pods"]?.array ?? []).compactMap(\.string))
  }

  private func isGranted(_ source: ObjectKey, to uid: String) -> Bool {
    Self.isPublic(source) ? view[key(source)] != nil : grantedPods(by: source).contains(uid)
  }

  private func grantIntent(_ source: ObjectKey, to pods: Set<String>) -> Intent {
    if Self.isPublic(source) { return .putMarker(key(source)) }
    var value = JSONObject()
    value["pods"] = .strings(pods.sorted())
    return .put(key(source), value, from: view[key(source)])
  }
}
