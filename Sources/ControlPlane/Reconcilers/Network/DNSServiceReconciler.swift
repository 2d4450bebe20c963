import JSON
public import Objects
public import ReconcilerKit
public import Registry

/// Maintains the `kube-dns` Service in `kube-system`, through which tools find the cluster DNS
/// server.
///
/// It has no endpoints, because every node serves its address locally. It is not created while
/// another Service has its name or address.
public struct DNSServiceReconciler: Reconciler {
  public let name = "kube-dns-service"
  public let collections: [KeyCollection] = [
    .objects(.namespace), .objects(.service), .allocations,
  ]

  private static let service = ObjectKey(.service, namespace: "kube-system", name: "kube-dns")
  private static let namespace = ObjectKey(.namespace, name: service.namespace)
  private let address: String
  private let isEnabled: Bool

  /// `isEnabled` is whether the nodes run DNS servers. If false, the reconciler creates nothing.
  public init(isEnabled: Bool, ranges: ServiceRanges = ServiceRanges()) {
    self.isEnabled = isEnabled
    address = ranges.nameServerAddress
  }

  private var allocation: StoreKey { .allocation(.clusterAddress, name: address) }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    let relevant = [.object(Self.service), .object(Self.namespace), allocation]
    return relevant.contains { $0 == (new ?? old)?.key } ? [.everything] : []
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard isEnabled, view[Self.service] == nil, view[allocation] == nil,
      view[Self.namespace]?.meta.isBeingDeleted == false
    else { return .nothing }
    var service = CoreV1.Service.empty
    service.metadata.name = Self.service.name
    service.metadata.namespace = Self.service.namespace
    service.metadata.labels["k8s-app"] = "kube-dns"
    service.spec.clusterIP = address
    service.spec.ports = [("dns", "UDP"), ("dns-tcp", "TCP")].map { name, transport in
      CoreV1.ServicePort { ($0.name, $0.port, $0.protocol) = (name, 53, transport) }
    }
    return .singleWrite(.create(.service, service.json))
  }
}
