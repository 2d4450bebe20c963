import Base
import Objects

/// An address and port that an annotation, a PodMonitor or a ServiceMonitor may select to scrape.
struct ScrapeCandidate {
  let address: String
  /// The port, which is empty for a pod that declares none.
  var port = ""
  var pod: ClusterObject?
  /// The pod's container that has the port, and its entry for that port. Both may be empty.
  var container = CoreV1.Container.empty
  var containerPort = CoreV1.ContainerPort.empty
  var service: ClusterObject?
  /// The entry of the Service's EndpointSlice; empty without a Service.
  var endpoint = DiscoveryV1.Endpoint.empty
  var servicePortName = ""

  var namespace: String { (service ?? pod)?.namespace ?? "" }
  var node: String { pod?.asPod.spec.nodeName ?? endpoint.nodeName ?? "" }
  var podStatus: CoreV1.PodStatus { pod?.asPod.status ?? .empty }
  var hasTerminated: Bool { ["Succeeded", "Failed"].contains(podStatus.phase) }

  /// The address and port, as in the label `__address__`.
  var authority: String {
    (address.contains(":") ? "[\(address)]" : address) + (port.isEmpty ? "" : ":" + port)
  }

  /// The meta labels for relabeling, as in the Prometheus roles `pod` and `endpoints`.
  var metaLabels: [(String, String)] {
    let all = [("namespace", namespace)] + podLabels + serviceLabels
    return all.map { ("__meta_kubernetes_" + $0, $1) }
  }

  private var podLabels: [(String, String)] {
    guard let pod else { return [] }
    let (status, controller) = (podStatus, pod.metadata.controllerOrEmpty)
    let own: [(String, String)] = [
      ("ip", status.podIP), ("host_ip", status.hostIP), ("node_name", node),
      ("uid", pod.metadata.uid), ("phase", status.phase),
      ("ready", status.conditions["Ready"]?.status.lowercased() ?? "unknown"),
      ("controller_kind", controller.kind), ("controller_name", controller.name),
      ("container_name", container.name), ("container_image", container.image),
      ("container_port_name", containerPort.name),
      ("container_port_number", containerPort.numberText),
      ("container_port_protocol", containerPort.protocol),
    ]
    return (own + Self.objectMetaLabels(of: pod)).map { ("pod_" + $0, $1) }
  }

  private var serviceLabels: [(String, String)] {
    guard let service else { return [] }
    let own: [(String, String)] = [
      ("endpoints_name", service.name), ("endpoint_port_name", servicePortName),
      ("endpoint_node_name", node), ("endpoint_hostname", endpoint.hostname ?? ""),
      ("endpoint_ready", "\(endpoint.conditions.ready ?? true)"),
      ("endpoint_address_target_kind", endpoint.targetRef?.kind ?? ""),
      ("endpoint_address_target_name", endpoint.targetRef?.name ?? ""),
    ]
    return own + Self.objectMetaLabels(of: service).map { ("service_" + $0, $1) }
  }

  private static func objectMetaLabels(of object: ClusterObject) -> [(String, String)] {
    var pairs = [("name", object.name)]
    for (word, texts) in [("label", object.labels), ("annotation", object.annotations)] {
      for (name, value) in texts.sorted(by: <) {
        pairs.append(("\(word)_\(name.asLabelName)", value))
        pairs.append(("\(word)present_\(name.asLabelName)", "true"))
      }
    }
    return pairs
  }
}

/// Finds the addresses and ports at which a cluster's pods and Services can be scraped.
struct ScrapeCandidateFinder {
  private let pods: [ClusterObject]
  private let services: [ClusterObject]
  private let podsByKey: [String: ClusterObject]
  private let slicesByService: [String: [DiscoveryV1.EndpointSlice]]

  init(_ objects: ClusterObjects) {
    (pods, services) = (objects[.pods], objects[.services])
    podsByKey = Dictionary(pods.map { ($0.key, $0) }) { first, _ in first }
    slicesByService = Dictionary(grouping: objects.typedObjects(of: .endpointSlices)) {
      "\($0.metadata.namespace)/\($0.metadata.labels["kubernetes.io/service-name"] ?? "")"
    }
  }

  func objects(_ role: DiscoveryRole) -> [ClusterObject] { role == .pod ? pods : services }

  /// Returns an object's ports, except those of terminated pods, whose address may be reused.
  func candidatesOf(_ object: ClusterObject, as role: DiscoveryRole) -> [ScrapeCandidate] {
    let all = role == .pod ? candidatesOf(pod: object) : candidatesOf(service: object)
    return all.filter { !$0.address.isEmpty && !$0.hasTerminated }
  }

  private func candidatesOf(pod: ClusterObject) -> [ScrapeCandidate] {
    let bare = ScrapeCandidate(address: pod.asPod.status.podIP, pod: pod)
    let declared = Self.ports(of: pod).map { container, port in
      var candidate = bare
      candidate.port = port.numberText
      (candidate.container, candidate.containerPort) = (container, port)
      return candidate
    }
    return declared.isEmpty ? [bare] : declared
  }

  private func candidatesOf(service: ClusterObject) -> [ScrapeCandidate] {
    // A pod behind a dual-stack Service is scraped only once.
    let family = CoreV1.Service(value: service.json).spec.ipFamilies.first ?? "IPv4"
    var found: [ScrapeCandidate] = []
    for slice in slicesByService[service.key] ?? [] where slice.addressType == family {
      let ports = slice.ports.filter { Self.isTCP($0.protocol ?? "") }
      for port in ports.isEmpty ? [.empty] : ports {
        found += slice.endpoints.map { candidate($0, at: port, of: service) }
      }
    }
    return found
  }

  private func candidate(
    _ endpoint: DiscoveryV1.Endpoint, at port: DiscoveryV1.EndpointPort, of service: ClusterObject
  ) -> ScrapeCandidate {
    var candidate = ScrapeCandidate(
      address: endpoint.addresses.first ?? "", port: port.port?.description ?? "",
      service: service, endpoint: endpoint, servicePortName: port.name ?? "")
    guard let target = endpoint.targetRef, target.kind == "Pod",
      let pod = podsByKey["\(service.namespace)/\(target.name)"]
    else { return candidate }
    candidate.pod = pod
    let declared = Self.ports(of: pod).first { $0.port.numberText == candidate.port }
    if let declared { (candidate.container, candidate.containerPort) = declared }
    return candidate
  }

  private static func ports(of pod: ClusterObject) -> [(
    container: CoreV1.Container, port: CoreV1.ContainerPort
  )] {
    let spec = pod.asPod.spec
    return (spec.containers + spec.sidecars).flatMap { container in
      container.ports.filter { isTCP($0.protocol) }.map { (container, $0) }
    }
  }

  private static func isTCP(_ name: String) -> Bool { name.isEmpty || name == "TCP" }
}

extension ClusterObject {
  fileprivate var asPod: CoreV1.Pod { CoreV1.Pod(value: json) }
}

extension CoreV1.ContainerPort {
  /// The port number as a label value; empty if there is none.
  fileprivate var numberText: String { containerPort == 0 ? "" : "\(containerPort)" }
}
