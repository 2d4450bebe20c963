import Base
import ClusterCore
import Linux
import Netlink
import NodeAgent
import NodeAgentCore

extension HostShell {
  func perform(_ effect: NetworkEffect, _ state: inout HostState) throws {
    switch effect {
    case .readAddresses(let peer):
      var kernel = try NetlinkSocket(.route)
      state.network.addresses = try kernel.addresses(.v4).compactMap(\.address.ipv4)
      state.network.sourceAddress =
        peer.flatMap { kernel.route(to: .v4($0))?.source?.ipv4 } ?? kernel.defaultSourceAddress()
    case .detectMembership(let host, let plan):
      state.network.membership = try HostPreflight.detectHostMembership(of: host, in: plan)
    case .probePorts(let ports):
      func isFree(_ port: UInt16) -> Bool { Socket.isFree(port, at: .loopbackV4) }
      state.network.usedPorts = Set(ports).filter { !isFree($0) }
      // These ports are below the node port range and the ephemeral port range.
      let candidates = (0..<(state.network.usedPorts.isEmpty ? 0 : 48)).map { _ in
        UInt16(20_000 + Machine.randomUInt64() % 3000 * 3)
      }
      state.network.sparePorts = Set(candidates).filter { ($0...$0 + 2).allSatisfy(isFree) }
    case .inspect(let plan):
      let network = ClusterNetwork(plan, directory: directory)
      if Machine.userID == 0, plan.membership == nil {
        state.network.exists = try network.exists()
        state.network.isBridgeTaken = try network.bridge?.lookUpOwner() == .anotherCluster
      }
      state.network.containerProblem =
        NodeDirectory(directory.path).containerSupportError()?.message
      state.network.firstNodeRuntime = try directory.initialRuntime(
        of: plan.nodes.first ?? ClusterPlan.nodeName(0))
    case .findOverlap(let plan): state.network.overlap = try plan.rangeOverlapMessage()
    case .checkSupport(let plan): try plan.checkProxySupport()
    case .preflight(let plan, let peers, let old):
      let preflight = HostPreflight(plan: plan, directory: directory)
      // Prefer a peer that is reachable without a router. While the hosts move to another subnet,
      // some are still listed with their old addresses.
      let peer = try peers.first { try preflight.nonLocalPeerProblems($0).isEmpty } ?? peers.first
      try preflight.run(towards: peer, changing: old)
    case .probeAddresses(let addresses, let source):
      let used = try AddressConflictDetector.addressesInUse(among: addresses, onLinkOf: source)
      state.network.usedAddresses.formUnion(used)
    case .checkAPIPortUnused(let membership):
      if let address = membership.apiAddress, Self.responds(at: address) {
        throw CommandError.apiAddressInUse(address)
      }
    case .create(let plan): try ClusterNetwork(plan, directory: directory).create()
    case .remove(let plan): try ClusterNetwork(plan, directory: directory).remove()
    case .probePodNetwork(let index): try podNetworkCheck?.probes[index]()
    case .endPodTest: try podNetworkCheck.take()?.removePods()
    case .removeTestPods: try PodNetworkCheck.removeLeftovers(in: directory)
    case .updatePodRoutes(let plan):
      let current = state.files.environment.includingSidecars(in: plan)
      try current.setPodRoutes(to: current.otherHosts(in: state.files.history))
    case .removePodRoutes(let plan): try plan.setPodRoutes(to: [])
    case .releaseAPIAddress(let membership): try APIVirtualIP(membership)?.release()
    case .updateFirewall(let plan, let isQuiet):
      HostFirewall(directory: directory).synchronize(with: plan, steps: isQuiet ? nil : steps)
    case .removeFirewallRules: try HostFirewall(directory: directory).removeRules(steps: steps)
    }
  }

  /// Creates the test pods. Up to three other hosts are tested, if they respond and have test pods.
  func startPodTest(of plan: ClusterPlan, includesOtherHosts: Bool, _ state: inout HostState)
    async throws
  {
    let rounds = try NetworkTestRound.makeRounds(of: plan, in: directory)
    guard let first = rounds.first, let last = rounds.last else {
      let hasNetwork = plan.network.isOn && !plan.nodes.isEmpty
      state.network.podTest = hasNetwork ? (0, "not tested, because CNI plugins provide it") : nil
      return
    }
    let others = includesOtherHosts ? try plan.otherHosts(in: directory) : []
    let hosts = Array(others.filter { $0.roles.contains(.node) }.prefix(3))
    try await perform(.fetchHealth(plan, hosts), &state)
    let names = hosts.map(\.name).filter { state.reports[$0]?.hasTestPods == true }
    let check = try PodNetworkCheck(in: directory)
    podNetworkCheck = check
    let summary = try check.prepare(first, last, hosts: names)
    state.network.podTest = (check.probes.count, summary)
  }

  /// Returns whether a host accepts or refuses a connection, which a host on the link does
  /// immediately. No data is sent.
  private static func responds(at address: IPv4Address) -> Bool {
    do {
      try Socket.connect(to: address, port: HostMembership.apiPort, within: .milliseconds(200))
      return true
    } catch {
      return error == .connectionRefused
    }
  }
}

extension Socket {
  /// Returns whether a server could listen on the port now.
  static func isFree(_ port: UInt16, at host: SocketHost) -> Bool {
    (try? listen(on: SocketAddress(host, port: port)).rawValue >= 0) ?? false
  }

  /// Opens and closes a TCP connection. It blocks.
  static func connect(to address: IPv4Address, port: UInt16, within timeout: Duration) throws(Errno)
  {
    let socket = try connect(to: SocketAddress(.v4(address.bits), port: port))
    var epoll = try Epoll()
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.add(socket.rawValue, .writable, data: 0)
    try epoll.wait(milliseconds: Int32(timeout.milliseconds), into: &events)
    try socket.throwPendingError()
    _ = try socket.peerAddress()
  }
}

extension ClusterDirectory {
  /// Returns the runtime of the first node beside a store. Without root, an agent that has run
  /// there as a sidecar keeps its runtime.
  func initialRuntime(of node: String) throws -> RuntimeClass {
    Machine.userID == 0 ? .containers : try NodeDirectory(nodePath(node)).readRuntimeClass()
  }
}
