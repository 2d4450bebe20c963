import Registry
import Base
import NetworkModel
public import Objects
public import ReconcilerKit

/// Maintains one record under `/network/` for each Service, EndpointSlice and Node.
///
/// Nodes may not read these objects, and need only a few of their fields. A record has just those
/// fields, so other changes cause no write and wake no proxy.
public struct NetworkRecordReconciler: Reconciler {
  public let name = "network"
  public let collections: [KeyCollection]

  /// `kinds` lists the kinds that can exist in the cluster.
  public init(kinds: [Kind] = Kind.all) {
    let optional = kinds.filter { $0 == .serviceCIDR }
    collections =
      .collections([.service, .endpointSlice, .node, .namespace] + optional) + [
        .allocations, .network,
      ]
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    if case .record(let key) = (new ?? old)?.key { return [.key(.record(key))] }
    if (new ?? old)?.objectKey?.kind == .serviceCIDR {
      return view.objects(.node).map { .key(.record(.node($0.meta.name))) }
    }
    if let namespace = (new ?? old)?.objectKey, namespace.kind == .namespace {
      guard Self.sharedNetworks(of: old) != Self.sharedNetworks(of: new) else { return [] }
      return view.objects(.service, in: namespace.name).map {
        .key(.record(.service(ServiceName(namespace: namespace.name, name: $0.meta.name))))
      }
    }
    if let key = (new ?? old)?.key, key.collection == .allocations {
      return Self.recordKeys(ofServicesNaming: [key], in: view)
    }
    let before = Self.networkRecord(of: old, in: view)
    let after = Self.networkRecord(of: new, in: view)
    guard before != after else { return [] }
    // The two keys differ if a slice was moved to another Service.
    return [after, before].compactMap { $0.map { .key(.record($0.key)) } }
      + Self.recordKeys(
        ofServicesNaming: [old, new].flatMap { $0?.allocationKeys ?? [] }, in: view)
  }

  private static func recordKeys(ofServicesNaming allocations: [StoreKey], in view: ClusterView)
    -> [WorkKey]
  {
    allocations.flatMap(view.services).compactMap(\.objectKey).map {
      .key(.record(.service(ServiceName(namespace: $0.namespace, name: $0.name))))
    }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.record(let key)) = key else { return .nothing }
    let existing = view[.record(key)]
    let source = view[Self.sourceObjectKey(of: key)]
    if let source, let conflict = view.allocationConflict(of: source) {
      // An address may have moved between Services in writes that have not arrived yet.
      guard view.syncedRevision >= source.modRevision else {
        return .waiting(for: source.modRevision)
      }
      var plan = existing.map { ReconcilePlan.singleWrite(.remove($0)) } ?? .nothing
      plan.problem = conflict
      return plan
    }
    var desired = Self.networkRecord(of: source, in: view)
    if case .node(let name, var record?)? = desired {
      record.serviceRanges = ServiceRanges.additionalRanges(in: view, includingDeleted: true)
      desired = .node(name, record)
    }
    guard let desired, desired.key == key, let value = desired.value else {
      return existing.map { ReconcilePlan.singleWrite(.remove($0)) } ?? .nothing
    }
    guard value != existing?.value else { return .nothing }
    return .singleWrite(.putRecord(key, value, from: existing))
  }

  private static func networkRecord(of object: StoredObject?, in view: ClusterView)
    -> NetworkChange?
  {
    guard let object, let key = object.objectKey else { return nil }
    let namespace = key.kind == .service ? view[ObjectKey(.namespace, name: key.namespace)] : nil
    return NetworkChange(
      kind: key.kind.name, object: object.json, namespaceLabels: namespace?.meta.labels ?? [:])
  }

  /// Returns the labels that make a namespace a member of shared Docker networks.
  private static func sharedNetworks(of namespace: StoredObject?) -> Set<String> {
    let labels = namespace?.meta.labels ?? [:]
    return Set(labels.keys.filter { $0.hasPrefix(bytes: DockerCompatibility.sharedNetworkPrefix) })
  }

  private static func sourceObjectKey(of key: NetworkRecordKey) -> ObjectKey {
    switch key {
    case .service(let service):
      ObjectKey(.service, namespace: service.namespace, name: service.name)
    case .endpoints(let service, let slice):
      ObjectKey(.endpointSlice, namespace: service.namespace, name: slice)
    case .node(let name): ObjectKey(.node, name: name)
    }
  }
}
