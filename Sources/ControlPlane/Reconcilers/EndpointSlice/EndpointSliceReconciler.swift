import JSON
import NetworkModel
public import Objects
public import ReconcilerKit

/// Maintains the EndpointSlices of Services with a selector (kube-controller-manager's
/// endpointslice controller). Slices of other managers are not modified. The garbage collector
/// removes the slices of a deleted Service.
public struct EndpointSliceReconciler: Reconciler {
  public let name = "endpointslice"
  public let batchesChanges = true
  public let eventSource = "endpoint-slice-controller"
  public let collections: [KeyCollection] = [
    .objects(.service), .objects(.pod), .objects(.node), .objects(.endpointSlice),
  ]

  static let serviceLabel = EndpointsRecord.serviceLabel
  static let managerLabel = "endpointslice.kubernetes.io/managed-by"
  static let manager = "endpointslice-controller.k8s.io"
  static let zoneLabel = NodeRecord.zoneLabel

  public init() {}

  // MARK: - Watched changes

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old, let key = object.objectKey else { return [] }
    switch key.kind {
    case .service: return [.object(key)]
    case .pod: return ServicePods.affectedServiceKeys(ofPod: old, new, in: view)
    case .endpointSlice:
      guard old == nil || object.meta.labels[Self.managerLabel] == Self.manager,
        let service = object.meta.labels[Self.serviceLabel], !service.isEmpty
      else { return [] }
      return [.object(ObjectKey(.service, namespace: key.namespace, name: service))]
    case .node:
      guard old?.meta.labels[Self.zoneLabel] != new?.meta.labels[Self.zoneLabel] else { return [] }
      var keys: [WorkKey] = []
      for pod in view.pods(onNode: key.name) {
        for key in ServicePods.affectedServiceKeys(ofPod: nil, pod, in: view)
        where !keys.contains(key) {
          keys.append(key)
        }
      }
      return keys
    default: return []
    }
  }

  // MARK: - Planning

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let service = view.activeObject(.service, at: key) else { return .nothing }
    let all = Self.slices(of: service, in: view)
    let own = all.filter { $0.meta.labels[Self.managerLabel] == Self.manager }
    guard let pods = ServicePods(service) else {
      // After a Service's selector is removed, its existing slices keep serving traffic until
      // another manager creates slices. Kubernetes keeps them forever, and so sends clients to
      // deleted pods.
      guard own.count < all.count || CoreV1.Service(service).spec.type == "ExternalName" else {
        return .nothing
      }
      return ReconcilePlan(own.map { WriteStep([.delete($0)]) })
    }
    let owner = EndpointSlicePacker.SliceOwner(
      object: service, key: pods.key, labels: pods.endpointLabels([]), manager: Self.manager,
      groups: pods.trafficGroupsByPodUID(in: view))
    var steps: [WriteStep] = []
    let (families, backends) = (pods.families, pods.backends(in: view))
    for family in families {
      let packer = EndpointSlicePacker(
        owner: owner, family: family,
        slices: own.filter { DiscoveryV1.EndpointSlice($0).addressType == family },
        desired: Self.desiredEndpoints(backends, of: pods, family, in: view))
      steps += packer.sliceWriteSteps(random: &context.random)
    }
    for slice in own where !families.contains(DiscoveryV1.EndpointSlice(slice).addressType) {
      steps.append(WriteStep([.delete(slice)]))
    }
    return ReconcilePlan(steps)
  }

  private static func slices(of service: StoredObject, in view: ClusterView) -> [StoredObject] {
    guard let key = service.objectKey else { return [] }
    let selector = LabelSelector(matchLabels: [serviceLabel: key.name])
    return view.objects(.endpointSlice, in: key.namespace, matching: selector)
      .filter { !$0.meta.isBeingDeleted }
  }

  private static func desiredEndpoints(
    _ backends: [ServicePods.Backend], of pods: ServicePods, _ family: String, in view: ClusterView
  ) -> [EndpointPorts: [DiscoveryV1.Endpoint]] {
    var desiredEndpoints: [EndpointPorts: [DiscoveryV1.Endpoint]] = [:]
    for backend in backends {
      guard let address = backend.address(of: family) else { continue }
      desiredEndpoints[backend.ports, default: []]
        .append(makeEndpoint(backend.pod, address, pods, in: view))
    }
    return desiredEndpoints
  }

  private static func makeEndpoint(
    _ pod: StoredObject, _ address: String, _ pods: ServicePods, in view: ClusterView
  ) -> DiscoveryV1.Endpoint {
    let isServing = pod.pod?.isReady == true
    let isTerminating = pod.meta.isBeingDeleted
    let isReady = pods.publishesNotReady || isServing && !isTerminating
    var endpoint = DiscoveryV1.Endpoint.empty
    endpoint.addresses = [address]
    endpoint.conditions = .init {
      ($0.ready, $0.serving, $0.terminating) = (isReady, isServing, isTerminating)
    }
    endpoint.hostname = pods.hostname(of: pod)
    endpoint.targetRef = ServicePods.reference(to: pod)
    if let node = pod.pod?.node, !node.isEmpty {
      endpoint.nodeName = node
      endpoint.zone = view[ObjectKey(.node, name: node)]?.meta.labels[zoneLabel]
    }
    return endpoint
  }
}
