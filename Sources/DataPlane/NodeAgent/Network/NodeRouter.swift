import Base
import Linux
import Netlink
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// The built-in pod network. It configures the host as a router, and gives each pod a veth link and
/// one address of each family.
///
/// The host's routing table records which addresses are allocated. A pod claims an address by
/// adding its route, which fails if any pod of any node has it, and the route is removed with the
/// pod's link. So a crash never leaks an address or allocates it twice. The node's `network`
/// directory contains only:
///
///     keelson-node-…   a `NodeRouting` for each range that the node has used
///     last-address     where the search for a free address resumes; `last-address-v6` for IPv6
final class NodeRouter: Sendable {
  private let routings: [NodeRouting]
  /// The ranges of pods that CNI plugins connect. Only with WireGuard do they have tables.
  private let pluginRoutings: [NodeRouting]
  private let settings: NetworkSettings
  private let directory: String
  private let reservations: AddressReservationFile
  /// The `NodeRouting`s that this process has installed on the host. The lock also guards the files
  /// in the `network` directory, and `reservations`.
  private let prepared = Guarded<Set<NodeRouting>>([])
  /// The connected pods, by link name. The lock serializes repairs and removals.
  private let connected = Guarded<[String: (link: PodLink, addresses: [IPAddress])]>([:])

  private static let lastAddressName = "last-address"

  init(_ settings: NetworkSettings, nodeDirectory: String) {
    routings = settings.families.map {
      NodeRouting(range: $0.podRange, nodeDirectory: nodeDirectory)
    }
    pluginRoutings = (settings.cniConfigurationDirectory == nil ? [] : settings.families).map {
      NodeRouting(range: $0.podRange, nodeDirectory: nodeDirectory + "/cni")
    }
    self.settings = settings
    directory = nodeDirectory + "/network"
    reservations = AddressReservationFile(node: NodeDirectory(nodeDirectory))
  }

  /// Creates the pod's link, which must not exist, and returns the pod's addresses.
  func connect(_ link: PodLink, to namespace: String, claim: AddressClaim? = nil)
    throws(HostOperationError) -> [IPAddress]
  {
    for routing in routings { try prepareHost(for: routing) }
    let pair = try mapErrnoToHostFailure(to: "create the veth pair \(link.name)") {
      () throws(Errno) in
      try VethPair(
        link, families: routings.map(\.range.family), mtu: podMTU(), namespace: namespace)
    }
    let addresses = try routings.map { routing throws(HostOperationError) in
      try allocateAddress(of: routing.range, for: pair, claim: claim)
    }
    try mapErrnoToHostFailure(to: "assign the IP addresses \(addresses) to the pod") {
      () throws(Errno) in
      try pair.configurePodEnd(addresses: addresses)
    }
    try PodHostPorts(link: link).open(to: addresses, settings)
    connected.withLock { $0[link.name] = (link, addresses) }
    return addresses
  }

  /// Creates the link of a test pod that has a reserved address.
  func connect(_ link: PodLink, to namespace: String, at address: IPAddress) throws(Errno) {
    let pair = try VethPair(link, families: [address.family], mtu: podMTU(), namespace: namespace)
    guard try pair.routeFirstFreeAddress(of: [address]) != nil else { throw .addressInUse }
    try pair.configurePodEnd(addresses: [address])
  }

  /// Takes over a pod that is already connected. The overlay may have changed since then, and with
  /// it the node's rules and the MTU.
  func adoptConnectedPod(_ link: PodLink, addresses: [IPAddress], namespace: String)
    throws(HostOperationError)
  {
    for routing in routings where addresses.contains(where: routing.range.contains) {
      // Ignore errors, because a running pod must not fail as long as the old rules still exist.
      try? prepareHost(for: routing)
    }
    try restoreTables(for: addresses)
    try mapErrnoToHostFailure(to: "change the MTU of \(link.name)") { () throws(Errno) in
      try VethPair.setMTU(podMTU(), of: link, namespace: namespace)
    }
    try PodHostPorts(link: link).open(to: addresses, settings)
    connected.withLock { $0[link.name] = (link, addresses) }
  }

  /// Reserves the addresses of a connected pod.
  func reserve(_ addresses: [IPAddress], for claim: AddressClaim) throws(HostOperationError) {
    try prepared.withLock { _ throws(HostOperationError) in
      try reservations.update { reserved in
        for range in routings.map(\.range) {
          guard let address = addresses.first(where: range.contains) else { continue }
          reserved.assign(address, in: range, to: claim, state: reservations.state)
        }
      }
    }
  }

  /// Records that a pod has used its reserved addresses until now.
  func markReservationsUsed(byPod uid: String) throws(HostOperationError) {
    try prepared.withLock { _ throws(HostOperationError) in
      try reservations.update { $0.markUsed(byPod: uid) }
    }
  }

  /// With WireGuard, adds the rules that drop unencrypted traffic of pods that CNI plugins connect.
  func dropUnencryptedCNIPodTraffic() throws(HostOperationError) {
    for routing in pluginRoutings where settings.overlay == .wireguard {
      try prepareHost(for: routing)
    }
  }

  /// Enables and filters IP forwarding before a CNI plugin can enable it without a filter.
  func filterCNIPodTraffic() throws(HostOperationError) {
    try prepared.withLock { _ throws(HostOperationError) in
      for routing in pluginRoutings { try enableForwarding(for: routing) }
    }
  }

  /// Lets a pod's traffic pass the host filter if CNI plugins gave it addresses outside the
  /// cluster's ranges.
  func allowCNIPod(_ attachment: PodAttachment, addresses: [String]) throws(HostOperationError) {
    for address in addresses.compactMap({ IPAddress($0) }) {
      guard let network = settings.families.first(where: { $0.family == address.family }),
        !network.clusterRange.contains(address), !network.podRange.contains(address)
      else { continue }
      var request = HostFilterRequest()
      request.pluginPods = [address]
      try HostFilter.change(address.family) { filter throws(Errno) in
        try filter.add(request, named: "pod-" + attachment.sandboxID, needsForwarding: false)
      }
    }
  }

  /// Undoes `allowCNIPod`.
  func forgetCNIPod(_ attachment: PodAttachment) throws(HostOperationError) {
    for family in IPSysctls.families {
      try HostFilter.change(family) { filter throws(Errno) in
        try filter.remove(named: "pod-" + attachment.sandboxID)
      }
    }
  }

  /// Restores the tables that a firewall's reload has flushed, and the routes that a network
  /// manager has deleted. Throws if a pod is still unreachable.
  func repairTablesAndRoutes() throws(HostOperationError) {
    for routing in routings {
      try HostFilter.change(routing.range.family) { filter throws(Errno) in try filter.restore() }
    }
    if prepared.withLock({ !$0.isDisjoint(with: pluginRoutings) }) {
      try dropUnencryptedCNIPodTraffic()
    }
    try connected.withLock { pods throws(HostOperationError) in
      try restoreTables(for: pods.values.flatMap(\.addresses))
      for pod in pods.values { try PodHostPorts(link: pod.link).open(to: pod.addresses, settings) }
      let failures = pods.sorted { $0.key < $1.key }.flatMap { name, pod in
        pod.addresses.compactMap { Self.restoreRoute(to: $0, link: name) }
      }
      if let first = failures.first { throw HostOperationError(first) }
    }
  }

  /// Returns the reason if the pod is unreachable.
  private static func restoreRoute(to address: IPAddress, link name: String) -> String? {
    let failure = "the pod with the address \(address) is unreachable: "
    do throws(Errno) {
      var kernel = try NetlinkSocket(.route)
      guard let link = try kernel.link(named: name) else {
        return failure + "its interface \(name) was deleted, so the pod must be recreated"
      }
      return try VethPair.restoreRoute(to: address, link: link)
        ? nil : failure + "another route or routing rule takes precedence"
    } catch {
      return failure + "cannot restore its route: \(error)"
    }
  }

  private func restoreTables(for addresses: [IPAddress]) throws(HostOperationError) {
    for routing in routings where addresses.contains(where: routing.range.contains) {
      if try !NFTable(routing).exists() { try prepareHost(for: routing) }
    }
  }

  func disconnect(_ link: PodLink) throws(HostOperationError) {
    connected.withLock { $0[link.name] = nil }
    // Close the ports first, so that they never forward to an address that another pod may get.
    try PodHostPorts(link: link).close()
    try mapErrnoToHostFailure(to: "remove the veth pair \(link.name)") { () throws(Errno) in
      try NetlinkSocket.removeLink(named: link.name)
    }
  }

  /// Removes the node's tables and routes, and its requests to the host filter.
  func removeTablesAndRoutes() throws(HostOperationError) {
    guard Files.exists(directory) else { return }
    for name in try HostFileOperations.list(directory) where !name.hasPrefix(Self.lastAddressName) {
      let path = directory + "/" + name
      if let routing = try SmallStateFile.read(at: path, as: NodeRouting.init(decoding:)) {
        try NFTable(routing).remove()
        try mapErrnoToHostFailure(to: "remove the route to \(routing.range)") { () throws(Errno) in
          try NetlinkSocket.performChange(routing.unreachable.deletion, ignoring: .noProcess)
        }
        try HostFilter.change(routing.range.family) { filter throws(Errno) in
          try filter.remove(named: routing.table)
        }
      }
      try HostFileOperations.removeTree(path)
    }
  }

  private func prepareHost(for routing: NodeRouting) throws(HostOperationError) {
    try prepared.withLock { prepared throws(HostOperationError) in
      let table = NFTable(routing)
      // Look up the table first, so that a kernel without nftables fails before any change.
      if try table.exists(), prepared.contains(routing) { return }
      let isForPlugins = pluginRoutings.contains(routing)
      // The pod routes would make an overlapping host network unreachable. A CNI plugin's own
      // bridge is expected to overlap.
      if !isForPlugins,
        let network = try readHostNetworks(routing.range.family).first(
          where: routing.range.overlaps)
      {
        throw HostOperationError(
          "the pod CIDR \(routing.range) overlaps the host's network \(network): choose "
            + "another range with 'keelson up --cluster-cidr' or, if you start the node agent "
            + "manually, with 'keelson agent --pod-cidr'")
      }
      try enableForwarding(for: routing)
      try mapErrnoToHostFailure(to: "set up routing for \(routing.range) on this host") {
        () throws(Errno) in
        try NetlinkSocket.performChange(routing.unreachable.addition, ignoring: .exists)
      }
      try table.loadScript(
        isForPlugins ? routing.pluginEncryptionScript(settings) : routing.nftScript(settings))
      prepared.insert(routing)
    }
  }

  /// Records the range first, so that `removeTablesAndRoutes` finds it after a crash.
  private func enableForwarding(for routing: NodeRouting) throws(HostOperationError) {
    try HostFileOperations.makeDirectories(directory)
    try SmallStateFile.write(routing.encoded, at: directory + "/" + routing.table)
    let request = settings.filterRequest(for: routing.range)
    try HostFilter.change(routing.range.family) { filter throws(Errno) in
      try filter.add(request, named: routing.table, needsForwarding: true)
    }
  }

  private func readHostNetworks(_ family: IPFamily) throws(HostOperationError) -> [IPRange] {
    try mapErrnoToHostFailure(to: "read the host's routes") { () throws(Errno) in
      var kernel = try NetlinkSocket(.route)
      return try kernel.attachedNetworks(family)
    }
  }

  /// Returns an MTU that fits both the default route and the path to other nodes. Larger packets
  /// would depend on ICMP, which many networks drop.
  private func podMTU() throws(Errno) -> UInt32 {
    if let mtu = settings.podMTU { return mtu }
    var kernel = try NetlinkSocket(.route)
    let outward = try kernel.defaultRouteMTU()
    guard let address = settings.nodeAddress else { return outward }
    return min(outward, settings.overlay.mtu(over: try kernel.mtu(at: .v4(address))))
  }

  /// Routes an address to the pod: its reserved address, else the next unreserved one, else one
  /// whose reservation is idle.
  private func allocateAddress(of range: IPRange, for pair: VethPair, claim: AddressClaim?)
    throws(HostOperationError) -> IPAddress
  {
    // Exclude the addresses of connected pods, which are in use even if their routes were deleted.
    let used = connected.withLock { Set($0.values.flatMap(\.addresses)) }
    return try prepared.withLock { _ throws(HostOperationError) in
      let reserved = try reservations.read()
      var address: IPAddress?
      if let claim {
        let preferred = reserved.preferredAddresses(
          for: claim, in: range, state: reservations.state)
        if preferred == nil, reservations.mayWait(claim) {
          throw HostOperationError("waiting for the previous pod to release its IP address")
        }
        address = try Self.routeFirstFreeAddress(of: preferred ?? [], to: pair)
      }
      if address == nil {
        address = try routeNextAddress(of: range, except: used.union(reserved.addresses), to: pair)
      }
      if address == nil {
        let idle = reserved.idleAddresses(in: range, state: reservations.state)
        address = try Self.routeFirstFreeAddress(of: idle.filter { !used.contains($0) }, to: pair)
      }
      guard let address else {
        throw HostOperationError(
          "no IP address is available in \(range): delete pods or give the node a larger pod CIDR")
      }
      try reservations.update {
        $0.assign(address, in: range, to: claim, state: reservations.state)
      }
      return address
    }
  }

  private func routeNextAddress(
    of range: IPRange, except excluded: Set<IPAddress>, to pair: VethPair
  )
    throws(HostOperationError) -> IPAddress?
  {
    let lastPath = directory + "/" + Self.lastAddressName + (range.family == .v4 ? "" : "-v6")
    let last = try SmallStateFile.read(at: lastPath).flatMap { IPAddress($0.text) }
    let address = try Self.routeFirstFreeAddress(
      of: range.podAddresses(after: last).lazy.filter { !excluded.contains($0) }, to: pair)
    if let address { try SmallStateFile.write(Bytes(address.description), at: lastPath) }
    return address
  }

  private static func routeFirstFreeAddress(
    of addresses: some Sequence<IPAddress>, to pair: VethPair
  )
    throws(HostOperationError) -> IPAddress?
  {
    try mapErrnoToHostFailure(to: "add a route to the pod") { () throws(Errno) in
      try pair.routeFirstFreeAddress(of: addresses)
    }
  }
}

extension NFTable {
  fileprivate init(_ routing: NodeRouting) {
    self.init(name: routing.table, family: routing.range.family)
  }
}

extension NodeRouting {
  /// The route that makes unused pod addresses unreachable. Without it, packets for a deleted pod
  /// would be sent to the default gateway.
  fileprivate var unreachable: NetworkRoute {
    var route = NetworkRoute(to: range)
    route.kind = .unreachable
    route.metric = metric
    return route
  }
}
