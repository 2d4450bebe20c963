import NetworkModel
import Base
public import Objects
public import ReconcilerKit
import Registry

/// Reports whether each additional ServiceCIDR is in use, and delays its deletion while a Service
/// has an address that no other ServiceCIDR contains.
public struct ServiceCIDRReconciler: Reconciler {
  public let name = "service-cidr"
  public let collections: [KeyCollection] = [.objects(.serviceCIDR), .objects(.node), .allocations]

  static let finalizer = "networking.k8s.io/service-cidr-finalizer"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    let isRange = (new ?? old)?.objectKey?.kind == .serviceCIDR
    return view.objects(.serviceCIDR).filter { isRange || new == nil && $0.meta.isBeingDeleted }
      .map { .key($0.key) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.object(let key)) = key, key != ServiceRanges.published, let object = view[key]
    else { return .nothing }
    var updated = NetworkingV1.ServiceCIDR(object)
    let isProtected = object.meta.finalizers.contains(Self.finalizer)
    var ready = Condition("Ready", "True", "", "Kubernetes Service CIDR is ready")
    if object.meta.isBeingDeleted {
      guard view.syncedRevision >= object.modRevision else {
        return .waiting(for: object.modRevision)
      }
      guard let address = Self.allocatedAddress(needing: object, in: view) else {
        return isProtected
          ? ReconcilePlan.singleWrite(.removingFinalizer(object, named: Self.finalizer)) : .nothing
      }
      ready = Condition(
        "Ready", "False", "Terminating", "a Service still has the address \(address)")
    } else if !isProtected {
      return .singleWrite(.addingFinalizer(object, named: Self.finalizer))
    } else if !updated.status.conditions.isTrue("Ready"),
      let problem = Self.overlapMessage(with: object, in: view)
    {
      ready = Condition("Ready", "False", "Unusable", problem)
    }
    updated.status.conditions.set(ready, at: context.now)
    return ReconcilePlan(.statusUpdate(of: object, to: updated.json))
  }

  private static func ranges(of object: StoredObject) -> [IPRange] {
    NetworkingV1.ServiceCIDR(object).spec.cidrs.compactMap { IPRange($0) }
  }

  /// Proxies reject all other traffic to a service range, so it must contain no nodes or pods.
  private static func overlapMessage(with object: StoredObject, in view: ClusterView) -> String? {
    let own = ranges(of: object)
    if own.first(of: .v6) != nil, ServiceRanges().includingServiceCIDRs(in: view).ipv6 == nil {
      return "an IPv6 range requires a dual-stack cluster"
    }
    for node in view.objects(.node) {
      let record = NodeRecord(node.json)
      for used in record.podRanges + record.addresses.map(IPRange.init(only:))
      where own.contains(where: used.overlaps) {
        return "the range overlaps \(used), which the node \(node.meta.name) uses"
      }
    }
    return nil
  }

  /// Returns an allocated address that is in this ServiceCIDR and in none that remains.
  private static func allocatedAddress(needing object: StoredObject, in view: ClusterView)
    -> IPAddress?
  {
    let own = ranges(of: object)
    let others = view.objects(.serviceCIDR).filter { !$0.meta.isBeingDeleted }.flatMap(ranges)
    for allocation in view.objects(in: .allocations) {
      guard case .allocation(.clusterAddress, let text) = allocation.key,
        let address = IPAddress(text), own.contains(where: { $0.contains(address) }),
        !others.contains(where: { $0.contains(address) })
      else { continue }
      return address
    }
    return nil
  }
}
