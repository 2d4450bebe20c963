import Base
import CommandKit
import EtcdAPI
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

/// An empty cluster directory and a place for other files. Both are removed with this object.
final class TemporaryCluster: Sendable {
  let directory: ClusterDirectory
  private let root: String

  init() throws {
    root = try resolvedDirectory("/tmp/keelson-test-\(Machine.processID)-\(Machine.randomUInt64())")
    directory = try ClusterDirectory(root + "/cluster")
    try directory.create()
  }

  deinit {
    // A leftover directory under /tmp does not affect other tests.
    try? Files.removeTree(root)
  }

  /// Runs a step that needs neither the store nor another host.
  @discardableResult func run(_ step: HostStep) throws -> HostState {
    try HostShell.runWithoutLoop(step, in: directory)
  }

  /// Returns a path outside the cluster directory.
  func file(_ name: String) -> String { "\(root)/\(name)" }
}

func write(_ text: String, to path: String) throws {
  try Files.makeDirectories(Files.directory(of: path))
  try Files.replace(path, with: Bytes(text))
}

func permissions(of path: String) throws -> UInt32 { try Files.status(path).mode & 0o777 }

/// Expects `body` to throw an error whose message or advice contains `text`.
func expectError<Value>(
  containing text: String, sourceLocation: SourceLocation = #_sourceLocation,
  _ body: () throws -> Value
) {
  do {
    _ = try body()
    Issue.record("no error was thrown", sourceLocation: sourceLocation)
  } catch {
    let message = (error as? InvalidFlagError)?.message ?? "\(error)"
    #expect(message.contains(text), sourceLocation: sourceLocation)
  }
}

extension Command {
  func parse(_ arguments: [String]) throws -> FlagValues {
    guard case .arguments(let flags, _) = syntax else { throw CommandError("\(name) has verbs") }
    return try flags().parse(arguments)
  }
}

extension ClusterOptions {
  init(arguments: [String]) throws { try self.init(Command.up.parse(arguments)) }
}

extension Host {
  /// Returns the host `hNUMBER` at 192.0.2.NUMBER.
  static func sample(_ number: Int, _ roles: HostRoles = .all) -> Host {
    var host = Host(
      name: "h\(number)", address: IPv4Address(bits: 0xC000_0200 + UInt32(number)), roles: roles)
    host.uid = String(repeating: "\(number)", count: Host.uidLength)
    (host.podRangeIndex, host.isServing) = (number, true)
    return host
  }
}

extension ClusterPlan {
  static func singleHost(members: Int = 1, nodes: Int = 1, apiServers: Int = 1) -> ClusterPlan {
    var plan = ClusterPlan(token: "keelson-1", members: [], nodes: [])
    for index in 0..<members {
      let (client, peer) = defaultPorts(index)
      plan.members.append(Member(name: memberName(index), clientPort: client, peerPort: peer))
      plan.members[index].nodePort = peer + 1
    }
    plan.grow(toNodes: nodes)
    plan.apiServers = (1...apiServers).map { .init(number: $0, port: UInt16(6442 + $0)) }
    plan.components = ClusterComponent.Role.allCases.map {
      .init(role: $0, number: 1, metricsPort: ClusterComponent.defaultPort($0, 1))
    }
    return plan
  }

  /// Makes this the plan of `--pki simple`, whose members have no port for nodes.
  mutating func useSingleCA() {
    hasSingleCA = true
    for index in members.indices { members[index].nodePort = nil }
  }

  /// Returns the plan of `host` in a multi-host cluster.
  static func of(_ host: Host, servers: [Host]) -> ClusterPlan {
    var membership = HostMembership(
      host: host, hostNetwork: IPv4Range(IPv4Address(bits: 0xC000_0200), prefixLength: 24))
    membership.servers = HostList(servers)
    var plan = ClusterPlan(token: "keelson-1", members: [], nodes: [])
    plan.setMembership(membership)
    return plan
  }

  /// Returns the plan of a cluster with random processes and settings.
  static func generated(seed: UInt64) -> ClusterPlan {
    var random = PRNG(seed: seed)
    func flip() -> Bool { random.randomBelow(2) == 0 }
    var plan = singleHost(
      members: 1 + 2 * random.randomBelow(3), nodes: 1 + random.randomBelow(3),
      apiServers: 1 + random.randomBelow(3))
    if flip() {
      let roles: [HostRoles] = [.all, .node, .store, .controlPlane, [.store, .controlPlane]]
      let host = Host.sample(3, roles[random.randomBelow(roles.count)])
      plan = of(host, servers: [.sample(1), .sample(2)] + (host.roles.isServer ? [host] : []))
      if flip() { plan.membership?.apiAddress = IPv4Address("192.0.2.100") }
      if flip() { plan.membership?.apiNames = ["api.example.com"] }
      if flip() {
        plan.membership?.externalAddress = flip() ? IPv4Address("203.0.113.1") : .some(nil)
      }
    }
    if flip() { plan.useSingleCA() }
    plan.hasStaticPods = flip() && !plan.nodes.isEmpty
    (plan.network.isOn, plan.network.hostNodeCount) = (flip(), 1)
    (plan.network.enforcesPolicies, plan.network.addsFirewallRules) = (flip(), flip())
    if flip() { plan.network.ipv6 = IPv6Plan() }
    if flip() { plan.setSettingValues(["overlay": "vxlan", "proxy-mode": "nftables"]) }
    if flip() { plan.network.stubDomains = ["corp.example=192.0.2.53"] }
    if flip() { plan.storeQuotaBytes = 8 << 30 }
    if flip() { plan.certificateValidity.leafValidity = .seconds(86_400) }
    if flip() { plan.nodeSettings.agentFlags = ["--max-pods=50"] }
    if flip() { plan.apiServerFlags = ["--history-retention=1d"] }
    if flip() { plan.controllerFlags = ["log-level": "debug"] }
    return plan
  }
}
