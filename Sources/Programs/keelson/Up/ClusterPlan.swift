import Base
import IP
import JSON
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
  /// The user's own flags of the controller managers: values by name.
  var controllerFlags: [String: String] = [:]
  /// The folder held other files before the first `up`, so a purge takes only the cluster's.
  var sharesFolder = false

  struct Member: Hashable, Sendable {
    var name: String
    var clientPort: UInt16
    var peerPort: UInt16

    var clientURL: String { "https://127.0.0.1:\(clientPort)" }
    var peerURL: String { "https://127.0.0.1:\(peerPort)" }

    /// On any address but loopback a node port could take the member's traffic, so there the member
    /// listens below their range.
    func clientURL(at host: IPv4Address) -> String {
      let isContested = !host.isLoopback && ServiceRanges().nodePorts.contains(Int64(clientPort))
      return "https://\(host):\(isContested ? clientPort - 3000 : clientPort)"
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
    members.flatMap { [($0.name, $0.clientPort), ($0.name, $0.peerPort)] }
      + apiServers.map { ($0.name, $0.port) } + components.map { ($0.name, $0.metricsPort) }
  }

  var endpoints: [String] { members.map(\.clientURL) }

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
      "members": .array(
        members.map {
          [
            "name": .string($0.name), "clientPort": .number(JSONNumber(Int64($0.clientPort))),
            "peerPort": .number(JSONNumber(Int64($0.peerPort))),
          ]
        }),
      "nodes": .array(nodes.map { .string($0) }),
      "components": .array(components.map(\.json)),
      "apiServers": .array(apiServers.map(\.json)),
      "nodeSettings": nodeSettings.json, "network": network.json,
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
      guard let name = element["name"]?.string,
        let client = element["clientPort"]?.int64.flatMap({ UInt16(exactly: $0) }),
        let peer = element["peerPort"]?.int64.flatMap({ UInt16(exactly: $0) })
      else { throw .invalid(field: "members") }
      members.append(Member(name: name, clientPort: client, peerPort: peer))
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
