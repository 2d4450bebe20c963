public import Base
public import JSON
import Objects
import Registry

/// The cluster processes and settings of this host. The first `up`, `init` or `join` creates the
/// plan, and `cluster.json` stores it.
public struct ClusterPlan: Hashable, Sendable {
  public var token: String
  public var members: [Member]
  public var nodes: [String]
  public var components: [ClusterComponent] = []
  public var apiServers: [ClusterAPIServer] = []
  public var nodeSettings = NodeSettings()
  public var network = NetworkPlan()
  public var certificateValidity = CertificateValidity()
  /// The user's controller manager flags, by name.
  public var controllerFlags: [String: String] = [:]
  /// The user's API server flags, each as `--NAME=VALUE`.
  public var apiServerFlags: [String] = []
  /// The members' `--quota-backend-bytes`; 0 leaves it at their default.
  public var storeQuotaBytes: Int64 = 0
  /// Whether one CA serves all trust domains (`--pki=simple`).
  public var hasSingleCA = false
  /// Whether the first node's agent runs the API servers, controller managers and schedulers as
  /// static pods.
  public var hasStaticPods = false
  /// Whether every store host also gets the control plane role, so that any of them can admit a
  /// replacement for another. `keelson init --roles store` sets it.
  public var isStoreCluster = false
  /// Nil for a single-host cluster.
  public var membership: HostMembership?
  /// The processes that `keelson store up` leaves stopped. Nil unless only the store runs.
  public var inactive: InactiveProcesses?

  /// The nodes and API servers that stay stopped while only the store runs. Both lists are empty if
  /// `keelson up` has never run. Other components have no state, so `up` plans them again.
  public struct InactiveProcesses: Hashable, Sendable {
    public var nodes: [String] = []
    public var apiServers: [ClusterAPIServer] = []
  }

  public struct Member: Hashable, JSONRecord {
    public var name: String
    public var clientPort: UInt16
    public var peerPort: UInt16
    /// The port to which nodes connect. Stored format: `cluster.json` may lack it until the cluster
    /// is stopped and started.
    public var nodePort: UInt16?

    public var clientURL: String { "https://127.0.0.1:\(clientPort)" }

    public func peerURL(at host: IPv4Address) -> String { Self.url(host, peerPort) }

    public func clientURL(at host: IPv4Address) -> String { Self.url(host, clientPort) }

    /// Returns the URL for nodes. It uses the client port if the member has no port for nodes.
    public func nodeURL(at host: IPv4Address) -> String { Self.url(host, nodePort ?? clientPort) }

    /// The port in `nodeURL(at:)`.
    public func portForNodes(at host: IPv4Address) -> UInt16 {
      Self.effectivePort(nodePort ?? clientPort, at: host)
    }

    /// The ports on which the member listens at an address.
    public func ports(at host: IPv4Address) -> [UInt16] {
      [clientPort, peerPort, nodePort].compactMap { $0 }.map { Self.effectivePort($0, at: host) }
    }

    private static func url(_ host: IPv4Address, _ number: UInt16) -> String {
      "https://\(host):\(effectivePort(number, at: host))"
    }

    /// Returns the port to use at an address. On non-loopback addresses, a Service's node port
    /// could intercept the member's traffic, so the member listens below the node port range.
    private static func effectivePort(_ number: UInt16, at host: IPv4Address) -> UInt16 {
      !host.isLoopback && ServiceRanges().nodePorts.contains(Int64(number)) ? number - 3000 : number
    }

    public static let jsonDefaults = Member(name: "", clientPort: 0, peerPort: 0)
    public static let jsonMembers: Members = [
      .required("name", \.name), .required("clientPort", \.clientPort),
      .required("peerPort", \.peerPort), .omittedIfNullOrFalse("nodePort", \.nodePort),
    ]
  }

  public static let nodesMax = 100

  /// Returns the preferred ports of member `index`: 12379/12380, 22379/22380, ...
  public static func defaultPorts(_ index: Int) -> (client: UInt16, peer: UInt16) {
    let base = UInt16(12_379 + 10_000 * index)
    return (base, base + 1)
  }

  public static func memberName(_ index: Int) -> String { "s\(index + 1)" }
  public static func nodeName(_ index: Int) -> String { "n\(index + 1)" }

  public var ports: Set<UInt16> { Set(listeners.map(\.port)) }

  /// The ports on which the planned processes listen, each with the name of its process.
  public var listeners: [(process: String, port: UInt16)] {
    let memberPorts = members.flatMap { member in
      member.ports(at: .loopback).map { (member.name, $0) }
    }
    return memberPorts + apiServers.map { ($0.name, $0.port) }
      + components.map { ($0.name, $0.metricsPort) }
  }

  public var roles: HostRoles { membership?.host.roles ?? (isStoreOnly ? .store : .all) }

  public var isStoreOnly: Bool { inactive != nil }

  public var hostName: String { membership?.host.name ?? HostBackupStatus.singleHost }

  public var startCommand: String { isStoreOnly ? "keelson store up" : "keelson up" }

  /// Whether only `keelson store up` has ever run in the directory.
  public var isStandaloneStore: Bool { inactive == InactiveProcesses() }

  /// Whether this host has the keys of the CAs. Such a host also updates the certificate roles.
  public var hasCAKeys: Bool { isStoreOnly || roles.contains(.controlPlane) }

  /// Removes every process except the members, and records them in `inactive`.
  public mutating func reduceToStoreOnly() {
    guard !isStoreOnly else { return }
    inactive = InactiveProcesses(nodes: nodes, apiServers: apiServers)
    (nodes, components, apiServers) = ([], [], [])
    network.isOn = false
  }

  public mutating func activateAllProcesses() {
    (nodes, apiServers, inactive) = (allNodes, allAPIServers, nil)
  }

  /// The nodes and API servers, including the inactive ones.
  var allNodes: [String] { inactive?.nodes ?? nodes }
  var allAPIServers: [ClusterAPIServer] { inactive?.apiServers ?? apiServers }

  var hasNodePorts: Bool { !hasSingleCA && members.allSatisfy { $0.nodePort != nil } }

  /// Adds nodes until there are `count`. It never removes one, because pods may run on it.
  public mutating func grow(toNodes count: Int) {
    while nodes.count < count { nodes.append(Self.nodeName(nodes.count)) }
  }

  // MARK: - Files

  /// The formats of `cluster.json`. The second is used only for plans that the first cannot
  /// express.
  private static let formats = ["keelson.cluster/1", "keelson.cluster/2"]

  public var encoded: Bytes {
    let fitsFirstFormat = membership == nil && !hasSingleCA && !hasStaticPods && network.ipv6 == nil
    let processes: JSONValue = [
      "format": .string(Self.formats[fitsFirstFormat ? 0 : 1]), "members": members.json,
      "nodes": allNodes.json, "components": components.json, "apiServers": allAPIServers.json,
    ]
    var object = processes.object ?? JSONObject()
    if isStoreOnly { object["storeOnly"] = true }
    for setting in settings.object?.members ?? [] { object[setting.name] = setting.value }
    // After a rollback, this keeps a purge from deleting every file in the directory.
    object["sharesFolder"] = true
    object["membership"] = membership?.json
    return Bytes(JSONValue.object(object).text(.indented) + "\n")
  }

  /// The cluster-wide settings, which a joining host receives.
  public var settings: JSONValue {
    [
      "token": .string(token), "nodeSettings": nodeSettings.json, "network": network.json,
      "certificateTerms": certificateValidity.json, "hasOneAuthority": .bool(hasSingleCA),
      "hasStaticPods": .bool(hasStaticPods), "apiServerFlags": .strings(apiServerFlags),
      "storeQuotaBytes": .number(storeQuotaBytes), "controllerFlags": controllerFlags.json,
      "isStoreCluster": .bool(isStoreCluster),
    ]
  }

  public init(token: String = "", members: [Member] = [], nodes: [String] = []) {
    (self.token, self.members, self.nodes) = (token, members, nodes)
  }

  public init(decoding bytes: Bytes) throws(ClusterFileError) {
    let value = try JSONValue(clusterFile: bytes)
    guard Self.formats.contains(value["format"]?.string ?? "") else {
      throw .invalid(field: "format")
    }
    try self.init(settings: value)
    (members, nodes) = (try value.list("members"), try value.list("nodes"))
    (components, apiServers) = (try value.list("components"), try value.list("apiServers"))
    membership = try value.field("membership", HostMembership.init)
    guard members.isEmpty != roles.contains(.store) else { throw .invalid(field: "members") }
    guard nodes.count <= Self.nodesMax, roles.isServer || !nodes.isEmpty,
      podRanges(ofNode: max(0, nodes.count - 1)).count == clusterRanges.count
    else { throw .invalid(field: "nodes") }
    if value["storeOnly"] == true, membership == nil { reduceToStoreOnly() }
  }

  /// Creates a plan without processes from the format of `settings`.
  public init(settings value: JSONValue) throws(ClusterFileError) {
    guard let token = value["token"]?.string else { throw .invalid(field: "token") }
    self.init(token: token)
    nodeSettings = try value.field("nodeSettings", NodeSettings.decode) ?? nodeSettings
    network = try value.field("network", { NetworkPlan($0) }) ?? network
    certificateValidity = try value.field("certificateTerms", { .init($0) }) ?? certificateValidity
    hasSingleCA = value["hasOneAuthority"]?.bool == true
    hasStaticPods = value["hasStaticPods"]?.bool == true
    isStoreCluster = value["isStoreCluster"]?.bool == true
    apiServerFlags = try value.list("apiServerFlags")
    storeQuotaBytes = value["storeQuotaBytes"]?.int64 ?? 0
    controllerFlags = value["controllerFlags"].flatMap([String: String].decode) ?? [:]
  }

  /// Reads the plan that an earlier `up`, `init` or `join` saved. Returns nil if there is none.
  public static func read(in directory: ClusterDirectory, with read: FileReader) throws
    -> ClusterPlan?
  {
    guard let bytes = try read(directory.clusterFile) else { return nil }
    let advice = "restore the file from a backup"
    var plan = try CommandError.withContext(directory.clusterFile, advice: advice) {
      try ClusterPlan(decoding: bytes)
    }
    // The host agent writes the server list to its own file, so that it never races with `up` on
    // `cluster.json`. Without that file, the older list in `cluster.json` applies.
    if plan.membership != nil, let servers = HostList(try read(directory.serversFile)?.json) {
      plan.membership?.servers = servers
    }
    return plan
  }
}

extension JSONValue {
  /// Returns nil for a field that the stored file lacks.
  fileprivate func field<Value>(_ name: String, _ decode: (JSONValue) -> Value?)
    throws(ClusterFileError) -> Value?
  {
    guard let stored = self[name] else { return nil }
    guard let decoded = decode(stored) else { throw .invalid(field: name) }
    return decoded
  }

  fileprivate func list<Item: JSONRepresentable>(_ name: String) throws(ClusterFileError) -> [Item]
  {
    let items = (self[name]?.array ?? []).map(Item.decode)
    guard items.allSatisfy({ $0 != nil }) else { throw .invalid(field: name) }
    return items.compactMap(\.self)
  }
}

extension Optional<ClusterPlan> {
  /// Returns the plan, or throws if the directory has none.
  public func required(in directory: ClusterDirectory) throws -> ClusterPlan {
    guard let self else {
      throw CommandError(
        "no cluster in \(directory.path)",
        advice: "create one with 'keelson up' (single host) or 'keelson init' (multiple hosts)")
    }
    return self
  }
}
