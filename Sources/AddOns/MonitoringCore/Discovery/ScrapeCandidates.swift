import Base
import JSON

/// One port of one address that an annotation or a monitor may choose to scrape.
struct ScrapeCandidate {
  let address: String
  /// The port, which is empty for a pod that declares none.
  var port = ""
  var pod: ClusterObject?
  /// The pod's container that has the port, and its entry for that port. Both may be null.
  var container = JSONValue.null
  var containerPort = JSONValue.null
  var service: ClusterObject?
  /// The entry of the Service's EndpointSlice, or null.
  var endpoint = JSONValue.null
  var servicePortName = ""

  var namespace: String { (service ?? pod)?.namespace ?? "" }
  var node: String { pod?.spec.text("nodeName") ?? endpoint.text("nodeName") }
  var hasTerminated: Bool { ["Succeeded", "Failed"].contains(pod?.status.text("phase")) }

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
    let own: [(String, String)] = [
      ("ip", pod.status.text("podIP")), ("host_ip", pod.status.text("hostIP")), ("node_name", node),
      ("uid", pod.json.text("metadata", "uid")), ("phase", pod.status.text("phase")),
      ("ready", pod.condition("Ready") ?? "unknown"),
      ("controller_kind", pod.controller.text("kind")),
      ("controller_name", pod.controller.text("name")),
      ("container_name", container.text("name")), ("container_image", container.text("image")),
      ("container_port_name", containerPort.text("name")),
      ("container_port_number", containerPort.text("containerPort")),
      ("container_port_protocol", containerPort.text("protocol")),
    ]
    return (own + Self.metadata(of: pod)).map { ("pod_" + $0, $1) }
  }

  private var serviceLabels: [(String, String)] {
    guard let service else { return [] }
    let own: [(String, String)] = [
      ("endpoints_name", service.name), ("endpoint_port_name", servicePortName),
      ("endpoint_node_name", node), ("endpoint_hostname", endpoint.text("hostname")),
      ("endpoint_ready", "\(endpoint["conditions"]?["ready"]?.bool ?? true)"),
      ("endpoint_address_target_kind", endpoint.text("targetRef", "kind")),
      ("endpoint_address_target_name", endpoint.text("targetRef", "name")),
    ]
    return own + Self.metadata(of: service).map { ("service_" + $0, $1) }
  }

  private static func metadata(of object: ClusterObject) -> [(String, String)] {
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

/// Finds the candidates of a cluster's pods and Services.
struct ScrapeCandidates {
  private let pods: [ClusterObject]
  private let services: [ClusterObject]
  private let podsByKey: [String: ClusterObject]
  private let slicesByService: [String: [ClusterObject]]

  init(_ objects: ClusterObjects) {
    (pods, services) = (objects[.pods], objects[.services])
    podsByKey = Dictionary(pods.map { ($0.key, $0) }) { first, _ in first }
    slicesByService = Dictionary(grouping: objects[.endpointSlices]) {
      "\($0.namespace)/\($0.labels["kubernetes.io/service-name"] ?? "")"
    }
  }

  func objects(_ role: DiscoveryRole) -> [ClusterObject] { role == .pod ? pods : services }

  /// Returns an object's candidates. Terminated pods are excluded, because their address may have
  /// been reused.
  func of(_ object: ClusterObject, as role: DiscoveryRole) -> [ScrapeCandidate] {
    let all = role == .pod ? of(pod: object) : of(service: object)
    return all.filter { !$0.address.isEmpty && !$0.hasTerminated }
  }

  private func of(pod: ClusterObject) -> [ScrapeCandidate] {
    let bare = ScrapeCandidate(address: pod.status.text("podIP"), pod: pod)
    let declared = Self.ports(of: pod).map { container, port in
      var candidate = bare
      candidate.port = port.text("containerPort")
      (candidate.container, candidate.containerPort) = (container, port)
      return candidate
    }
    return declared.isEmpty ? [bare] : declared
  }

  private func of(service: ClusterObject) -> [ScrapeCandidate] {
    // A pod behind a dual-stack Service is scraped only once.
    let family = service.spec.list("ipFamilies").first?.string ?? "IPv4"
    var found: [ScrapeCandidate] = []
    for slice in slicesByService[service.key] ?? [] where slice.json.text("addressType") == family {
      let ports = slice.json.list("ports").filter(Self.isTCP)
      for port in ports.isEmpty ? [.null] : ports {
        found += slice.json.list("endpoints").map { candidate($0, at: port, of: service) }
      }
    }
    return found
  }

  private func candidate(_ endpoint: JSONValue, at port: JSONValue, of service: ClusterObject)
    -> ScrapeCandidate
  {
    var candidate = ScrapeCandidate(
      address: endpoint.list("addresses").first?.string ?? "", port: port.text("port"),
      service: service, endpoint: endpoint, servicePortName: port.text("name"))
    guard endpoint.text("targetRef", "kind") == "Pod",
      let pod = podsByKey["\(service.namespace)/\(endpoint.text("targetRef", "name"))"]
    else { return candidate }
    candidate.pod = pod
    let declared = Self.ports(of: pod).first { $0.port.text("containerPort") == candidate.port }
    if let declared { (candidate.container, candidate.containerPort) = declared }
    return candidate
  }

  private static func ports(of pod: ClusterObject) -> [(container: JSONValue, port: JSONValue)] {
    let sidecars = pod.spec.list("initContainers").filter { $0.text("restartPolicy") == "Always" }
    return (pod.spec.list("containers") + sidecars).flatMap { container in
      container.list("ports").filter(isTCP).map { (container, $0) }
    }
  }

  private static func isTCP(_ port: JSONValue) -> Bool {
    ["", "TCP"].contains(port.text("protocol"))
  }
}
