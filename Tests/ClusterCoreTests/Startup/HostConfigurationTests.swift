import Base
import JSON
import NodeAgentCore
import NodeNetworkCore
import Testing

@testable import ClusterCore
@testable import Simulator

private func singleHostPlan(nodes: Int = 1) -> ClusterPlan {
  var plan = ClusterPlan(
    token: "t", members: [.init(name: "s1", clientPort: 12379, peerPort: 12380)], nodes: [])
  plan.grow(toNodes: nodes)
  return plan
}

/// Returns the plan of the host h`number` at 10.0.0.`number`. The hosts are numbered from 1.
private func multiHostPlan(of number: Int, among roles: [HostRoles]) -> ClusterPlan {
  let hosts = zip(UInt32(1)..., roles).map { number, roles in
    var host = HostRecord(name: "h\(number)", address: StartupHost.address(number), roles: roles)
    (host.uid, host.isServing) = ("uid\(number)", roles.isServer)
    return host
  }
  var membership = HostMembership(
    host: hosts[number - 1], hostNetwork: IPv4Range(StartupHost.address(0), prefixLength: 24))
  membership.servers = HostList(hosts).servers
  var plan = singleHostPlan()
  plan.setMembership(membership)
  return plan
}

@Suite struct `Applying options to a plan` {
  private func applying(
    to base: ClusterPlan = singleHostPlan(), _ configure: (inout ClusterOptions) -> Void
  ) throws -> ClusterPlan {
    var (plan, options) = (base, ClusterOptions())
    configure(&options)
    try options.apply(to: &plan)
    return try ClusterPlan(decoding: plan.encoded)
  }

  @Test(arguments: [12, 16, 17])
  func `an IPv6 pod range is accepted exactly if it has a subnet for each IPv4 subnet`(length: Int)
    throws
  {
    let lastNode = 1 << (24 - length) - 1
    for length6 in 50...60 {
      let ranges = StartupHost.ranges("10.16.0.0/\(length)", "fd00:8::/\(length6)")
      let plan = try? applying { $0.podRanges = ranges }
      #expect((plan != nil) == (1 << (64 - length6) > lastNode), "/\(length6)")
      #expect(plan?.podRanges(ofNode: lastNode).count ?? 2 == 2)
    }
  }

  @Test func `one IPv6 range enables dual-stack, and later flags keep it`() throws {
    let first = try applying { $0.nodeRanges = StartupHost.ranges("10.8.0.0/24", "fd00:8::/64") }
    #expect(first.clusterRanges.count == 2 && first.serviceRanges.count == 2)
    let second = try applying(to: first) { $0.nodeRanges = StartupHost.ranges("10.9.0.0/24") }
    #expect(second.nodeRanges.commaList == "10.9.0.0/24,fd00:8::/64")
  }

  @Test func `a kernel without IPv6 matters only for dual-stack`() throws {
    let plan = try applying { ($0.hasIPv6Support, $0.isDualStack) = (false, false) }
    #expect(plan == singleHostPlan())
    let error = #expect(throws: InvalidFlagError.self) {
      try applying { ($0.hasIPv6Support, $0.isDualStack) = (false, true) }
    }
    #expect(error?.message.contains("ipv6.disable=1") == true)
  }

  @Test func `a new validity is checked against the saved one`() throws {
    let plan = try applying { ($0.leafValidity, $0.caValidity) = (.seconds(90), .seconds(3600)) }
    _ = try applying(to: plan) { $0.leafValidity = .seconds(900) }
    let error = #expect(throws: InvalidFlagError.self) {
      try applying(to: plan) { $0.leafValidity = .seconds(901) }
    }
    #expect(error?.message.contains("--certificate-validity 901s and --ca-validity 1h") == true)
  }

  @Test func `an absent flag keeps a value that auto or none removes`() throws {
    let address = IPv4Address("192.0.2.7")
    let saved = try applying(to: multiHostPlan(of: 1, among: [.all])) {
      ($0.proxyMode, $0.externalAddress) = (.ipvs, address)
    }
    let kept = try applying(to: saved) { _ in }
    #expect(kept.network.proxyMode == .ipvs && kept.membership?.externalAddress == address)
    let removed = try applying(to: saved) {
      ($0.proxyMode, $0.externalAddress) = (.some(nil), .some(nil))
    }
    #expect(removed.network.proxyMode == nil && removed.membership?.externalAddress == .some(nil))
  }

  @Test func `a controller flag replaces only the saved flag of its name`() throws {
    let first = try applying { $0.controllerFlags = ["a": "1", "b": "2"] }
    let second = try applying(to: first) { $0.controllerFlags = ["b": "3"] }
    #expect(second.controllerFlags == ["a": "1", "b": "3"])
  }

  @Test func `the limit of BGP peers includes the saved ones`() throws {
    let peers = (1...BGPSettings.peersMax).map { "192.0.2.\($0)=65000" }
    let full = try applying { $0.lists[.bgpPeers].added = peers }
    #expect(throws: InvalidFlagError.self) {
      try applying(to: full) { $0.lists[.bgpPeers].added = ["198.51.100.1=65000"] }
    }
    let replaced = try applying(to: full) {
      $0.lists[.bgpPeers] = ListChange(added: ["198.51.100.1=65000"], removed: ["192.0.2.1"])
    }
    #expect(replaced.network.bgp.peers.count == BGPSettings.peersMax)
  }

  @Test func `a trusted range is added once, and is unset by its text`() throws {
    let ranges = ["192.0.2.0/24", "fd00:8::/64"]
    let first = try applying { $0.lists[.trustedRanges].added = ranges }
    #expect(try applying(to: first) { $0.lists[.trustedRanges].added = [ranges[0]] } == first)
    var lists = ListOptions()
    try lists.unset("trusted-cidr.192.0.2.0/24")
    #expect(try applying(to: first) { $0.lists = lists }.entries(of: .trustedRanges) == [ranges[1]])
  }

  @Test(arguments: [
    ("corp.test=10.9.0.10:53", false), ("corp.test=10.96.0.10:53", true),
    ("corp.test=10.9.0.10:5353", true), ("k.test=192.0.2.1:53", false),
    ("svc.K.test=192.0.2.1:53", false), ("work.test=192.0.2.1:53", true),
    ("cluster.local=192.0.2.1:53", true),
  ])
  func `a stub domain is checked against the Service range and domain of the same command`(
    entry: String, isValid: Bool
  ) {
    let plan = try? applying {
      $0.serviceRanges = StartupHost.ranges("10.9.0.0/16")
      $0.lists[.agentFlags].added = ["--cluster-domain=k.test"]
      $0.lists[.stubDomains].added = [entry]
    }
    #expect(plan?.network.stubDomains == (isValid ? [entry] : nil))
  }
}

@Suite struct `The addresses of a plan` {
  let directory = TestCluster.directory

  @Test func `a single host has the documented network`() throws {
    let plan = singleHostPlan(nodes: 2)
    #expect(plan.activeNetwork(in: directory) == nil && plan.routableAddress(in: directory) == nil)
    let network = ClusterNetwork(plan, directory: directory)
    #expect(network.networkNamespaces.map(\.namespace) == [nil, "/k/run/n2.net"])
    #expect(network.networkNamespaces.map(\.address).commaList == "10.243.0.1,10.243.0.2")
    #expect("\(network.nameServer)" == "10.96.0.10")
    #expect(network.daemons.suffix(2).map(\.health).commaList == "10.243.0.2:10249,10.243.0.2:9153")
  }

  @Test(arguments: [1, 2, 99, 100])
  func `each node is in one namespace, and the smallest node range has addresses for all`(
    shared: Int
  ) throws {
    var plan = singleHostPlan(nodes: ClusterPlan.nodesMax)
    plan.network.nodeRange = IPv4Range(
      StartupHost.address(128), prefixLength: NetworkPlan.prefixLengthMax)
    (plan.network.hostNodeCount, plan.network.ipv6) = (shared, IPv6Plan())
    let network = ClusterNetwork(plan, directory: directory)
    let namespaces = network.networkNamespaces
    #expect(namespaces.flatMap(\.nodes) == plan.nodes && namespaces[0].nodes.count == shared)
    #expect(Set(namespaces.flatMap(\.addresses)).count == 2 * namespaces.count)
    #expect(Set(network.daemons.map(\.name)).count == 2 * namespaces.count)
    for namespace in namespaces {
      #expect(zip(plan.nodeRanges, namespace.addresses).allSatisfy { $0.contains($1) })
      #expect(plan.nodes[namespace.index] == namespace.nodes[0])
    }
  }

  @Test func `a host without nodes has no proxy and no DNS server`() {
    for plan in [singleHostPlan(nodes: 0), multiHostPlan(of: 2, among: [.all, .store])] {
      #expect(ClusterNetwork(plan, directory: directory).daemons.isEmpty)
    }
  }

  @Test func `a node that other hosts can reach serves its metrics only on loopback`() {
    let network = ClusterNetwork(multiHostPlan(of: 2, among: [.all, .node]), directory: directory)
    #expect(network.bridgeLayout == nil && "\(network.hostAddress)" == "10.0.0.2")
    #expect(network.daemons.map(\.health).commaList == "127.0.0.1:10249,127.0.0.1:9153")
  }

  @Test func `a host uses its own servers first, and others only in their roles`() {
    let plan = multiHostPlan(of: 3, among: [.store, .controlPlane, .all, .node])
    #expect(plan.endpoints == ["https://127.0.0.1:2379", "https://10.0.0.1:2379"])
    #expect(plan.advertisedEndpoints == ["https://10.0.0.3:2379", "https://10.0.0.1:2379"])
    #expect(plan.apiEndpoints(from: .loopback).commaList == "127.0.0.1:6443,10.0.0.2:6443")
  }

  @Test(arguments: [(false, 2381), (true, 2379)])
  func `a worker uses the members' port for nodes, unless there is a single CA`(
    hasSingleCA: Bool, port: Int
  ) {
    var plan = multiHostPlan(of: 2, among: [.all, .node])
    plan.hasSingleCA = hasSingleCA
    #expect(StoreConnection(plan, in: directory).endpoints == ["https://10.0.0.1:\(port)"])
  }

  @Test func `the other hosts include the workers that only the history records`() throws {
    let roles: [HostRoles] = [.all, .node, .node]
    let hosts = (1...3).compactMap { multiHostPlan(of: $0, among: roles).membership?.host }
    var history = HostMembershipHistory()
    history.recordHosts(HostList(hosts), removed: ["uid3"])
    #expect(multiHostPlan(of: 1, among: roles).otherHosts(in: history).map(\.name) == ["h2"])
  }

  @Test func `a load balancer pool must not contain the API virtual IP`() throws {
    var plan = multiHostPlan(of: 1, among: [.all])
    plan.controllerFlags = ["load-balancer-pool": "10.0.0.240/28"]
    plan.membership?.apiAddress = StartupHost.address(239)
    try plan.checkAddressPool()
    plan.membership?.apiAddress = StartupHost.address(240)
    let error = #expect(throws: InvalidFlagError.self) { try plan.checkAddressPool() }
    #expect(error?.message.contains("the API virtual IP") == true)
  }

  @Test(arguments: [
    ("nodeCIDR", #""10.8.0.0/26""#), ("serviceCIDR", #""10.9.0.0/25""#), ("overlay", #""gre""#),
    ("ipv6", #"{"clusterCIDR": "10.8.0.0/16", "nodeCIDR": "fd00::/64"}"#),
    ("bgp", #"{"as": 0, "peers": []}"#), ("bgp", #"{"as": 65000, "peers": ["router"]}"#),
  ])
  func `an unusable network setting is not replaced by its default`(field: String, value: String)
    throws
  {
    var json = try #require(NetworkPlan().json.object)
    json[field] = try JSONValue(parsing: Bytes(value))
    #expect(NetworkPlan(.object(json)) == nil)
  }

  @Test func `the network settings that an older release did not save have their defaults`() throws
  {
    var json = try #require(NetworkPlan().json.object)
    for field in ["serviceCIDR", "ipv6", "bgp", "policy", "firewallRules", "trustedCIDRs"] {
      json[field] = nil
    }
    #expect(NetworkPlan(.object(json)) == NetworkPlan())
  }
}

@Suite struct `The files and locks of a host` {
  let host = StartupHost()

  private func files(_ plan: ClusterPlan?, _ others: [String: Bytes] = [:]) throws -> HostFiles {
    try HostFiles(
      in: host.directory, system: host.system,
      read: { $0 == host.directory.clusterFile ? plan?.encoded : others[$0] },
      hasData: { $0 == "/k/store/s2" })
  }

  @Test func `a host has data if any of its members has`() throws {
    var plan = singleHostPlan()
    #expect(try !files(plan).hasMemberData)
    plan.members.append(.init(name: "s2", clientPort: 22379, peerPort: 22380))
    #expect(try files(plan).hasMemberData)
  }

  @Test func `a file that cannot be read is not taken for a missing one`() {
    let (directory, plan) = (host.directory, multiHostPlan(of: 1, among: [.all]).encoded)
    for path in [directory.restoreJournalFile, directory.storeMarker, directory.hostHistoryFile] {
      #expect(throws: CommandError.self, "\(path)") {
        try HostFiles(
          in: directory, system: host.system,
          read: {
            if $0 == path { throw CommandError("input/output error") }
            return $0 == directory.clusterFile ? plan : nil
          }, hasData: { _ in true })
      }
    }
  }

  @Test func `a missing plan or cluster key is an error that says where to get it`() throws {
    let plan = #expect(throws: CommandError.self) { try files(nil).requirePlan() }
    #expect(plan?.advice.contains("keelson init") == true)
    let saved = try files(multiHostPlan(of: 1, among: [.all]))
    let key = #expect(throws: CommandError.self) { try saved.requireClusterKey() }
    #expect(key?.advice.contains("from another control plane host") == true)
  }

  @Test func `sidecars count only where they are allowed, and a damaged file is skipped`() throws {
    var store = singleHostPlan(nodes: 0)
    store.reduceToStoreOnly()
    func nodes(_ plan: ClusterPlan, file: Bytes = singleHostPlan(nodes: 2).encoded) throws
      -> [String]
    {
      try files(plan, [host.directory.sidecarsFile: file]).environment.includingSidecars(in: plan)
        .nodes
    }
    #expect(try nodes(store) == ["n1", "n2"] && nodes(store, file: "{").isEmpty)
    #expect(try nodes(singleHostPlan()) == ["n1"])
    #expect(try nodes(multiHostPlan(of: 2, among: [.all, .store])) == ["h2"])
  }

  @Test func `a failed step releases the locks that it has taken`() throws {
    let failure = HostStep.update { _ in throw CommandError("failed") }
    let locked = HostStep.withReplacementLock(.withFilesLocked(failure))
    #expect(throws: CommandError.self) { try host.run(locked) }
    #expect(try host.cluster.run(locked.ignoringErrors).locks.isEmpty)
  }

  @Test(arguments: [(290, true), (310, false)])
  func `a replacement waits five minutes for another one`(seconds: Int, runs: Bool) {
    let end = host.cluster.world.clock.instant + .seconds(seconds)
    host.script = { [unowned host] effect, state in
      guard case .sleep = effect else {
        return state.clock.instant < end && effect.name == "file.lock"
      }
      host.cluster.world.advanceTime(by: .seconds(10))
      return true
    }
    let result = Result { try host.run(.withReplacementLock(.report("step", "ran"))) }
    #expect(((try? result.get()) != nil) == runs && host.output.isEmpty != runs)
  }

  @Test func `an observer continues if a replacement takes too long`() throws {
    host.machine.locks[.observation] = -1
    try host.run([.awaitReplacement(within: .seconds(3)), .report("step", "ran")])
    host.expectOrder("file.lock", "sleep", "message.step")
  }
}
