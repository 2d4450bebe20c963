public import Base
import Linux
import Netlink
public import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// Configures a `BridgeLayout` in the kernel. All methods can be repeated after a crash.
public struct NodeBridge {
  private let layout: BridgeLayout

  public enum Owner {
    case nobody
    case thisCluster
    case anotherCluster
  }

  public init(_ layout: BridgeLayout) {
    self.layout = layout
  }

  public func lookUpOwner() throws(HostOperationError) -> Owner {
    try mapErrnoToHostFailure(to: "look up the bridge \(BridgeLayout.name)") { () throws(Errno) in
      var kernel = try NetlinkSocket(.route)
      guard let link = try kernel.link(named: BridgeLayout.name) else { return .nobody }
      return link.hardwareAddress == layout.hardwareAddress ? .thisCluster : .anotherCluster
    }
  }

  /// Closes the bridge's addresses to other machines. Call it before `create`, because servers
  /// listen on the bridge before a proxy runs.
  public func addToHostFilter() throws(HostOperationError) {
    for range in layout.ranges {
      var request = HostFilterRequest()
      request.bridgeRanges = [range]
      try HostFilter.change(range.family) { filter throws(Errno) in
        try filter.add(request, named: filterRequestName, needsForwarding: false)
      }
    }
  }

  public func removeFromHostFilter() throws(HostOperationError) {
    for family in IPSysctls.families {
      try HostFilter.change(family) { filter throws(Errno) in
        try filter.remove(named: filterRequestName)
      }
    }
  }

  private var filterRequestName: String {
    "bridge-" + String(CRC32C.checksum(Bytes(layout.hardwareAddress)), radix: 16)
  }

  /// Creates the bridge and its NAT rules. If two clusters try concurrently, one fails.
  public func create(excluding internalRanges: [IPRange]) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "create the bridge \(BridgeLayout.name)") { () throws(Errno) in
      var kernel = try NetlinkSocket(.route)
      let request = NetworkLink.addBridgeRequest(
        named: BridgeLayout.name, hardwareAddress: layout.hardwareAddress,
        mtu: try kernel.defaultRouteMTU())
      try NetlinkSocket.performChange(request, ignoring: .exists)
      guard try findLink(BridgeLayout.name).hardwareAddress == layout.hardwareAddress else {
        throw .exists
      }
      try bringUpLink(BridgeLayout.name, addresses: layout.addresses(ofNode: 0))
    }
    try installNAT(excluding: internalRanges)
  }

  /// Reinstalls the NAT rules if a firewall reload has flushed them. Returns whether it did.
  public func restoreNAT(excluding internalRanges: [IPRange]) throws(HostOperationError) -> Bool {
    var isIntact = true
    for range in layout.ranges where try !Self.natTable(range.family).exists() { isIntact = false }
    guard !isIntact, try lookUpOwner() == .thisCluster else { return false }
    try installNAT(excluding: internalRanges)
    return true
  }

  /// Bind-mounts the host's network namespace, so that processes of additional nodes can enter it.
  public func mountHostNamespace(at path: String) throws(HostOperationError) {
    guard !Mounts.isMountPoint(path) else { return }
    try mapErrnoToHostFailure(to: "bind-mount the host's network namespace at \(path)") {
      () throws(Errno) in
      try Files.open(path, [.read, .create]).close()
      try Mounts.mount("/proc/thread-self/ns/net", at: path, .bind)
    }
  }

  /// Creates a node's network namespace, mounts it at `namespace` and connects it to the bridge.
  public func connect(node index: Int, at namespace: String) throws(HostOperationError) {
    let port = layout.bridgePort(ofNode: index)
    try mapErrnoToHostFailure(to: "connect the network namespace \(namespace) to the bridge") {
      () throws(Errno) in
      if !Mounts.isMountPoint(namespace) {
        // A leftover link belongs to a namespace that can no longer be entered.
        try NetlinkSocket.removeLink(named: port.name)
        try Namespaces.create(.network, at: namespace)
      }
      let bridge = try findLink(BridgeLayout.name)
      let peer = try Files.open(namespace, .read)
      let pair = NetworkLink.addVethRequest(
        named: port.name, hardwareAddress: port.hardwareAddress, mtu: bridge.mtu,
        peer: BridgeLayout.nodeInterface, peerNamespace: peer.rawValue)
      try NetlinkSocket.performChange(pair, ignoring: .exists)
      try peer.close()
      let portIndex = try findLink(port.name).index
      var kernel = try NetlinkSocket(.route)
      try kernel.sendRequests([
        NetworkLink.joinBridgeRequest(index: portIndex, bridge: bridge.index),
        // A node's connection to a NodePort of the host may be routed back to one of its own pods.
        NetworkLink.enableHairpinRequest(index: portIndex),
      ])
      try bringUpLink(port.name, addresses: [])
      try Namespaces.withNamespace(network: namespace) { () throws(Errno) in
        try configureNodeInterface(addresses: layout.addresses(ofNode: index))
      }
    }
  }

  public func disconnect(node index: Int) throws(HostOperationError) {
    try removeLink(layout.bridgePort(ofNode: index).name)
  }

  public func remove() throws(HostOperationError) {
    for family in IPFamily.allCases { try Self.natTable(family).remove() }
    try removeLink(BridgeLayout.name)
  }

  private static func natTable(_ family: IPFamily) -> NFTable {
    NFTable(name: BridgeLayout.table, family: family)
  }

  private func installNAT(excluding internalRanges: [IPRange]) throws(HostOperationError) {
    for range in layout.ranges {
      try Self.natTable(range.family).loadScript(
        layout.masqueradeScript(for: range, excluding: internalRanges))
    }
  }

  private func configureNodeInterface(addresses: [IPAddress]) throws(Errno) {
    var kernel = try NetlinkSocket(.route)
    try kernel.sendRequests([NetworkLink.linkUpRequest(index: NetworkLink.loopbackIndex)])
    try bringUpLink(BridgeLayout.nodeInterface, addresses: addresses)
    let defaultRoutes = layout.addresses(ofNode: 0).map {
      NetworkRoute(to: IPRange(all: $0.family), via: $0)
    }
    try kernel.sendRequests(defaultRoutes.map(\.replacement))
  }

  private func bringUpLink(_ name: String, addresses: [IPAddress]) throws(Errno) {
    try IPSysctls.setIPv6(addresses.first(of: .v6) != nil, onLink: name)
    let index = try findLink(name).index
    for (address, range) in zip(addresses, layout.ranges) {
      let request = NetworkLink.addAddressRequest(
        address, prefixLength: range.prefixLength, scope: .global, index: index)
      try NetlinkSocket.performChange(request, ignoring: .exists)
    }
    var kernel = try NetlinkSocket(.route)
    try kernel.sendRequests([NetworkLink.linkUpRequest(index: index)])
  }

  private func findLink(_ name: String) throws(Errno) -> NetworkLink {
    var kernel = try NetlinkSocket(.route)
    return try kernel.existingLink(named: name)
  }

  private func removeLink(_ name: String) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "remove the network interface \(name)") { () throws(Errno) in
      try NetlinkSocket.removeLink(named: name)
    }
  }
}
