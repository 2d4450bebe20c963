import JSON
public import Objects
public import ReconcilerKit
public import Registry

/// Maintains the `kubernetes` Service in `default`, through which pods reach the API server, and
/// its endpoints (kube-apiserver controlplane/controller/kubernetesservice). The Service is
/// recreated if it is deleted, but changes to it are not reverted.
public struct KubernetesServiceReconciler: Reconciler {
  public let name = "kubernetes-service"
  public let collections: [KeyCollection] = [
    .objects(.endpoints), .objects(.endpointSlice), .objects(.namespace), .objects(.node),
    .objects(.service),
  ]

  static let key = ObjectKey(.service, namespace: "default", name: "kubernetes")
  /// The default port of the API server on its hosts.
  static let hostPort: Int64 = 6443
  private let address: String
  private let endpoints: [APIServerInfo.Endpoint]

  /// `ranges` must match those used to allocate Service addresses: this Service gets the first
  /// address. `endpoints` lists the API servers. If it is empty, no endpoints are written.
  public init(ranges: ServiceRanges = ServiceRanges(), endpoints: [APIServerInfo.Endpoint] = []) {
    address = ranges.apiServerAddress
    self.endpoints = endpoints
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old, let key = object.objectKey else { return [] }
    let isRelevant =
      switch key.kind {
      case .namespace: key.name == Self.key.namespace
      case .service, .endpoints: key.namespace == Self.key.namespace && key.name == Self.key.name
      case .endpointSlice: APIServerEndpoints.isManagedSlice(object)
      case .node:
        old.map { CoreV1.Node($0).status.addresses } != new.map { CoreV1.Node($0).status.addresses }
      default: false
      }
    return isRelevant ? [.object(Self.key)] : []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let namespace = view[ObjectKey(.namespace, name: Self.key.namespace)],
      !namespace.meta.isBeingDeleted
    else { return .nothing }
    var steps = APIServerEndpoints(endpoints, in: view).steps
    if view[Self.key] == nil { steps.insert(WriteStep([.create(.service, service)]), at: 0) }
    return ReconcilePlan(steps, order: .independent)
  }

  private var service: JSONObject {
    var service = JSONObject()
    service["metadata"] = [
      "name": .string(Self.key.name), "namespace": .string(Self.key.namespace),
      "labels": ["component": "apiserver", "provider": "kubernetes"],
    ]
    let target = JSONValue.number(endpoints.first?.port ?? Self.hostPort)
    let port: JSONValue = ["name": "https", "port": 443, "protocol": "TCP", "targetPort": target]
    service["spec"] = ["clusterIP": .string(address), "type": "ClusterIP", "ports": [port]]
    return service
  }
}
