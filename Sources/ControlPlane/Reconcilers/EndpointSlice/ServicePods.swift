import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// A Service with a selector, and the pods that back it. Shared by the Endpoints and EndpointSlice
/// reconcilers.
struct ServicePods {
  let service: StoredObject
  let key: ObjectKey
  private let spec: CoreV1.ServiceSpec
  private let selector: LabelSelector

  static let headlessLabel = "service.kubernetes.io/headless"

  /// Returns nil unless the object is a Service with a selector. The endpoints of other Services
  /// are managed externally.
  init?(_ service: StoredObject) {
    let spec = CoreV1.Service(service).spec
    guard let key = service.objectKey, key.kind == .service, spec.type != "ExternalName" else {
      return nil
    }
    selector = service.selector
    guard !selector.isNothing else { return nil }
    self.service = service
    self.key = key
    self.spec = spec
  }

  var publishesNotReady: Bool { spec.publishNotReadyAddresses }
  var isHeadless: Bool { spec.clusterIP == "None" }

  /// The Service's IP families, by default IPv4.
  var families: [String] { spec.ipFamilies.isEmpty ? ["IPv4"] : spec.ipFamilies }

  /// A selected pod that has an IP address and is not terminal.
  struct Backend {
    let pod: StoredObject
    let addresses: [String]
    let ports: EndpointPorts

    func address(of family: String) -> String? {
      addresses.first { ServicePods.family(of: $0) == family }
    }
  }

  /// Returns the Service's backends, sorted by name.
  func backends(in view: ClusterView) -> [Backend] {
    var backends: [Backend] = []
    for pod in view.objects(.pod, in: key.namespace, matching: selector)
    where pod.pod?.isTerminal == false {
      let addresses = Self.addresses(of: pod)
      guard !addresses.isEmpty else { continue }
      // The replicas of a workload are adjacent, and have the same ports.
      let replica = backends.last.flatMap { Self.haveSameContainers($0.pod, pod) ? $0 : nil }
      let ports = replica?.ports ?? EndpointPorts(resolvePorts(on: pod))
      backends.append(Backend(pod: pod, addresses: addresses, ports: ports))
    }
    return backends
  }

  private static func haveSameContainers(_ one: StoredObject, _ other: StoredObject) -> Bool {
    let (left, right) = (CoreV1.Pod(one).spec.json, CoreV1.Pod(other).spec.json)
    return left["containers"] == right["containers"]
      && left["initContainers"] == right["initContainers"]
  }

  /// Returns each pod's value of the label that the Service's `TrafficWeights` refer to, by uid.
  func trafficGroupsByPodUID(in view: ClusterView) -> [String: String] {
    let text = service.meta.annotations[TrafficWeights.annotation]
    guard let weights = text.flatMap(TrafficWeights.init) else { return [:] }
    return backends(in: view).reduce(into: [:]) {
      $0[$1.pod.meta.uid] = $1.pod.meta.labels[weights.label]
    }
  }

  static func addresses(of pod: StoredObject) -> [String] {
    let status = CoreV1.Pod(pod).status
    let all = status.podIPs.map(\.ip)
    return (all.isEmpty ? [status.podIP] : all).filter { !$0.isEmpty }
  }

  static func reference(to pod: StoredObject) -> CoreV1.ObjectReference {
    CoreV1.ObjectReference {
      ($0.kind, $0.namespace) = ("Pod", pod.meta.namespace)
      ($0.name, $0.uid) = (pod.meta.name, pod.meta.uid)
    }
  }

  static func family(of address: String) -> String { address.contains(byte: ":") ? "IPv6" : "IPv4" }

  /// Returns a pod's hostname if its `subdomain` is the name of this Service.
  func hostname(of pod: StoredObject) -> String? {
    let spec = CoreV1.Pod(pod).spec
    return !spec.hostname.isEmpty && spec.subdomain == key.name ? spec.hostname : nil
  }

  /// Resolves the Service's target ports on a pod. Named ports that the pod does not have are
  /// omitted (endpoint-slice-controller FindPort).
  func resolvePorts(on pod: StoredObject) -> [EndpointPort] {
    var named: [PortName: Int64]?
    return spec.ports.compactMap { port in
      let transport = port.protocol.isEmpty ? "TCP" : port.protocol
      let number: Int64?
      switch port.targetPort {
      case .int(let value) where value != 0: number = Int64(value)
      case .string(let name):
        named = named ?? Self.namedPorts(of: pod)
        number = named?[PortName(name: name, transport: transport)]
      case .int, nil: number = port.port == 0 ? nil : port.port
      }
      return number.map {
        EndpointPort(
          name: port.name, number: $0, transport: transport, appProtocol: port.appProtocol)
      }
    }
  }

  private struct PortName: Hashable {
    let name: String
    let transport: String
  }

  /// A pod's port numbers by name and protocol. The first port with a name wins.
  private static func namedPorts(of pod: StoredObject) -> [PortName: Int64] {
    let spec = CoreV1.Pod(pod).spec
    var numbers: [PortName: Int64] = [:]
    for port in (spec.containers + spec.sidecars).flatMap(\.ports).reversed()
    where !port.name.isEmpty {
      let transport = port.protocol.isEmpty ? "TCP" : port.protocol
      numbers[PortName(name: port.name, transport: transport)] = port.containerPort
    }
    return numbers
  }

  /// Returns the labels for the Service's endpoint objects: the Service's labels, the headless
  /// label and `extra`.
  func endpointLabels(_ extra: [(String, String)]) -> StringMap {
    var labels = StringMap(service.meta.labels)
    labels[Self.headlessLabel] = isHeadless ? "" : nil
    for (name, value) in extra { labels[name] = value }
    return labels
  }

  // MARK: - Watched changes

  /// Returns the Services whose endpoints a pod change can affect.
  static func affectedServiceKeys(
    ofPod old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [WorkKey] {
    guard let pod = new ?? old, let namespace = pod.objectKey?.namespace else { return [] }
    if let old, let new, hasSameEndpointState(old, new) { return [] }
    // A pod without an IP address cannot be an endpoint.
    let versions = [old, new].compactMap(\.self).filter { !addresses(of: $0).isEmpty }
    var labels = versions.map(\.meta.labels)
    if labels.count == 2, labels[0] == labels[1] { labels.removeLast() }
    return labels.flatMap { view.objects(.service, in: namespace, selecting: $0) }
      .map { .key($0.key) }
  }

  private static func hasSameEndpointState(_ old: StoredObject, _ new: StoredObject) -> Bool {
    old.meta.uid == new.meta.uid && old.meta.labels == new.meta.labels
      && old.meta.isBeingDeleted == new.meta.isBeingDeleted
      && old.pod?.isReady == new.pod?.isReady && old.pod?.node == new.pod?.node
      && old.pod?.isTerminal == new.pod?.isTerminal && addresses(of: old) == addresses(of: new)
  }
}

/// One port of an endpoint.
struct EndpointPort: Hashable {
  let name: String
  let number: Int64
  let transport: String
  let appProtocol: String?

  var view: DiscoveryV1.EndpointPort {
    DiscoveryV1.EndpointPort {
      ($0.name, $0.protocol, $0.port, $0.appProtocol) = (name, transport, number, appProtocol)
    }
  }

}

extension EndpointPort {
  init?(_ port: DiscoveryV1.EndpointPort) {
    guard let number = port.port else { return nil }
    self.init(
      name: port.name ?? "", number: number, transport: port.protocol ?? "TCP",
      appProtocol: port.appProtocol)
  }

}

/// The ports of a slice, in an order that does not depend on the Service's.
struct EndpointPorts: Hashable, Comparable {
  let ports: [EndpointPort]

  init(_ ports: [EndpointPort]) {
    self.ports = ports.sorted { Self.sortKey($0) < Self.sortKey($1) }
  }

  private static func sortKey(_ port: EndpointPort) -> (String, String, Int64, String) {
    (port.name, port.transport, port.number, port.appProtocol ?? "")
  }

  static func < (left: EndpointPorts, right: EndpointPorts) -> Bool {
    for (one, other) in zip(left.ports, right.ports) where one != other {
      return sortKey(one) < sortKey(other)
    }
    return left.ports.count < right.ports.count
  }
}
