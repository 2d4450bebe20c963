import Base
import JSON
public import Objects
public import ReconcilerKit
public import Registry

/// Publishes Service address allocations: the ServiceCIDR `kubernetes`, and an IPAddress for each
/// allocated address (kube-apiserver's ipallocator and its controller of the default ServiceCIDR).
///
/// An address is allocated by the key under `/allocations/` that the Service's own transaction
/// writes. The IPAddress objects only mirror those keys. An IPv6 range in the ServiceCIDR enables
/// that family for Services.
public struct ServiceAddressReconciler: Reconciler {
  public let name = "service-address"
  public let collections: [KeyCollection] = [
    .objects(.ipAddress), .objects(.service), .objects(.serviceCIDR), .allocations,
  ]

  static let managerLabel = "ipaddress.kubernetes.io/managed-by"
  static let manager = "ipallocator.k8s.io"
  private static let familyLabel = "ipaddress.kubernetes.io/ip-family"
  static let range = ServiceRanges.published
  private let networks: [String]

  /// The IPv4 range must match the one used to allocate Service addresses.
  public init(ranges: ServiceRanges = ServiceRanges()) {
    networks = ranges.networks.map(\.description)
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    if let new, Self.missingServiceKey(of: new, in: view) != nil {
      return [.key(new.key)] + Self.affectedWorkKeys(for: new.key)
    }
    return Self.affectedWorkKeys(for: (new ?? old)?.key)
  }

  private static func affectedWorkKeys(for changed: StoreKey?) -> [WorkKey] {
    switch changed {
    case .allocation(.clusterAddress, let address): [.object(ObjectKey(.ipAddress, name: address))]
    case .object(let key) where key == Self.range || key.kind == .ipAddress: [.object(key)]
    default: []
    }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    switch key {
    case .everything, .key(.object(Self.range)): syncServiceCIDR(in: view, context)
    case .key(.object(let key)): Self.syncIPAddress(key, in: view)
    case .key(let key): Self.planAllocationRelease(key, in: view)
    }
  }

  // MARK: - Allocations without a Service

  /// Releases an address or node port whose Service was deleted while it was unreadable.
  private static func planAllocationRelease(_ key: StoreKey, in view: ClusterView) -> ReconcilePlan
  {
    guard let allocation = view[key], let service = missingServiceKey(of: allocation, in: view)
    else { return .nothing }
    guard view.syncedRevision >= allocation.modRevision else {
      return .waiting(for: allocation.modRevision)
    }
    return .singleWrite(.remove(allocation), guards: [.absent(service)])
  }

  private static func missingServiceKey(of allocation: StoredObject, in view: ClusterView)
    -> StoreKey?
  {
    guard case .allocation(let pool, _) = allocation.key, pool != .cloudBalancer,
      let namespace = allocation.json["namespace"]?.string,
      let name = allocation.json["name"]?.string
    else { return nil }
    let service = StoreKey.object(ObjectKey(.service, namespace: namespace, name: name))
    return view[service] == nil && !view.isUnreadable(service) ? service : nil
  }

  // MARK: - ServiceCIDR

  private func syncServiceCIDR(in view: ClusterView, _ context: PlanContext) -> ReconcilePlan {
    guard let existing = view[Self.range] else {
      let range = NetworkingV1.ServiceCIDR {
        ($0.metadata.name, $0.spec.cidrs) = (Self.range.name, networks)
      }
      return .singleWrite(.create(.serviceCIDR, range.json))
    }
    guard !existing.meta.isBeingDeleted else { return .nothing }
    var updated = NetworkingV1.ServiceCIDR(existing)
    // The API allows adding a second range, but not changing or removing one.
    let listed = updated.spec.cidrs
    if !listed.isEmpty, listed.count < networks.count {
      updated.spec.cidrs += networks.dropFirst(listed.count)
      return .singleWrite(.update(from: existing, to: updated.json))
    }
    updated.status.conditions.set(
      .init("Ready", "True", "", "Kubernetes Service CIDR is ready"), at: context.now)
    return ReconcilePlan(.statusUpdate(of: existing, to: updated.json))
  }

  // MARK: - IPAddress

  private static func syncIPAddress(_ key: ObjectKey, in view: ClusterView) -> ReconcilePlan {
    let allocation = StoreKey.allocation(.clusterAddress, name: key.name)
    let existing = view[key]
    guard let allocated = view[allocation] else {
      // IPAddresses of other managers are not deleted.
      guard let existing, existing.meta.labels[managerLabel] == manager,
        !existing.meta.isBeingDeleted
      else { return .nothing }
      return .singleWrite(.delete(existing), guards: [.absent(allocation)])
    }
    let parent = NetworkingV1.ParentReference {
      $0.resource = "services"
      $0.namespace = allocated.json["namespace"]?.string ?? ""
      $0.name = allocated.json["name"]?.string ?? ""
    }
    guard let existing else {
      var address = NetworkingV1.IPAddress.empty
      address.metadata.name = key.name
      address.metadata.labels = StringMap([
        familyLabel: key.name.contains(":") ? "IPv6" : "IPv4", managerLabel: manager,
      ])
      address.spec.parentRef = parent
      return .singleWrite(.create(.ipAddress, address.json), guards: [.exists(allocated)])
    }
    var updated = NetworkingV1.IPAddress(existing)
    guard updated.spec.parentRef != parent, !existing.meta.isBeingDeleted else { return .nothing }
    updated.spec.parentRef = parent
    return .singleWrite(.update(from: existing, to: updated.json), guards: [.exists(allocated)])
  }
}
