import Base
import Linux
import Netlink
import NetworkModel
public import NodeNetworkCore

/// Applies each `KernelUpdate` in this network namespace: for each IP family, the host filter, the
/// routes, one backend and the conntrack entries.
///
/// Rules are written before routes and removed after them. IPVS needs a route that makes the
/// Service CIDR local, and without the rules that route would expose the host's ports on every
/// cluster IP.
public final class ProxyKernelWriter {
  let mode: ProxyMode
  private let lock: NetworkNamespaceLock
  /// The state of each IP family. IPv4 is first, because it creates the tunnel that both use.
  private var stacks: [IPFamilyState]
  private let settings: ProxySettings
  /// The socket stays open, because closing it blocks until nftables has freed deleted objects.
  private var conntrack: NetlinkSocket
  private let wireGuard: WireGuardSocket?
  private var mayHaveStaleRules = true

  private static let filterRequestName = "proxy"

  private struct IPFamilyState {
    let network: NodeNetworkSettings
    var family: IPFamily { network.family }
    let routes: ClusterRoutes
    let backend: any ProxyBackend

    init(_ network: NodeNetworkSettings, mode: ProxyMode, _ settings: ProxySettings)
      throws(ProxyFailure)
    {
      self.network = network
      routes = try ClusterRoutes(network, mode: mode, settings)
      switch mode {
      case .ipvs: backend = try IPVSBackend(network, scheduler: settings.scheduler)
      case .nftables: backend = try NFTablesBackend(network, mode: .nftables)
      }
    }

    /// Writes the Services of this family, and returns the number of differences found in the
    /// kernel.
    func write(_ services: KernelUpdate.ServiceUpdate, now: Instant) throws(ProxyFailure) -> Int {
      switch services {
      case .apply(let changes):
        try backend.apply(changes.filter { $0.frontend.family == family }, now: now)
        return 0
      case .check(let table):
        return try backend.mayHaveDrifted() ? write(.synchronize(table), now: now) : 0
      case .synchronize(let table):
        return try backend.synchronize(with: table.filter { $0.key.family == family }, now: now)
      }
    }
  }

  init(_ settings: ProxySettings) throws(ProxyFailure) {
    if settings.routesPods, let failure = Self.checkKernelSupport(for: settings.overlay) {
      throw failure
    }
    wireGuard = try mapErrorToProxyFailure(to: "open a WireGuard netlink socket") {
      settings.overlay == .wireguard ? try WireGuardSocket() : nil
    }
    lock = try NetworkNamespaceLock()
    let mode = settings.mode ?? (IPVSBackend.isAvailable ? .ipvs : .nftables)
    (self.mode, self.settings) = (mode, settings)
    stacks = try settings.networks.map { network throws(ProxyFailure) in
      try IPFamilyState(network, mode: mode, settings)
    }
    conntrack = try mapErrorToProxyFailure(to: "open a netfilter socket") {
      try NetlinkSocket(.netfilter)
    }
  }

  public static var hasIPVS: Bool { IPVSBackend.isAvailable }

  /// Nil without WireGuard, and before the first sync.
  var wireGuardKey: WireGuardKey? { wireGuard?.publicKey }

  /// Loads the overlay's kernel module. Returns an error if the kernel does not have the module.
  public static func checkKernelSupport(for overlay: OverlayMode) -> ProxyFailure? {
    do throws(Errno) {
      switch overlay {
      case .hostRoutes, .vxlan: break
      case .wireguard: _ = try WireGuardSocket()
      case .ipip:
        var socket = try NetlinkSocket(.route)
        try socket.sendRequests([Tunnel.ipipProbe])
      }
      return nil
    } catch {
      guard error == .notFound || error == .notSupported else { return nil }
      let name = overlay.rawValue
      return ProxyFailure(
        "--overlay \(name) requires the kernel module \(name), which is not available; "
          + "run 'modprobe \(name)', or install a kernel that has the module")
    }
  }

  /// Removes all state that proxies of either mode have left in this namespace. No proxy may be
  /// running.
  public static func removeAllKernelState() throws(ProxyFailure) {
    let lock = try NetworkNamespaceLock()
    for family in IPSysctls.families { try removeKernelState(family, except: nil) }
    _ = consume lock
  }

  /// Removes only the proxy's part of the host filter, for a namespace that is about to be deleted.
  public static func removeFromHostFilter() throws(ProxyFailure) {
    for family in IPSysctls.families { try removeFilterRequest(family) }
  }

  func apply(_ update: KernelUpdate, now: Instant) throws(ProxyFailure) -> KernelUpdateResult {
    for (index, network) in zip(stacks.indices, update.networks)
    where stacks[index].network != network {
      stacks[index] = try IPFamilyState(network, mode: mode, settings)
    }
    var outcome = KernelUpdateResult()
    for stack in stacks {
      if let nodes = update.nodes, try updateFilter(of: stack.network, nodes: nodes) {
        outcome.differences += 1
      }
      outcome.differences += try stack.write(update.services, now: now)
      if let nodes = update.nodes {
        outcome.differences += try stack.routes.synchronize(nodes: nodes)
      }
    }
    if let wireGuard, update.nodes != nil {
      outcome.differences += try wireGuard.synchronize(
        peers: stacks.flatMap(\.routes.peers), keys: update.wireGuardKeys)
    }
    try removeStaleRules()
    outcome.problems = stacks.flatMap(\.routes.problems) + (wireGuard?.problems ?? [])
    outcome.drainDue = stacks.compactMap(\.backend.nextDue).min()
    if case .check = update.services, outcome.differences == 0 { return outcome }
    do throws(Errno) {
      if let staleFlows = update.staleFlows {
        for stack in stacks { try deleteConntrackEntries(staleFlows, of: stack.family) }
      }
    } catch {
      // This failure is not fatal, because a kernel without nf_conntrack_netlink still forwards all
      // other traffic.
      outcome.problems.append("cannot delete stale UDP conntrack entries: \(error)")
    }
    return outcome
  }

  /// Adapts the host filter to the host's current bridges.
  func restoreFilter() throws(Errno) {
    for stack in stacks { try HostFilter(stack.family).restore() }
  }

  /// Returns whether IP forwarding had to be enabled. Even a node without pods needs it, because it
  /// forwards NodePort traffic.
  private func updateFilter(of network: NodeNetworkSettings, nodes: [String: NodeRecord])
    throws(ProxyFailure) -> Bool
  {
    var request = HostFilterRequest(
      network, nodes: nodes.values.flatMap(\.addresses),
      trusting: settings.trustedRanges + settings.bgp.peers.map { IPRange(only: $0.address) })
    request.hasAsymmetricRoutes = !settings.routesPods || settings.bgp.isEnabled
    if settings.routesPods { request.overlay = settings.overlay }
    return try mapErrorToProxyFailure(to: "enable and filter IP forwarding") {
      try HostFilter(network.family)
        .add(request, named: Self.filterRequestName, needsForwarding: true)
    }
  }

  /// Removes the rules that an earlier proxy created in another mode or for another IP family.
  private func removeStaleRules() throws(ProxyFailure) {
    guard mayHaveStaleRules else { return }
    for family in IPSysctls.families {
      try Self.removeKernelState(
        family, except: stacks.contains { $0.family == family } ? mode : nil)
    }
    mayHaveStaleRules = false
  }

  private static func removeKernelState(_ family: IPFamily, except mode: ProxyMode?)
    throws(ProxyFailure)
  {
    if mode == nil { try ClusterRoutes.removeRoutesAndTunnels(family) }
    if mode != .ipvs { try IPVSBackend.removeKernelState(family) }
    if mode != .nftables { try NFTablesBackend.removeTable(family, mode: .nftables) }
    if mode == nil { try removeFilterRequest(family) }
  }

  private static func removeFilterRequest(_ family: IPFamily) throws(ProxyFailure) {
    try mapErrorToProxyFailure(to: "update the nftables table \(HostFilterRules.tableName)") {
      try HostFilter(family).remove(named: filterRequestName)
    }
  }

  private func deleteConntrackEntries(_ stale: StaleFlows, of family: IPFamily) throws(Errno) {
    let flows = try conntrack.dump(ConntrackEntry.listRequest(of: .udp, family: family)) {
      message -> ConntrackEntry? in
      guard let flow = try ConntrackEntry(message), flow.transport == IPProtocol.udp.rawValue
      else { return nil }
      return stale.contains(flowTo: flow.destination, responder: flow.replySource) ? flow : nil
    }
    var deletions = NetlinkBatch()
    for flow in flows { deletions.add(flow.deletion) }
    try conntrack.sendBatch(deletions, ignoring: [.notFound])
  }
}
