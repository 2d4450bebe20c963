import Base
import JSON
import Objects
import ReconcilerKit

/// Manages grants: the store keys that authorize a node to read the ConfigMaps and Secrets that its
/// pods use.
///
/// A grant is written in the transaction that sends a pod to the node. Its value lists the pods
/// that need it, so a dispatcher replica that has not seen the newest pod cannot revoke it.
///
/// The root certificates are public, and every pod uses them. Their grant has no value, to avoid
/// write conflicts between pods, and exists as long as its node and namespace do.
struct NodeReadGrants {
  let node: String
  let view: ClusterView

  /// A transaction holds at most 128 compares. Any further grants of a pod are written in separate
  /// transactions.
  private static let perStepMax = 60

  func missingGrantIntents(for pod: StoredObject, uid: String) -> [WriteIntent] {
    let missing = Self.referencedSourceKeys(of: pod.pod).filter { !isGranted($0, to: uid) }
    return missing.prefix(Self.perStepMax).map {
      grantIntent($0, to: grantedPodUIDs(by: $0).union([uid]))
    }
  }

  /// Returns the grants to reconcile after a desired pod was added, changed or deleted.
  func grantKeys(ofDesired pod: StoredObject, uid: String) -> [StoreKey] {
    let isDeleted = view[pod.key] == nil
    return Self.referencedSourceKeys(of: pod.pod).filter { isDeleted || !isGranted($0, to: uid) }
      .map(grantKey)
  }

  /// Reconciles the grant for one source with the node's desired pods.
  func planGrantSync(_ source: ObjectKey) -> ReconcilePlan {
    let existing = view[grantKey(source)]
    if Self.isRootCAConfigMap(source), existing != nil, view[ObjectKey(.node, name: node)] != nil,
      view[ObjectKey(.namespace, name: source.namespace)] != nil
    {
      return .nothing
    }
    let before = grantedPodUIDs(by: source)
    let pods = Set(
      view.entries(ofNode: node).compactMap { entry -> String? in
        guard case .desiredPod(_, let uid) = entry.key, entry.meta.namespace == source.namespace
        else { return nil }
        return before.contains(uid) || Self.referencedSourceKeys(of: entry.pod).contains(source)
          ? uid : nil
      })
    // A grant that an administrator created lists no pods, so it counts as up to date and is
    // preserved.
    let isUpToDate =
      Self.isRootCAConfigMap(source) ? pods.isEmpty == (existing == nil) : pods == before
    if isUpToDate { return .nothing }
    if pods.isEmpty, let existing { return .singleWrite(.remove(existing)) }
    return .singleWrite(grantIntent(source, to: pods))
  }

  /// A pod with too many sources gets no grants. Its node rejects it and reports the limit.
  private static func referencedSourceKeys(of pod: PodSummary?) -> [ObjectKey] {
    let keys = pod?.configSources ?? []
    return keys.count <= PodConfigSources.countMax ? keys : []
  }

  private static func isRootCAConfigMap(_ source: ObjectKey) -> Bool {
    source.kind == .configMap && source.name == PodConfigSources.rootCertificates
  }

  private func grantKey(_ source: ObjectKey) -> StoreKey {
    .grant(node: node, key: StoreKey.object(source).bytes)
  }

  private func grantedPodUIDs(by source: ObjectKey) -> Set<String> {
    Set((view[grantKey(source)]?.json["pods"]?.array ?? []).compactMap(\.string))
  }

  private func isGranted(_ source: ObjectKey, to uid: String) -> Bool {
    Self.isRootCAConfigMap(source)
      ? view[grantKey(source)] != nil : grantedPodUIDs(by: source).contains(uid)
  }

  private func grantIntent(_ source: ObjectKey, to pods: Set<String>) -> WriteIntent {
    if Self.isRootCAConfigMap(source) { return .putMarker(grantKey(source)) }
    var value = JSONObject()
    value["pods"] = .strings(pods.sorted())
    return .put(grantKey(source), value, from: view[grantKey(source)])
  }
}
