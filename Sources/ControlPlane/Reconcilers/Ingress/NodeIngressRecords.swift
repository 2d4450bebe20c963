import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Manages the `IngressRecord`s at `/nodes/<node>/desired/ingress/<name>`. The name is
/// `<namespace>.<name>` for an Ingress, and `<plural>_<namespace>.<name>` for a Gateway or route.
enum NodeIngressRecords {
  /// The size limit of a record: one third of a store transaction's limit.
  static let bytesMax = 512 << 10

  static func recordName(of key: ObjectKey) -> String {
    (key.kind == .ingress ? "" : key.kind.plural + "_") + "\(key.namespace).\(key.name)"
  }

  private static func ownerKey(of name: String) -> ObjectKey? {
    let (plural, rest) = name.split(atFirst: "_") ?? ("ingresses", name[...])
    let kinds = [.ingress, GatewayAPI.gateway] + GatewayAPI.routes
    guard let kind = kinds.first(where: { $0.plural == plural }),
      let (namespace, name) = rest.split(atFirst: ".")
    else { return nil }
    return PodConfigSources.key(kind, String(name), in: String(namespace))
  }

  static func storedRecords(for node: String, in view: ClusterView)
    -> [(name: String, record: StoredObject)]
  {
    view.entries(ofNode: node).compactMap {
      if case .desiredIngress(_, let name) = $0.key { (name, $0) } else { nil }
    }
  }

  /// Returns the existing Nodes that have the record with this name, in key order.
  static func nodes(withRecord name: String, in view: ClusterView) -> [StoredObject] {
    view.members(of: .ingressRecords(named: name)).compactMap { record -> StoredObject? in
      guard case .desiredIngress(let node, _) = record.key else { return nil }
      return view[ObjectKey(.node, name: node)]
    }.sorted { $0.keyBytes < $1.keyBytes }
  }

  /// Returns the steps that write an object's records to these nodes, and remove them from all
  /// others.
  static func syncSteps(_ records: [String: IngressRecord], of key: ObjectKey, in view: ClusterView)
    -> [WriteStep]
  {
    let name = recordName(of: key)
    let current = nodes(withRecord: name, in: view).map(\.meta.name)
    return Set(current).union(records.keys).sorted().compactMap { node in
      let recordKey = StoreKey.desiredIngress(node: node, name: name)
      guard let json = records[node]?.json else {
        return view[recordKey].map { WriteStep([.remove($0)]) }
      }
      return view[recordKey]?.json == json
        ? nil : WriteStep([.put(recordKey, json, from: view[recordKey])])
    }
  }

  /// Returns the objects of these kinds whose records or status may depend on a change.
  static func ownerKeys(
    of kinds: [Kind], affectedBy old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [WorkKey] {
    var all: [ObjectKey] { kinds.flatMap { view.objects($0).compactMap(\.objectKey) } }
    let keys: [ObjectKey]
    switch (new ?? old)?.key {
    case .object(let key)? where key.kind == .node:
      keys =
        kinds.allSatisfy { view.count(of: $0) == 0 } || hasSameServingState(old, new) ? [] : all
    case .object(let key)? where key.kind == .namespace:
      let name = HostnameReservations.annotation
      keys = old?.meta.annotations[name] == new?.meta.annotations[name] ? [] : all
    case .object(ACMENames.account)?: keys = all
    case .object(let key)?: keys = ownerKeys(referencing: key, in: view)
    case .actualProxy?: keys = old == nil ? all : []
    case .desiredIngress(_, let name)?: keys = [name].compactMap(ownerKey)
    case .actualIngress(let node)?:
      let before = IngressReport(old?.json ?? JSONObject())
      let after = IngressReport(new?.json ?? JSONObject())
      keys = recordNames(on: node, affectedBy: before, after, in: view).compactMap(ownerKey)
    default: keys = []
    }
    return keys.filter { kinds.contains($0.kind) }.map(WorkKey.object)
  }

  /// Returns the objects that refer to an object, directly or through an ExternalName Service.
  static func ownerKeys(referencing key: ObjectKey, in view: ClusterView) -> [ObjectKey] {
    let aliases = view.members(of: .externalNameServices(referencing: key)).compactMap(\.objectKey)
    return ([key] + aliases).flatMap {
      view.members(of: .ingresses(referencing: $0)).compactMap(\.objectKey)
    }
  }

  /// Returns the sorted names of a node's records whose status may differ between two reports.
  private static func recordNames(
    on node: String, affectedBy before: IngressReport, _ after: IngressReport, in view: ClusterView
  ) -> [String] {
    let revision =
      before.failure != after.failure ? Int64.min : min(before.revision, after.revision)
    var names = Set(before.problems.keys).union(after.problems.keys).filter {
      before.problems[$0] != after.problems[$0]
        && view[.desiredIngress(node: node, name: $0)] != nil
    }
    for record in view.ingressRecords(onNode: node, changedAfter: revision) {
      if case .desiredIngress(_, let name) = record.key { names.insert(name) }
    }
    return names.sorted()
  }

  private static func hasSameServingState(_ old: StoredObject?, _ new: StoredObject?) -> Bool {
    guard let old, let new else { return false }
    return old.meta.labels == new.meta.labels && old.meta.annotations == new.meta.annotations
      && old.node?.isReady == new.node?.isReady
      && IngressServingNodes.addresses(of: old) == IngressServingNodes.addresses(of: new)
  }
}
