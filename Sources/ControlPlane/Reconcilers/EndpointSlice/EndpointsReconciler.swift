import Base
import JSON
public import Objects
public import ReconcilerKit

/// Maintains the Endpoints of Services with a selector, for clients that still read them
/// (kube-controller-manager's endpoints controller). The Endpoints of other Services are managed by
/// users.
public struct EndpointsReconciler: Reconciler {
  public let name = "endpoints"
  public let batchesChanges = true
  public let eventSource = "endpoint-controller"
  public let collections: [KeyCollection] = [
    .objects(.service), .objects(.pod), .objects(.endpoints),
  ]

  static let managerLabel = "endpoints.kubernetes.io/managed-by"
  static let manager = "endpoint-controller"
  static let overCapacityAnnotation = "endpoints.kubernetes.io/over-capacity"
  /// The maximum number of addresses in one Endpoints object. Further addresses appear only in
  /// slices.
  static let addressesMax = 1000

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old, let key = object.objectKey else { return [] }
    switch key.kind {
    case .service: return [.object(key)]
    case .pod: return ServicePods.affectedServiceKeys(ofPod: old, new, in: view)
    case .endpoints: return [.object(ObjectKey(.service, namespace: key.namespace, name: key.name))]
    default: return []
    }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.object(let serviceKey)) = key, serviceKey.kind == .service else {
      return .nothing
    }
    let endpointsKey = ObjectKey(.endpoints, namespace: serviceKey.namespace, name: serviceKey.name)
    let old = view[endpointsKey]
    guard let service = view[serviceKey] else {
      // The registry deletes Endpoints with their Service, but the store may hold leftovers.
      // Endpoints that a user created may be waiting for their Service.
      guard let old, old.meta.labels[Self.managerLabel] == Self.manager else { return .nothing }
      return .singleWrite(.delete(old), guards: [.absent(.object(serviceKey))])
    }
    guard let pods = ServicePods(service), !service.meta.isBeingDeleted else { return .nothing }
    let (subsets, isTruncated) = Self.makeSubsets(pods, in: view)
    var endpoints = old.map { CoreV1.Endpoints($0) } ?? .empty
    endpoints.metadata.name = serviceKey.name
    endpoints.metadata.namespace = serviceKey.namespace
    endpoints.metadata.labels = pods.endpointLabels([(Self.managerLabel, Self.manager)])
    endpoints.metadata.annotations[Self.overCapacityAnnotation] = isTruncated ? "truncated" : nil
    endpoints.subsets = subsets
    let json = endpoints.json
    if let old, old.isEquivalent(to: json) { return .nothing }
    let intent = old.map { WriteIntent.update(from: $0, to: json) } ?? .create(.endpoints, json)
    return .singleWrite(intent, guards: [.exists(service)])
  }

  private struct AddressesByReadiness {
    var ready: [CoreV1.EndpointAddress] = []
    var unready: [CoreV1.EndpointAddress] = []
  }

  /// Returns the addresses grouped by their ports, in order.
  private static func makeSubsets(
    _ pods: ServicePods, in view: ClusterView
  ) -> (subsets: [CoreV1.EndpointSubset], isCut: Bool) {
    var groups: [EndpointPorts: AddressesByReadiness] = [:]
    var count = 0
    let (family, publishesNotReady) = (pods.families.first, pods.publishesNotReady)
    let all = pods.backends(in: view).filter { publishesNotReady || !$0.pod.meta.isBeingDeleted }
    for backend in all where count < addressesMax {
      guard let family, let address = backend.address(of: family) else { continue }
      count += 1
      let (pod, ports) = (backend.pod, backend.ports)
      let isReady = publishesNotReady || pod.pod?.isReady == true
      let entry = Self.makeEndpointAddress(pod, address, hostname: pods.hostname(of: pod))
      if isReady {
        groups[ports, default: AddressesByReadiness()].ready.append(entry)
      } else {
        groups[ports, default: AddressesByReadiness()].unready.append(entry)
      }
    }
    let subsets = groups.sorted { $0.key < $1.key }.map { ports, group in
      CoreV1.EndpointSubset {
        $0.addresses = group.ready.sorted { $0.ip < $1.ip }
        $0.notReadyAddresses = group.unready.sorted { $0.ip < $1.ip }
        $0.ports = ports.ports.map(makeEndpointPort)
      }
    }
    return (subsets, all.count > addressesMax)
  }

  private static func makeEndpointAddress(_ pod: StoredObject, _ address: String, hostname: String?)
    -> CoreV1.EndpointAddress
  {
    CoreV1.EndpointAddress {
      ($0.ip, $0.hostname) = (address, hostname ?? "")
      if let node = pod.pod?.node, !node.isEmpty { $0.nodeName = node }
      $0.targetRef = ServicePods.reference(to: pod)
    }
  }

  private static func makeEndpointPort(_ port: EndpointPort) -> CoreV1.EndpointPort {
    CoreV1.EndpointPort {
      ($0.name, $0.protocol, $0.port) = (port.name, port.transport, port.number)
      $0.appProtocol = port.appProtocol
    }
  }
}
