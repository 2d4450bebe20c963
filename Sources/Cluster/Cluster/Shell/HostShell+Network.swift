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
      let candidates = Set(
        (0..<(state.network.usedPorts.isEmpty ? 0 : 48)).map { _ in
          UInt16(20_000 + Machine.randomUInt64() % 3000 * 3)
        })
      state.network.sparePorts = candidates.filter {
        isFree($0) && isFree($0 + 1) && isFree($0 + 2)
      }
    case .inspect(let plan):
      let network = ClusterNetwork(plan, directory: directory)
      if Machine.userID == 0, plan.membership == nil {
        (state.network.exists, state.network.isBridgeTaken) = (
          try network.exists(), try network.bridge?.lookUpOwner() == .anotherCluster
        )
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
      try preflight.run(
        towards: try peers.first { try preflight.nonLocalPeerProblems($0).isEmpty } ?? peers.first,
        changing: old)
    case .checkAddressUnused(let membership):
      guard let address = membership.apiAddress,
        try !AddressConflictDetector.addressesInUse(
          among: [address], onLinkOf: membership.host.address
        ).isEmpty
      else { return }
      throw Self.addressInUse(address)
    case .checkAPIPortUnused(let membership):
      if let address = membership.apiAddress, try Self.responds(at: address) {
        throw Self.addressInUse(address)
      }
    case .create(let plan): try ClusterNetwork(plan, directory: directory).create()
    case .remove(let plan): try ClusterNetwork(plan, directory: directory).remove()
    case .removeTestPods: try PodNetworkCheck.removeLeftovers(in: directory)
    case .updatePodRoutes(let plan):
      try PodRoutes(state.files.environment.includingSidecars(in: plan))?.synchronize(in: directory)
    case .removePodRoutes(let plan): try PodRoutes(plan)?.remove()
    case .releaseAPIAddress(let membership): try APIVirtualIP(membership)?.release()
    case .updateFirewall(let plan, let isQuiet):
      HostFirewall(plan: plan, directory: directory).synchronize(steps: isQuiet ? nil : steps)
    case .removeFirewallRules(let plan):
      try HostFirewall(plan: plan, directory: directory).removeRules(steps: steps)
    }
  }

  private static func addressInUse(_ address: IPv4Address) -> CommandError {
    CommandError(
      "the address \(address) is already in use", advice: "set --api-address to an unused address")
  }

  /// Returns whether a host accepts or refuses a connection, which a host on the link does
  /// immediately. No data is sent.
  private static func responds(at address: IPv4Address) throws -> Bool {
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
