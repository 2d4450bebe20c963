public import Base
public import JSON
import Objects

/// The fields of a pod that network policies use.
public struct PolicyPod: Equatable, Sendable {
  public let namespace: String
  public let addresses: [IPAddress]
  public let labels: [String: String]
  public let ports: [NamedPort]

  public init(
    namespace: String, addresses: [IPAddress], labels: [String: String], ports: [NamedPort] = []
  ) {
    self.namespace = namespace
    self.addresses = addresses
    self.labels = labels
    self.ports = ports
  }

  /// Reads the metadata and the spec of a core/v1 Pod.
  public init(_ pod: JSONValue, at addresses: [IPAddress]) {
    let (meta, spec) = (pod["metadata"], pod["spec"])
    let sidecars = (spec?["initContainers"]).list.filter { $0["restartPolicy"] == "Always" }
    let ports = ((spec?["containers"]).list + sidecars).flatMap { $0["ports"].list }
    self.init(
      namespace: meta?["namespace"]?.string ?? "default", addresses: addresses,
      labels: (meta?["labels"]).labels, ports: ports.compactMap(Self.namedPort))
  }

  /// Reads a core/v1 Pod with its status. Returns nil if the pod has no IP of its own, or has
  /// terminated and released it.
  public init?(_ pod: JSONObject) {
    guard let status = pod["status"], status["podIP"] != status["hostIP"],
      pod["spec"]?["hostNetwork"] != true, status["phase"] != "Succeeded",
      status["phase"] != "Failed"
    else { return nil }
    let addresses = Self.addresses(inStatusOf: pod)
    guard !addresses.isEmpty else { return nil }
    self.init(.object(pod), at: addresses)
  }

  /// Returns the addresses that a core/v1 Pod reports, which may be those of its node.
  public static func addresses(inStatusOf pod: JSONObject) -> [IPAddress] {
    let status = pod["status"]
    let texts = [status?["podIP"]] + (status?["podIPs"]).list.map { $0["ip"] }
    return Set(texts.compactMap { $0?.string.flatMap { IPAddress($0) } }).sorted()
  }

  /// Returns a synthetic pod for a node's DNS server. Policies written for Kubernetes allow DNS by
  /// selecting the CoreDNS pods, so it has their namespace and labels.
  public static func nameServer(at addresses: [IPAddress]) -> PolicyPod {
    PolicyPod(
      namespace: "kube-system", addresses: addresses, labels: ["k8s-app": "kube-dns"],
      ports: [
        NamedPort(name: "dns", transport: .udp, number: 53),
        NamedPort(name: "dns-tcp", transport: .tcp, number: 53),
      ])
  }

  private static func namedPort(_ json: JSONValue) -> NamedPort? {
    guard let name = json["name"]?.string, !name.isEmpty,
      let transport = IPProtocol(json["protocol"]?.string ?? "TCP"),
      let number = json["containerPort"]?.int64.flatMap(UInt16.init(exactly:))
    else { return nil }
    return NamedPort(name: name, transport: transport, number: number)
  }

  // MARK: - Store encoding

  /// Reads the value of a `PolicyKey.pod`. Returns nil if it has no address.
  public init?(record: JSONObject, namespace: String) {
    let addresses = record["addresses"].list.compactMap { $0.string.flatMap { IPAddress($0) } }
    guard !addresses.isEmpty else { return nil }
    self.init(
      namespace: namespace, addresses: addresses, labels: record["labels"].labels,
      ports: record["ports"].list.compactMap(Self.namedPort))
  }

  /// The stored form. Equal pods produce equal values.
  public var record: JSONObject {
    var record = JSONObject()
    record["addresses"] = .array(addresses.map { .string($0.description) })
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
