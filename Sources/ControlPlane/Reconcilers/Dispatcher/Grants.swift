import Base
import JSON
import Objects
import ReconcilerKit

/// The keys by which the store lets a node read the ConfigMaps and Secrets that its pods name.
///
/// A grant is given in the transaction that tells the node of a pod. Its value names the pods that
/// need it, so a copy of the dispatcher that has not seen the newest of them cannot take it back.
///
/// The root certificates are public, and every pod names them. Their grant has no value, so that
/// pods do not contend for it, and it stays as long as its node and its namespace do.
struct Grants {
  let node: String
  let view: ClusterView

  /// A transaction holds 128 compares. A pod's further grants follow by themselves, each in its own
  /// transaction.
  private static let perStepMax = 60

  /// The grants that are to be written together with a desired pod.
  func intents(for pod: JSONObject, uid: String) -> [Intent] {
    let missing = Self.sources(of: pod).filter { !isGranted($0, to: uid) }
    return missing.prefix(Self.perStepMax).map {
      grantIntent($0, to: grantedPods(by: $0).union([uid]))
    }
  }

  /// The grants to look at after a desired pod came, changed or went.
  func keys(ofDesired pod: StoredObject, uid: String) -> [StoreKey] {
    let isDeleted = view[pod.key] == nil
    return Self.sources(of: pod.json).filter { isDeleted || !isGranted($0, to: uid) }.map(key)
  }

  /// Makes the grant of one source agree with the node's desired pods.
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
    // This also spares an administrator's own grants, which name no pod.
    let isUpToDate = Self.isPublic(source) ? pods.isEmpty == (existing == nil) : pods == before
    if isUpToDate { return .nothing }
    if pods.isEmpty, let existing { return Plan([Step([.remove(existing)])]) }
    return Plan([Step([grantIntent(source, to: pods)])])
  }

  /// A pod with too many sources gets no grants. Its node refuses it and reports the limit.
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
