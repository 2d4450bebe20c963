import Base
import JSON
import NetworkPolicies
import NetworkRecords
public import Objects
public import Planning

/// Keeps what nodes need to enforce network policies under `/network/policy/`: each policy, and the
/// labels of each pod and namespace. A cluster without policies has none of these, and pays
/// nothing.
public struct NetworkPolicyReconciler: Reconciler {
  public let name = "network-policy"
  public let electsLeader = true
  public let collections: [Collection] = [
    .objects(.networkPolicy), .objects(.pod), .objects(.namespace), .objects(.node), .network,
    .nodes,
  ]

  /// A transaction of the store has at most 128 compares and as many writes.
  private static let intentsMax = 50
  private static let nodesNamedMax = 3

  public init() {}

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let object = new ?? old else { return [] }
    if case .policy = object.key { return [.key(object.key)] }
    if Self.mayChangeLack(from: old, to: new) {
      return view.objects(.networkPolicy).compactMap(Self.key).map { .key(.policy($0)) }
    }
    guard let key = Self.key(of: object) else { return [] }
    let isWanted = view[.policy(key)] != nil || !view.objects(.networkPolicy).isEmpty
    return isWanted || object.objectKey?.kind == .networkPolicy ? [.key(.policy(key))] : []
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard case .key(.policy(let key)) = key else { return .nothing }
    let own = Self.intent(for: key, in: view).map { [Step([$0], event: warning($0, in: view))] }
    guard case .policy = key else { return Plan(own ?? []) }
    if view.objects(.networkPolicy).isEmpty {
      return Plan((own ?? []) + Self.steps(for: Self.peerRecords(in: view), in: view))
    }
    // The peers go first: a node that knew the policy without them would refuse what it allows.
    // Some may lack even beside a policy's record, if that policy was deleted and made again.
    let peers = (view.objects(.namespace) + view.objects(.pod)).compactMap(Self.key)
    return Plan(Self.steps(for: peers.filter { view[.policy($0)] == nil }, in: view) + (own ?? []))
  }

  // MARK: - Records

  private static func key(of object: StoredObject) -> PolicyKey? {
    guard let key = object.objectKey else { return nil }
    if key.kind == .pod { return .pod(namespace: key.namespace, name: key.name) }
    if key.kind == .namespace { return .namespace(key.name) }
    return key.kind == .networkPolicy ? .policy(namespace: key.namespace, name: key.name) : nil
  }

  private static func peerRecords(in view: ClusterView) -> [PolicyKey] {
    view.objects(in: .network).compactMap { record in
      guard case .policy(let key) = record.key else { return nil }
      if case .policy = key { return nil }
      return key
    }
  }

  private static func steps(for keys: [PolicyKey], in view: ClusterView) -> [Step] {
    let intents = keys.compactMap { intent(for: $0, in: view) }
    return stride(from: 0, to: intents.count, by: intentsMax).map {
      Step(Array(intents[$0...].prefix(intentsMax)))
    }
  }

  /// Returns nil for a record that is as it should be.
  private static func intent(for key: PolicyKey, in view: ClusterView) -> Intent? {
    let present = view[.policy(key)]
    guard let value = value(at: key, in: view) else { return present.map(Intent.remove) }
    return present?.json == value ? nil : .put(.policy(key), value, from: present)
  }

  private static func value(at key: PolicyKey, in view: ClusterView) -> JSONObject? {
    guard !view.objects(.networkPolicy).isEmpty else { return nil }
    var value = JSONObject()
    switch key {
    case .pod(let namespace, let name):
      let pod = view[ObjectKey(.pod, namespace: namespace, name: name)]
      return pod.flatMap { PolicyPod($0.json) }?.record
    case .namespace(let name):
      guard let object = view[ObjectKey(.namespace, name: name)] else { return nil }
      value["labels"] = object.json["metadata"]?["labels"] ?? [:]
    case .policy(let namespace, let name):
      guard let object = view[ObjectKey(.networkPolicy, namespace: namespace, name: name)] else {
        return nil
      }
      value["spec"] = object.json["spec"] ?? [:]
      value["warning"] = lack(in: view).map(JSONValue.string)
    }
    return value
  }

  // MARK: - Nodes that do not enforce

  private static func enforces(_ report: StoredObject) -> Bool {
    report.json["isolation"]?["networkPolicies"] == true
  }

  private static func mayChangeLack(from old: StoredObject?, to new: StoredObject?) -> Bool {
    if case .actualNode = (new ?? old)?.key { return old.map(enforces) != new.map(enforces) }
    return (new ?? old)?.objectKey?.kind == .node && (old == nil || new == nil)
  }

  /// Says which of Keelson's own nodes enforce no policies; nil if all do.
  private static func lack(in view: ClusterView) -> String? {
    let nodes = view.objects(.node).map(\.meta.name).filter {
      view[.actualNode($0)].map(enforces) == false
    }
    guard !nodes.isEmpty else { return nil }
    let named = nodes.prefix(nodesNamedMax).joined(separator: ", ")
    return "Keelson does not enforce this policy on \(named)"
      + (nodes.count > nodesNamedMax ? " and others" : "")
      + ": an agent there has --policy=off, runs pods as processes, lacks br_netfilter for a "
      + "bridge, or is of an older release"
  }

  /// The record keeps the warning, so that its event is told once.
  private func warning(_ intent: Intent, in view: ClusterView) -> EventNote? {
    guard case .put(.policy(.policy(let namespace, let name)), let value, let old) = intent,
      let text = value["warning"]?.string, text != old?.json["warning"]?.string,
      let policy = view[ObjectKey(.networkPolicy, namespace: namespace, name: name)]
    else { return nil }
    return EventNote(regarding: policy, type: .warning, reason: "NotEnforced", message: text)
  }
}
