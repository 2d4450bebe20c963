import Base
import JSON
import NetworkModel
public import Objects
public import ReconcilerKit

/// Publishes the data that nodes need to enforce NetworkPolicies under `/network/policy/`: each
/// policy, the labels of each pod and namespace, and a synthetic pod for each node. A cluster
/// without policies has no such records.
///
/// Each record has a work key. The key `everything` publishes the first policy after the records of
/// all pods, and removes those records after the last policy is deleted.
public struct NetworkPolicyReconciler: Reconciler {
  public let name = "network-policy"
  public let collections: [KeyCollection] = [
    .objects(.networkPolicy), .objects(.pod), .objects(.namespace), .objects(.node), .network,
    .nodes,
  ]

  /// A transaction of the store has at most 128 compares and as many writes.
  private static let intentsMax = 50
  private static let nodesNamedMax = 3
  /// The name prefix of a node's synthetic pod. No pod's name contains a colon.
  private static let nodePrefix = "node:"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old else { return [] }
    var policyKeys: [WorkKey] {
      view.objects(.networkPolicy).compactMap(Self.policyKey).map { .key(.policy($0)) }
    }
    let warningKeys = Self.mayChangeEnforcement(from: old, to: new) ? policyKeys : []
    guard let key = Self.policyKey(of: object) else { return warningKeys }
    if key.isPolicy {
      if Self.hasPublishedPolicy(in: view, besides: key) { return [.key(.policy(key))] }
      // The other policies are not published until the first one is, so queue them too.
      return [.everything, .key(.policy(key))] + (view[.policy(key)] == nil ? [] : policyKeys)
    }
    if view[.policy(key)] != nil || Self.hasPublishedPolicy(in: view) {
      return [.key(.policy(key))] + warningKeys
    }
    return view.count(of: .networkPolicy) == 0 ? [] : [.everything] + warningKeys
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    if case .key(.policy(let key)) = key {
      let isFirstOrLast = key.isPolicy && !Self.hasPublishedPolicy(in: view)
      return isFirstOrLast ? .nothing : ReconcilePlan(Self.recordUpdateSteps(for: [key], in: view))
    }
    let records = view.objects(in: .network).compactMap(Self.policyKey)
    let desired = view.objects(.networkPolicy).compactMap(Self.policyKey)
    let known = Set(desired)
    let stale = records.filter { $0.isPolicy && !known.contains($0) }
    guard let first = desired.first else {
      return ReconcilePlan(
        Self.recordUpdateSteps(for: stale, in: view)
          + Self.recordUpdateSteps(for: records.filter { !$0.isPolicy }, in: view))
    }
    // Pods and namespaces can be unpublished even if a policy is published. This happens if they
    // were created while the only policy was deleted and recreated.
    let peers = [Kind.namespace, .pod, .node].flatMap { view.objects($0) }.compactMap(
      Self.policyKey)
    let missing = Self.recordUpdateSteps(for: peers.filter { view[.policy($0)] == nil }, in: view)
    // Publish the first policy last. A node that received it before the records of pods and
    // namespaces would block allowed traffic.
    let policies = (Self.hasPublishedPolicy(in: view) ? [] : [first]) + stale
    return ReconcilePlan(missing + Self.recordUpdateSteps(for: policies, in: view))
  }

  // MARK: - Records

  private static func policyKey(of object: StoredObject) -> NetworkPolicyKey? {
    if case .policy(let key) = object.key { return key }
    guard let key = object.objectKey else { return nil }
    if key.kind == .pod { return .pod(namespace: key.namespace, name: key.name) }
    if key.kind == .node {
      return .pod(namespace: PolicyPod.systemNamespace, name: nodePrefix + key.name)
    }
    if key.kind == .namespace { return .namespace(key.name) }
    return key.kind == .networkPolicy ? .policy(namespace: key.namespace, name: key.name) : nil
  }

  private static func hasPublishedPolicy(
    in view: ClusterView, besides other: NetworkPolicyKey? = nil
  )
    -> Bool
  {
    view.contains(.networkPolicy) {
      policyKey(of: $0).map { $0 != other && view[.policy($0)] != nil } == true
    }
      || !view.unreadableObjects(.networkPolicy).isEmpty
  }

  private static func recordUpdateSteps(for keys: [NetworkPolicyKey], in view: ClusterView)
    -> [WriteStep]
  {
    let arePolicies = keys.contains(where: \.isPolicy)
    let enforcementWarning = arePolicies ? Self.enforcementWarning(in: view) : nil
    let intents = keys.compactMap { key -> WriteIntent? in
      if view.isUnreadable(.policy(key)) { return nil }
      let existing = view[.policy(key)]
      guard var value = Self.desiredRecord(at: key, in: view) else {
        return existing.map(WriteIntent.remove)
      }
      if key.isPolicy, let enforcementWarning { value["warning"] = .string(enforcementWarning) }
      return existing?.json == value ? nil : .put(.policy(key), value, from: existing)
    }
    // A policy may be large and may need an Event, so each has its own step.
    if arePolicies {
      return intents.map { WriteStep([$0], event: enforcementWarningEvent($0, in: view)) }
    }
    return stride(from: 0, to: intents.count, by: intentsMax).map {
      WriteStep(Array(intents[$0...].prefix(intentsMax)))
    }
  }

  private static func desiredRecord(at key: NetworkPolicyKey, in view: ClusterView) -> JSONObject? {
    if view.count(of: .networkPolicy) == 0, view.unreadableObjects(.networkPolicy).isEmpty {
      return nil
    }
    var value = JSONObject()
    switch key {
    case .pod(let namespace, let name):
      if let node = name.removingPrefix(nodePrefix) {
        let addresses =
          view[ObjectKey(.node, name: node)].map { NodeRecord($0.json).addresses } ?? []
        return addresses.isEmpty ? nil : PolicyPod(nodeAt: addresses).record
      }
      let pod = view[ObjectKey(.pod, namespace: namespace, name: name)]
      return pod.flatMap { PolicyPod($0.json) }?.record
    case .namespace(let name):
      guard let object = view[ObjectKey(.namespace, name: name)] else { return nil }
      value["labels"] = CoreV1.Namespace(object).metadata.labels.value
    case .policy(let namespace, let name):
      guard let object = view[ObjectKey(.networkPolicy, namespace: namespace, name: name)] else {
        return nil
      }
      value["spec"] = NetworkingV1.NetworkPolicy(object).spec.value
    }
    return value
  }

  // MARK: - Nodes without enforcement

  private static func mayChangeEnforcement(from old: StoredObject?, to new: StoredObject?) -> Bool {
    if case .actualNode = (new ?? old)?.key {
      return old?.enforcesNetworkPolicies != new?.enforcesNetworkPolicies
    }
    return (new ?? old)?.objectKey?.kind == .node && (old == nil || new == nil)
  }

  /// Returns a warning that lists the Keelson nodes that do not enforce policies, or nil if all do.
  private static func enforcementWarning(in view: ClusterView) -> String? {
    func nodeName(of report: StoredObject) -> String? {
      guard case .actualNode(let name) = report.key else { return nil }
      return view[ObjectKey(.node, name: name)]?.meta.name
    }
    let nodes = view.firstMembers(nodesNamedMax + 1, of: .reportsWithoutPolicies) {
      nodeName(of: $0) != nil
    }.compactMap(nodeName)
    guard !nodes.isEmpty else { return nil }
    let named = nodes.prefix(nodesNamedMax).joined(separator: ", ")
    return "Keelson does not enforce this policy on \(named)"
      + (nodes.count > nodesNamedMax ? " and others" : "")
      + ". Possible causes: the node agent has --policy=off; pods run directly on the host, "
      + "without containers; or pods use a bridge and the kernel module br_netfilter is not loaded"
  }

  /// Returns an Event if the warning differs from the one stored with the published policy.
  private static func enforcementWarningEvent(_ intent: WriteIntent, in view: ClusterView)
    -> PlannedEvent?
  {
    guard case .put(.policy(.policy(let namespace, let name)), let value, let old) = intent,
      let text = value["warning"]?.string, text != old?.json["warning"]?.string,
      let policy = view[ObjectKey(.networkPolicy, namespace: namespace, name: name)]
    else { return nil }
    return .warning(policy, "NotEnforced", text)
  }
}

extension NetworkPolicyKey {
  fileprivate var isPolicy: Bool { if case .policy = self { true } else { false } }
}
