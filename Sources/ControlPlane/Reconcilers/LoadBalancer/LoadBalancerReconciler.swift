import Base
import JSON
import NetworkModel
public import Objects
public import ReconcilerKit

/// Assigns external addresses to Services of type LoadBalancer. Each kind of key has its own
/// planner:
///
///     a Service                    PoolAddressAssignment    assigns addresses from the pool
///                                  NodeAddressAssignment    or those of the nodes
///     /network/balancers/<address> AddressAnnouncerPlanner  selects nodes, releases the address
///     /allocations/balancer/<uid>  CloudBalancerPlanner     runs the provider
public struct LoadBalancerReconciler: Reconciler {
  public let name = "load-balancer"
  public let collections: [KeyCollection] = [
    .objects(.service), .objects(.node), .objects(.configMap), .nodes, .network, .allocations,
  ]
  private let settings: BalancerSettings

  public init(_ settings: BalancerSettings = BalancerSettings()) {
    self.settings = settings
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    switch key {
    case .key(.object(let key)):
      guard let service = LoadBalancerService(view[key]) else {
        return Self.planConditionRemoval(view[key])
      }
      guard service.balancerClass(settings, in: view) == .local else { return .nothing }
      if settings.usesNodes, !service.hasPoolAddress(in: view) {
        return NodeAddressAssignment(service: service, view: view).plan(at: context.now)
      }
      return PoolAddressAssignment(service: service, pool: settings.pool, view: view).plan(
        at: context.now)
    case .key(.balancer(let address)):
      return AddressAnnouncerPlanner.planAddressRecord(address, in: view)
    case .key(.allocation(.cloudBalancer, let uid)):
      return CloudBalancerPlanner(uid: uid, settings: settings, view: view).plan(&context)
    default: return .nothing
    }
  }

  private static func planConditionRemoval(_ service: StoredObject?) -> ReconcilePlan {
    guard let service else { return .nothing }
    var updated = CoreV1.Service(service)
    guard updated.status.conditions[LoadBalancerService.conditionType] != nil else {
      return .nothing
    }
    updated.status.conditions.remove(LoadBalancerService.conditionType)
    return .singleWrite(.updateStatus(from: service, to: updated.json))
  }

  // MARK: - Watched changes

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let changed = new ?? old else { return [] }
    let keys: [StoreKey] =
      switch changed.key {
      case .object(let key) where key.kind == .service:
        Self.affectedServiceKeys(of: old) + Self.affectedServiceKeys(of: new)
          + Self.sharingServiceKeys(affectedBy: old, new, view)
      case .object(let key) where key.kind == .node:
        self.affectedStoreKeys(ofNode: key.name, old, new, view)
      case .actualBalancer: Self.affectedStoreKeys(ofReport: old, new, view)
      case .record(.endpoints(let name, _)): Self.affectedStoreKeys(ofEndpoints: name, view)
      case .balancer:
        [changed.key] + Self.serviceKeys(ofRecord: old, new, view)
      case .allocation(.cloudBalancer, _): [changed.key]
      default: []
      }
    let affectsAll = settings.usesNodes && Self.affectsNodeAddresses(old, new)
    return (keys + (affectsAll ? view.members(of: .loadBalancers).map(\.key) : [])).map(WorkKey.key)
  }

  private static func affectsNodeAddresses(_ old: StoredObject?, _ new: StoredObject?) -> Bool {
    switch (new ?? old)?.key {
    case .object(let key)? where key.kind == .node:
      old?.node?.isReady != new?.node?.isReady
        || old.flatMap(BalancerNode.init) != new.flatMap(BalancerNode.init)
    case .object(let key)? where key.kind == .configMap: ReservedPorts.isReservationConfigMap(key)
    case .desiredIngress?: old?.json["ports"] != new?.json["ports"]
    default: LoadBalancerService(old) != nil || LoadBalancerService(new) != nil
    }
  }

  private static func affectedServiceKeys(of object: StoredObject?) -> [StoreKey] {
    guard let object else { return [] }
    let service = LoadBalancerService(object)
    guard
      service != nil || object.meta.finalizers.contains(CloudBalancerPlanner.finalizer)
        || CoreV1.Service(object).status.conditions[LoadBalancerService.conditionType] != nil
    else { return [] }
    return [object.key, .allocation(.cloudBalancer, name: object.meta.uid)]
      + (service?.addresses ?? []).map { .balancer("\($0)") }
  }

  /// Returns the Services that may get or lose a shared address because another one has changed.
  private static func sharingServiceKeys(
    affectedBy old: StoredObject?, _ new: StoredObject?, _ view: ClusterView
  ) -> [StoreKey] {
    let (before, after) = (LoadBalancerService(old), LoadBalancerService(new))
    let versions = [before, after].compactMap(\.self).filter { !$0.addresses.isEmpty }
    let keys = versions.map(\.sharingKey).filter { !$0.isEmpty }
    guard !keys.isEmpty,
      before?.addresses != after?.addresses
        || before.map(AddressSharingSettings.init) != after.map(AddressSharingSettings.init)
    else { return [] }
    return view.members(of: .loadBalancers).compactMap(LoadBalancerService.init)
      .filter { keys.contains($0.sharingKey) }.map(\.object.key)
  }

  private static func affectedStoreKeys(ofEndpoints name: ServiceName, _ view: ClusterView)
    -> [StoreKey]
  {
    guard let service = LoadBalancerService(view[ObjectKey(balanced: name)]), service.isLocal else {
      return []
    }
    return affectedServiceKeys(of: service.object)
  }

  private func affectedStoreKeys(
    ofNode name: String, _ old: StoredObject?, _ new: StoredObject?, _ view: ClusterView
  ) -> [StoreKey] {
    guard settings.provider != nil || view[.actualBalancer(name)] != nil,
      old.flatMap(BalancerNode.init) != new.flatMap(BalancerNode.init)
    else { return [] }
    return view.objects(.service).flatMap { Self.affectedServiceKeys(of: $0) }
  }

  private static func affectedStoreKeys(
    ofReport old: StoredObject?, _ new: StoredObject?, _ view: ClusterView
  ) -> [StoreKey] {
    let before = LoadBalancerNodeReport(old?.json ?? JSONObject())
    let after = LoadBalancerNodeReport(new?.json ?? JSONObject())
    guard before.networks == after.networks, before.bgpFamilies == after.bgpFamilies else {
      return view.objects(.service).flatMap { affectedServiceKeys(of: $0) }
    }
    return after.held.filter { before.held[$0] != $1 }.keys.sorted().map { .balancer("\($0)") }
  }

  /// Returns the Services that a change of a `LoadBalancerAddressRecord` affects. Its deletion
  /// frees an address, and so affects every Service that may be waiting for one.
  private static func serviceKeys(
    ofRecord old: StoredObject?, _ new: StoredObject?, _ view: ClusterView
  ) -> [StoreKey] {
    guard new != nil else {
      return view.objects(.service).compactMap { LoadBalancerService($0)?.object.key }
    }
    let records = [old, new].compactMap { $0.flatMap { LoadBalancerAddressRecord($0.json) } }
    return records.flatMap(\.services).map { .object(ObjectKey(balanced: $0)) }
  }
}
