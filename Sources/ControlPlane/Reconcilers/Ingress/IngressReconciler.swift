import Base
import JSON
import NetworkModel
import ObjectRules
public import Objects
public import ReconcilerKit

/// Hands each of Keelson's Ingresses to the nodes that its class chooses, and tells what they
/// answer in its status and its events.
///
///     Ingress, Services, Secrets --> /nodes/<node>/desired/ingress/<namespace>.<name>
///     status, events             <-- /nodes/<node>/actual/ingress
///
/// No node may read another's keys, so private keys reach only the nodes that serve them.
public struct IngressReconciler: Reconciler {
  public let name = "ingress"
  public let electsLeader = true
  public let collections: [Collection] = [
    .objects(.ingress), .objects(IngressClasses.kind), .objects(.service), .objects(.secret),
    .objects(.node), .nodes,
  ]

  public init() {}

  // MARK: - What matters

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let object = new ?? old else { return [] }
    var all: [WorkKey] { view.objects(.ingress).map { .key($0.key) } }
    switch object.key {
    case .object(let key) where key.kind == .ingress: return [.object(key)]
    case .object(let key) where key.kind == IngressClasses.kind: return all
    case .object(let key) where key.kind == .node:
      if new == nil { return all + [.key(.actualIngress(key.name))] }
      return view.objects(.ingress).isEmpty || Self.isAlike(old, object) ? [] : all
    case .object(let key) where key.kind == .service || key.kind == .secret:
      return view.members(of: .ingresses(naming: key)).map { .key($0.key) }
    case .actualProxy: return old == nil ? all : []
    case .desiredIngress(let node, let name):
      return Self.key(ofRecord: name) + [.key(.actualIngress(node))]
    case .actualIngress(let node):
      let before = IngressReport(old?.json ?? JSONObject())
      let after = IngressReport(new?.json ?? JSONObject())
      let concerned = Self.records(of: node, in: view).filter { name, record in
        before.failure != after.failure || before.faults[name] != after.faults[name]
          || min(before.revision, after.revision) < record.createRevision
      }
      return concerned.flatMap { Self.key(ofRecord: $0.name) } + [.key(object.key)]
    default: return []
    }
  }

  private static func isAlike(_ old: StoredObject?, _ node: StoredObject) -> Bool {
    guard let old else { return false }
    return old.meta.labels == node.meta.labels && old.meta.annotations == node.meta.annotations
      && old.node?.isReady == node.node?.isReady
      && IngressPlacement.addresses(of: old) == IngressPlacement.addresses(of: node)
  }

  private static func key(ofRecord name: String) -> [WorkKey] {
    let parts = name.split(byte: ".", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { return [] }
    return [.object(ObjectKey(.ingress, namespace: parts[0], name: parts[1]))]
  }

  private static func records(
    of node: String, in view: ClusterView
  ) -> [(name: String, record: StoredObject)] {
    view.entries(ofNode: node).compactMap {
      if case .desiredIngress(_, let name) = $0.key { (name, $0) } else { nil }
    }
  }

  // MARK: - Planning

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    if case .key(.actualIngress(let node)) = key { return Self.sweep(node, in: view) }
    guard case .key(.object(let key)) = key, key.kind == .ingress else { return .nothing }
    let told = context.memory.take() as? [IngressFault] ?? []
    guard let ingress = view[key] else { return Plan(Self.deliver(nil, of: key, in: view)) }
    let placement = IngressPlacement(ingress, in: view)
    if !placement.faults.isEmpty { context.memory = placement.faults }
    let warnings = placement.faults.filter { !told.contains($0) }.map {
      let note = EventNote(
        regarding: ingress, type: .warning, reason: $0.reason.rawValue, message: $0.message)
      return Step([], event: note)
    }
    let deliveries = Self.deliver(placement, of: key, in: view)
    if placement.record != nil {
      return Plan(deliveries + Self.publish(placement.addresses, in: ingress) + warnings)
    }
    // Only its records show that the Ingress was ours, so they go after its addresses.
    let wasOwn = !deliveries.isEmpty && Self.showsOnlyNodes(ingress, in: view)
    return Plan((wasOwn ? Self.publish([], in: ingress) : []) + deliveries + warnings)
  }

  private static func deliver(
    _ placement: IngressPlacement?, of key: ObjectKey, in view: ClusterView
  ) -> [Step] {
    let name = IngressPlacement.recordName(namespace: key.namespace, name: key.name)
    return view.objects(.node).compactMap { node in
      let place = StoreKey.desiredIngress(node: node.meta.name, name: name)
      guard var record = placement?.record, let ports = placement?.ports[node.meta.name] else {
        return view[place].map { Step([.remove($0)]) }
      }
      record.ports = ports
      let json = record.json
      return view[place]?.json == json ? nil : Step([.put(place, json, from: view[place])])
    }
  }

  private static func publish(_ addresses: [String], in ingress: StoredObject) -> [Step] {
    let entries = addresses.map { address in
      NetworkingV1.IngressLoadBalancerIngress { $0.ip = address }
    }
    var updated = NetworkingV1.Ingress(ingress)
    guard entries != updated.status.loadBalancer.ingress else { return [] }
    updated.status.loadBalancer.ingress = entries
    return [Step([.updateStatus(from: ingress, to: updated.json)])]
  }

  /// Any other address was written by the controller that has taken the Ingress over.
  private static func showsOnlyNodes(_ ingress: StoredObject, in view: ClusterView) -> Bool {
    let own = Set(view.objects(.node).flatMap(IngressPlacement.addresses))
    return NetworkingV1.Ingress(ingress).status.loadBalancer.ingress.allSatisfy {
      own.contains($0.ip)
    }
  }

  /// Removes the records of a node that is gone, and the report of one that has no records.
  private static func sweep(_ node: String, in view: ClusterView) -> Plan {
    let records = records(of: node, in: view).map(\.record)
    guard records.isEmpty || view[ObjectKey(.node, name: node)] == nil else { return .nothing }
    let remains = records + [view[.actualIngress(node)]].compactMap(\.self)
    return Plan(remains.map { Step([.remove($0)]) })
  }
}
