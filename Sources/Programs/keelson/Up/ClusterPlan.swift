import Base
import IP
import JSON
import PKI
import Registry

/// What a cluster on this host consists of. Decided by the first `up` and kept in `cluster.json`.
struct ClusterPlan: Hashable, Sendable {
  var token: String
  var members: [Member]
  var nodes: [String]
  var components: [ClusterComponent] = []
  var apiServers: [ClusterAPIServer] = []
  var nodeSettings = NodeSettings()
  var network = NetworkPlan()
  var certificateTerms = CertificateTerms()
  /// The user's own flags of the controller managers: values by name.
  var controllerFlags: [String: String] = [:]
  /// The folder held other files before the first `up`, so a purge takes only the cluster's.
  var sharesFolder = false

  struct Member: Hashable, Sendable {
    var name: String
    var clientPort: UInt16
    var peerPort: UInt16
    /// The port for nodes. An older cluster gets it at its next start.
    var nodePort: UInt16?

    var clientURL: String { "https://127.0.0.1:\(clientPort)" }
    var peerURL: String { "https://127.0.0.1:\(peerPort)" }

    func clientURL(at host: IPv4Address) -> String { Self.url(host, clientPort) }

    /// Nodes ask at the clients' port where the member has none for them.
    func nodeURL(at host: IPv4Address) -> String { Self.url(host, nodePort ?? clientPort) }

    /// On any address but loopback a Service's node port could take the member's traffic, so there
    /// the member listens below their range.
    private static func url(_ host: IPv4Address, _ port: UInt16) -> String {
      let isContested = !host.isLoopback && ServiceRanges().nodePorts.contains(Int64(port))
      return "https://\(host):\(isContested ? port - 3000 : port)"
    }

    init(name: String, clientPort: UInt16, peerPort: UInt16) {
      self.name = name
      self.clientPort = clientPort
      self.peerPort = peerPort
    }

    /// Fails if the value is not one that `json` gives.
    init?(_ json: JSONValue) {
      func port(_ name: String) -> UInt16? { json[name]?.int64.flatMap { UInt16(exactly: $0) } }
      guard let name = json["name"]?.string, let client = port("clientPort"),
        let peer = port("peerPort")
      else { return nil }
      self.init(name: name, clientPort: client, peerPort: peer)
      nodePort = port("nodePort")
    }

    var json: JSONValue {
      var object = JSONObject([.init(name: "name", value: .string(name))])
      for (name, port) in [
        ("clientPort", clientPort), ("peerPort", peerPort), ("nodePort", nodePort),
      ] {
        object[name] = port.map { .number(JSONNumber(Int64($0))) }
      }
      return .object(object)
    }
  }

  enum Failure: Error, Hashable {
    case notJSON(String)
    case invalid(field: String)
  }

  static let membersMax = 5
  static let nodesMax = 100

  /// The ports that member `index` has unless they are taken: 12379/12380, 22379/22380, ...
  static func defaultPorts(_ index: Int) -> (client: UInt16, peer: UInt16) {
    let base = UInt16(12_379 + 10_000 * index)
    return (base, base + 1)
  }

  static func memberName(_ index: Int) -> String { "s\(index + 1)" }
  static func nodeName(_ index: Int) -> String { "n\(index + 1)" }

  /// Every port that a process of the cluster has for itself.
  var ports: Set<UInt16> { Set(listeners.map(\.port)) }

  /// The same ports, each with the name of its process.
  var listeners: [(process: String, port: UInt16)] {
    let ofMembers = members.flatMap { member in
      [member.clientPort, member.peerPort, member.nodePort].compactMap { $0 }.map {
        (member.name, $0)
      }
    }
    return ofMembers + apiServers.map { ($0.name, $0.port) }
      + components.map { ($0.name, $0.metricsPort) }
  }

  var endpoints: [String] { members.map(\.clientURL) }

  var hasNodePorts: Bool { members.allSatisfy { $0.nodePort != nil } }

  /// Grows to `count` nodes; never shrinks, since pods may run on them.
  mutating func grow(toNodes count: Int) {
    while nodes.count < count { nodes.append(Self.nodeName(nodes.count)) }
  }

  // MARK: - Files

  /// What clients on this host are told: `client.json`.
  func clientFile(folder: ClusterFolder) -> Bytes {
    let value: JSONValue = [
      "endpoints": .array(endpoints.map { .string($0) }),
      "cacert": .string(folder.certificate("client-ca")),
      "cert": .string(folder.certificate("clients/root")),
      "key": .string(folder.key("clients/root")),
    ]
    return Bytes(value.text(.indented) + "\n")
  }

  private static let format = "keelson.cluster/1"

  var encoded: Bytes {
    let value: JSONValue = [
      "format": .string(Self.format), "token": .string(token),
      "members": .array(members.map(\.json)),
      "nodes": .array(nodes.map { .string($0) }),
      "components": .array(components.map(\.json)),
      "apiServers": .array(apiServers.map(\.json)),
      "nodeSettings": nodeSettings.json, "network": network.json,
      "certificateTerms": certificateTerms.json,
      "sharesFolder": .bool(sharesFolder),
      "controllerFlags": .object(
        JSONObject(controllerFlags.sorted(by: <).map { .init(name: $0, value: .string($1)) })),
    ]
    return Bytes(value.text(.indented) + "\n")
  }

  init(token: String, members: [Member], nodes: [String]) {
    self.token = token
    self.members = members
    self.nodes = nodes
  }

  init(decoding bytes: Bytes) throws(Failure) {
    let value: JSONValue
    do {
      value = try JSONValue(parsing: bytes)
    } catch {
      throw .notJSON("\(error)")
    }
    guard value["format"]?.string == Self.format else { throw .invalid(field: "format") }
    guard let token = value["token"]?.string else { throw .invalid(field: "token") }
    var members: [Member] = []
    for element in value["members"]?.array ?? [] {
      guard let member = Member(element) else { throw .invalid(field: "members") }
      members.append(member)
    }
    guard !members.isEmpty else { throw .invalid(field: "members") }
    self.init(
      token: token, members: members, nodes: (value["nodes"]?.array ?? []).compactMap(\.string))
    guard nodes.count <= Self.nodesMax else { throw .invalid(field: "nodes") }
    sharesFolder = value["sharesFolder"]?.bool == true
    if let stored = value["nodeSettings"] {
      guard let settings = NodeSettings(stored) else { throw .invalid(field: "nodeSettings") }
      nodeSettings = settings
    }
    if let stored = value["network"] {
      guard let network = NetworkPlan(stored) else { throw .invalid(field: "network") }
      self.network = network
    }
    if let stored = value["certificateTerms"] {
      guard let terms = CertificateTerms(stored) else { throw .invalid(field: "certificateTerms") }
      certificateTerms = terms
    }
    for flag in value["controllerFlags"]?.object?.members ?? [] {
      controllerFlags[flag.name] = flag.value.string
    }
    for element in value["components"]?.array ?? [] {
      guard let component = ClusterComponent(element) else { throw .invalid(field: "components") }
      components.append(component)
    }
    for element in value["apiServers"]?.array ?? [] {
      guard let server = ClusterAPIServer(element) else { throw .invalid(field: "apiServers") }
      apiServers.append(server)
    }
  }
}
