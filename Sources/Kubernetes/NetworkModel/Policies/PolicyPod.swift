public import Base
public import JSON
import Objects

/// The fields of a pod that network policies use.
public struct PolicyPod: Equatable, Sendable {
  public let namespace: String
  public var addresses: [IPAddress]
  public let labels: [String: String]
  public let ports: [NamedPort]
  /// Whether this is a synthetic pod for a node's addresses; see `init(nodeAt:)`.
  public private(set) var isNode = false

  /// The namespace of the synthetic pods.
  public static let systemNamespace = "kube-system"
  /// The labels that select the Ingress and the monitor, which are host processes.
  static let hostProcessLabels = [["k8s-app": "keelson-ingress"], ["k8s-app": "keelson-monitor"]]

  public init(
    namespace: String, addresses: [IPAddress], labels: [String: String], ports: [NamedPort] = []
  ) {
    self.namespace = namespace
    self.addresses = addresses
    self.labels = labels
    self.ports = ports
  }

  /// Creates the synthetic pod for the Ingress and the monitor on a node. They connect to the pods
  /// of other nodes from the node's addresses.
  public init(nodeAt addresses: [IPAddress]) {
    self.init(namespace: Self.systemNamespace, addresses: addresses, labels: [:])
    isNode = true
  }

  /// Reads the metadata and the spec of a core/v1 Pod.
  public init(_ pod: JSONValue, at addresses: [IPAddress]) {
    let pod = CoreV1.Pod(value: pod)
    let ports = (pod.spec.containers + pod.spec.sidecars).flatMap(\.ports)
    self.init(
      namespace: pod.metadata.namespace.nonEmpty ?? "default", addresses: addresses,
      labels: pod.metadata.labels.dictionary, ports: ports.compactMap(Self.parseNamedPort))
  }

  /// Reads a core/v1 Pod with its status. Returns nil if the pod has no IP of its own, or has
  /// terminated and released it.
  public init?(_ pod: JSONObject) {
    let status = CoreV1.Pod(pod).status
    guard status.podIP != status.hostIP, !CoreV1.Pod(pod).spec.hostNetwork,
      status.phase != "Succeeded", status.phase != "Failed"
    else { return nil }
    let addresses = Self.addresses(inStatusOf: pod)
    guard !addresses.isEmpty else { return nil }
    self.init(.object(pod), at: addresses)
  }

  /// Returns the addresses that a core/v1 Pod reports, which may be those of its node.
  public static func addresses(inStatusOf pod: JSONObject) -> [IPAddress] {
    let status = CoreV1.Pod(pod).status
    return Set(([status.podIP] + status.podIPs.map(\.ip)).compactMap { IPAddress($0) }).sorted()
  }

  /// Returns a synthetic pod for a node's DNS server. Policies written for Kubernetes allow DNS by
  /// selecting the CoreDNS pods, so it has their namespace and labels.
  public static func syntheticCoreDNSPod(at addresses: [IPAddress]) -> PolicyPod {
    PolicyPod(
      namespace: systemNamespace, addresses: addresses, labels: ["k8s-app": "kube-dns"],
      ports: [
        NamedPort(name: "dns", transport: .udp, number: 53),
        NamedPort(name: "dns-tcp", transport: .tcp, number: 53),
      ])
  }

  private static func parseNamedPort(_ port: CoreV1.ContainerPort) -> NamedPort? {
    guard !port.name.isEmpty, let transport = IPProtocol(port.protocol.nonEmpty ?? "TCP"),
      let number = port.containerPort.portNumber
    else { return nil }
    return NamedPort(name: port.name, transport: transport, number: number)
  }

  // MARK: - Store encoding

  /// Reads the value of a `NetworkPolicyKey.pod`. Returns nil if it has no address.
  public init?(record: JSONObject, namespace: String) {
    let listed = record["nodeAddresses"] ?? record["addresses"]
    let addresses = listed.list.compactMap { $0.string.flatMap { IPAddress($0) } }
    guard !addresses.isEmpty else { return nil }
    guard record["nodeAddresses"] == nil else {
      self.init(nodeAt: addresses)
      return
    }
    self.init(
      namespace: namespace, addresses: addresses, labels: record["labels"].labels,
      ports: record["ports"].list.compactMap { Self.parseNamedPort(.init(value: $0)) })
  }

  /// The stored form. Equal pods produce equal values.
  public var record: JSONObject {
    var record = JSONObject()
    record[isNode ? "nodeAddresses" : "addresses"] = .array(
      addresses.map { .string($0.description) })
    if isNode { return record }
    record["labels"] = .object(
      JSONObject(labels.sorted { $0.key < $1.key }.map { .init(name: $0, value: .string($1)) }))
    guard !ports.isEmpty else { return record }
    record["ports"] = .array(
      ports.map { port in
        [
          "name": .string(port.name), "protocol": .string(port.transport.description),
          "containerPort": .number(Int64(port.number)),
        ]
      })
    return record
  }
}
