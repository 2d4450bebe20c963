import Base
import Linux
import Netlink
import NodeNetworkCore

/// Implements Services with IPVS. IPVS only selects endpoints, so nftables is still used to reject
/// connections and for source NAT.
final class IPVSBackend: ProxyBackend {
  private let network: NodeNetworkSettings
  private let scheduler: IPVSScheduler
  private let nftablesBackend: NFTablesBackend
  private var plan: IPVSPlan
  private var ipvs: IPVSSocket
  private var routing: NetlinkSocket

  /// Whether the kernel has IPVS with connection tracking, or can load it.
  static var isAvailable: Bool {
    do {
      _ = try IPVSSocket()
      return Files.exists(IPVSSysctl.tracking.path)
    } catch {
      return false
    }
  }

  init(_ network: NodeNetworkSettings, scheduler: IPVSScheduler) throws(ProxyFailure) {
    guard Self.isAvailable else {
      throw ProxyFailure(
        "IPVS is not available in this kernel: run `modprobe ip_vs`, or use --proxy-mode "
          + "nftables")
    }
    self.network = network
    self.scheduler = scheduler
    nftablesBackend = try NFTablesBackend(network, mode: .ipvs)
    plan = IPVSPlan(network, scheduler: scheduler)
    ipvs = try mapErrorToProxyFailure(to: "access IPVS") { try IPVSSocket() }
    routing = try mapErrorToProxyFailure(to: "open a netlink socket") { try NetlinkSocket(.route) }
  }

  /// Removes everything that this backend creates, except the sysctls, which other programs may
  /// need.
  static func removeKernelState(_ family: IPFamily) throws(ProxyFailure) {
    try mapErrorToProxyFailure(to: "remove the Services from IPVS") {
      var routing = try NetlinkSocket(.route)
      let ports = try ExternalIPRouting(removingFrom: routing.rules(family), routing.routes(family))
      try routing.sendBatch(ports.deletions)
      // A netlink query would load the IPVS module if it is not loaded.
      guard Files.exists(IPVSProcFileParser.path) else { return }
      var ipvs = try IPVSSocket()
      let services = try ipvs.listServices(family)
      try ipvs.perform(IPVSPlan.removalCommands(from: services))
    }
    try NFTablesBackend.removeTable(family, mode: .ipvs)
  }

  func synchronize(with table: [Frontend: VirtualService], now: Instant) throws(ProxyFailure) -> Int
  {
    let differences = try syncSysctls() + nftablesBackend.synchronize(with: table, now: now)
    let ports = try mapErrorToProxyFailure(to: "read the host's routing rules") {
      try ExternalIPRouting(
        from: routing.rules(network.family), routing.routes(network.family), to: table,
        network: network)
    }
    let addresses = try mapErrorToProxyFailure(to: "read the host's addresses") {
      try routing.addresses(network.family)
    }
    plan.excludeBroadcasts(of: addresses.map(\.network))
    let commands = try mapErrorToProxyFailure(to: "read the IPVS table") {
      try plan.synchronize(
        ipvs.listServices(network.family), ipvs.allDestinations(), with: table, now: now)
    }
    try writeToKernel(commands, ports)
    return differences + commands.count + ports.deletions.count + ports.additions.count
  }

  func apply(_ changes: [ServiceTableChange], now: Instant) throws(ProxyFailure) {
    try nftablesBackend.apply(changes, now: now)
    try writeToKernel(plan.apply(changes, now: now), ExternalIPRouting(changes))
    guard let nextDue, nextDue <= now else { return }
    try mapErrorToProxyFailure(to: "delete drained endpoints from IPVS") {
      let destinations = try ipvs.destinations(of: plan.drainingServices)
      try ipvs.perform(plan.removeDrainedDestinations(destinations, now: now))
    }
  }

  var nextDue: Instant? { plan.nextDue }

  /// Always returns true, because IPVS has neither a change counter nor change notifications.
  func mayHaveDrifted() -> Bool { true }

  /// Corrects the IPVS sysctls, and returns the number of changed settings.
  private func syncSysctls() throws(ProxyFailure) -> Int {
    try mapErrorToProxyFailure(to: "change the settings under net.ipv4.vs") {
      let all = IPVSSysctl.requiredSysctls(
        forKernel: try Files.read("/proc/sys/kernel/osrelease").text)
      let outdated = try all.filter { try Files.read($0.path).text != "\($0.value)\n" }
      for setting in outdated {
        try Files.open(setting.path, .write).write(Bytes("\(setting.value)"))
      }
      return outdated.count
    }
  }

  private func writeToKernel(_ commands: [IPVSCommand], _ ports: ExternalIPRouting)
    throws(ProxyFailure)
  {
    try mapErrorToProxyFailure(to: "delete the routing rule for an external IP") {
      try routing.sendBatch(ports.deletions)
    }
    do {
      try ipvs.perform(commands)
    } catch {
      let hint =
        error == .notFound ? "; check that the kernel module ip_vs_\(scheduler) is available" : ""
      throw ProxyFailure("cannot update the IPVS table: \(error)\(hint)")
    }
    try mapErrorToProxyFailure(to: "add the routing rule for an external IP") {
      try routing.sendBatch(ports.additions)
    }
  }
}
