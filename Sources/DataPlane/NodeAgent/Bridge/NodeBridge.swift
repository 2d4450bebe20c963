public import Base
import Linux
import Netlink
public import NodeAgentCore

/// Configures a `BridgeLayout` in the kernel. All methods are idempotent, so they can be repeated
/// after a crash.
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

  public func owner() throws(HostFailure) -> Owner {
    try trying(to: "look up the bridge \(BridgeLayout.name)") { () throws(Errno) in
      var kernel = try NetlinkSocket(.route)
      guard let link = try kernel.link(named: BridgeLayout.name) else { return .nobody }
      return link.hardwareAddress == layout.hardwareAddress ? .thisCluster : .anotherCluster
    }
  }

  /// Creates the bridge and its NAT rules. If two clusters try concurrently, one fails.
  public func create(excluding internalRanges: [IPRange]) throws(HostFailure) {
    try trying(to: "create the bridge \(BridgeLayout.name)") { () throws(Errno) in
      var kernel = try NetlinkSocket(.route)
      let request = NetworkLink.addBridge(
        named: BridgeLayout.name, hardwareAddress: layout.hardwareAddress,
        mtu: try kernel.defaultRouteMTU())
      try NetlinkSocket.change(request, ignoring: .exists)
      guard try link(BridgeLayout.name).hardwareAddress == layout.hardwareAddress else {
        throw .exists
      }
      try bringUp(BridgeLayout.name, addresses: layout.addresses(ofNode: 0))
    }
    try installNAT(excluding: internalRanges)
  }

  /// Reinstalls the NAT rules if a firewall reload has flushed them. Returns whether it did.
  public func restoreNAT(excluding internalRanges: [IPRange]) throws(HostFailure) -> Bool {
    var isIntact = true
    for range in layout.ranges where try !Self.table(range.family).exists() { isIntact = false }
    guard !isIntact, try owner() == .thisCluster else { return false }
    try installNAT(excluding: internalRanges)
    return true
  }

  /// Bind-mounts the host's network namespace, so that processes of additional nodes can enter it.
  public func mountHostNamespace(at path: String) throws(HostFailure) {
    guard !Mounts.isMountPoint(path) else { return }
    try trying(to: "bind-mount the host's network namespace at \(path)") { () throws(Errno) in
      try Files.open(path, [.read, .create]).close()
      try Mounts.mount("/proc/thread-self/ns/net", at: path, .bind)
    }
  }

  /// Creates a node's network namespace, bind-mounts it at `namespace` and connects it to the
  /// bridge.
  public func connect(node index: Int, at namespace: String) throws(HostFailure) {
    let port = layout.port(ofNode: index)
    try trying(to: "connect the network namespace \(namespace) to the bridge") { () throws(Errno) in
      if !Mounts.isMountPoint(namespace) {
        // A leftover link belongs to a namespace that can no longer be entered.
        try NetlinkSocket.change(NetworkLink.delete(named: port.name), ignoring: .noDevice)
        try Namespaces.create(.network, at: namespace)
      }
      let bridge = try link(BridgeLayout.name)
      let peer = try Files.open(namespace, .read)
      let pair = NetworkLink.addVeth(
        named: port.name, hardwareAddress: port.hardwareAddress, mtu: bridge.mtu,
        peer: BridgeLayout.nodeInterface, peerNamespace: peer.rawValue)
      try NetlinkSocket.change(pair, ignoring: .exists)
      try peer.close()
      let portIndex = try link(port.name).index
      var kernel = try NetlinkSocket(.route)
      try kernel.perform([
        NetworkLink.join(index: portIndex, bridge: bridge.index),
        // A node's connection to a NodePort of the host may be routed back to one of its own pods.
        NetworkLink.allowHairpin(index: portIndex),
      ])
      try bringUp(port.name, addresses: [])
      try Namespaces.within(network: namespace) { () throws(Errno) in
        try configureNodeInterface(addresses: layout.addresses(ofNode: index))
      }
    }
  }

  public func disconnect(node index: Int) throws(HostFailure) {
    try removeLink(layout.port(ofNode: index).name)
  }

  public func remove() throws(HostFailure) {
    for family in IPFamily.allCases { try Self.table(family).remove() }
    try removeLink(BridgeLayout.name)
  }

  private static func table(_ family: IPFamily) -> NFTable {
    NFTable(name: BridgeLayout.table, family: family)
  }

  private func installNAT(excluding internalRanges: [IPRange]) throws(HostFailure) {
    for range in layout.ranges {
      try Self.table(range.family).load(layout.rules(for: range, excluding: internalRanges))
    }
  }

  private func configureNodeInterface(addresses: [IPAddress]) throws(Errno) {
    var kernel = try NetlinkSocket(.route)
    try kernel.perform([NetworkLink.setUp(index: NetworkLink.loopbackIndex)])
    try bringUp(BridgeLayout.nodeInterface, addresses: addresses)
    let defaultRoutes = layout.addresses(ofNode: 0).map {
      NetworkRoute(to: IPRange(all: $0.family), via: $0)
    }
    try kernel.perform(defaultRoutes.map(\.replacement))
  }

  private func bringUp(_ name: String, addresses: [IPAddress]) throws(Errno) {
    try IPStack.setIPv6(addresses.first(of: .v6) != nil, onLink: name)
    let index = try link(name).index
    for (address, range) in zip(addresses, layout.ranges) {
      let request = NetworkLink.addAddress(
        address, prefixLength: range.prefixLength, scope: .global, index: index)
      try NetlinkSocket.change(request, ignoring: .exists)
    }
    var kernel = try NetlinkSocket(.route)
    try kernel.perform([NetworkLink.setUp(index: index)])
  }

  private func link(_ name: String) throws(Errno) -> NetworkLink {
    var kernel = try NetlinkSocket(.route)
    return try kernel.reply(to: NetworkLink.find(named: name), NetworkLink.init)
  }

  private func removeLink(_ name: String) throws(HostFailure) {
    try trying(to: "remove the network interface \(name)") { () throws(Errno) in
      try NetlinkSocket.change(NetworkLink.delete(named: name), ignoring: .noDevice)
    }
  }
}
