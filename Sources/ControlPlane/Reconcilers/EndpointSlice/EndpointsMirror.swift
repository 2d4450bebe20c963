import JSON
public import Objects
public import ReconcilerKit

/// Copies the manually managed Endpoints of a Service without a selector into EndpointSlices,
/// because proxies only watch slices (kube-controller-manager's endpointslice-mirroring
/// controller).
///
/// The slices are owned by the Endpoints, so the garbage collector deletes them with it.
public struct EndpointsMirror: Reconciler {
  public let name = "endpointslice-mirroring"
  public let collections: [KeyCollection] = [
    .objects(.service), .objects(.endpoints), .objects(.endpointSlice),
  ]

  static let skipLabel = "endpointslice.kubernetes.io/skip-mirror"
  private static let manager = "endpointslicemirroring-controller.k8s.io"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey, key.kind.isNamespaced else { return [] }
    var names = [key.name]
    if key.kind == .endpointSlice {
      names = [old, new].compactMap { $0 }.filter(Self.isMirroredSlice).flatMap {
        $0.meta.owners.map(\.name)
      }
    }
    return names.map { .object(ObjectKey(.endpoints, namespace: key.namespace, name: $0)) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.object(let key)) = key, let endpoints = view[key],
      !endpoints.meta.isBeingDeleted
    else { return .nothing }
    let service = view[ObjectKey(.service, namespace: key.namespace, name: key.name)]
    let isMirrored =
      service.map { CoreV1.Service($0).spec.selector.isEmpty } == true
      && endpoints.meta.labels[Self.skipLabel] != "true"
    let copies = view.dependents(of: endpoints.meta.uid).filter {
      Self.isMirroredSlice($0) && $0.meta.namespace == key.namespace
    }
    var steps: [WriteStep] = []
    for family in ["IPv4", "IPv6"] {
      let slices = copies.filter { DiscoveryV1.EndpointSlice($0).addressType == family }
      let desiredEndpoints = isMirrored ? Self.desiredEndpoints(from: endpoints, family) : [:]
      guard !desiredEndpoints.isEmpty else {
        steps += slices.map { WriteStep([.delete($0)]) }
        continue
      }
      let labels = CoreV1.Endpoints(endpoints).metadata.labels
      let owner = EndpointSlicePacker.SliceOwner(
        object: endpoints, key: key, labels: labels, manager: Self.manager)
      steps += EndpointSlicePacker(
        owner: owner, family: family, slices: Array(slices), desired: desiredEndpoints
      ).sliceWriteSteps(random: &context.random)
    }
    return ReconcilePlan(steps)
  }

  private static func isMirroredSlice(_ object: StoredObject) -> Bool {
    object.meta.labels[EndpointSliceReconciler.managerLabel] == manager
      && !object.meta.isBeingDeleted
  }

  private static func desiredEndpoints(
    from endpoints: StoredObject, _ family: String
  ) -> [EndpointPorts: [DiscoveryV1.Endpoint]] {
    var desiredEndpoints: [EndpointPorts: [DiscoveryV1.Endpoint]] = [:]
    var seen: [EndpointPorts: Set<String>] = [:]
    for subset in CoreV1.Endpoints(endpoints).subsets {
      let ports = EndpointPorts(
        subset.ports.compactMap { EndpointPort(DiscoveryV1.EndpointPort($0.json)) })
      for (entries, isReady) in [(subset.addresses, true), (subset.notReadyAddresses, false)] {
        for entry in entries {
          guard !entry.ip.isEmpty, ServicePods.family(of: entry.ip) == family,
            seen[ports, default: []].insert(entry.ip).inserted
          else { continue }
          var endpoint = DiscoveryV1.Endpoint.empty
          endpoint.addresses = [entry.ip]
          endpoint.conditions.ready = isReady
          if !entry.hostname.isEmpty { endpoint.hostname = entry.hostname }
          (endpoint.targetRef, endpoint.nodeName) = (entry.targetRef, entry.nodeName)
          desiredEndpoints[ports, default: []].append(endpoint)
        }
      }
    }
    return desiredEndpoints
  }
}
