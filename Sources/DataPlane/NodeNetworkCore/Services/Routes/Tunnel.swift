public import Base
public import Netlink

/// The VXLAN device through which a node reaches the pods of the others.
///
/// A node's hardware address follows from its IP address. So nodes tell each other nothing further,
/// and the tunnel neither learns nor floods. It runs over IPv4, and carries both families.
public struct Tunnel: Equatable, Sendable {
  private let settings: VXLANSettings
  private let mtu: UInt32

  /// 169.254.1.1. On a device without any address the kernel's loose check of senders is strict.
  private static let linkAddress = IPAddress(.v4, bits: 0xA9FE_0101)

  /// `linkMTU` is that of the device which carries the node's address.
  public init(nodeAddress: IPv4Address, linkMTU: UInt32) {
    settings = VXLANSettings(
      identifier: Overlay.tunnelIdentifier, local: nodeAddress, port: Overlay.tunnelPort)
    mtu = Overlay.vxlan.mtu(over: linkMTU)
  }

  static func hardwareAddress(ofNode address: IPv4Address) -> [UInt8] {
    [0x02, RoutingEntry.mark]
      + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: address.bits >> $0) }
  }

  /// Returns the next hop that stands for a node. IPv6 refuses a gateway that has a route through
  /// another device, so it gets an address that exists only within the tunnel.
  static func gateway(to node: IPv4Address, for family: IPFamily) -> IPAddress {
    family == .v4 ? .v4(node) : .linkLocal(UInt64(node.bits))
  }

  /// Lists the tables in which a family has an entry for each node. IPv6 uses the forwarding entry
  /// of IPv4.
  public static func neighbourTables(for family: IPFamily) -> [Neighbour.Table] {
    family == .v4 ? [.arp, .forwarding] : [.discovery]
  }

  public func matches(_ link: NetworkLink) -> Bool {
    link.isUp && link.vxlan == settings && link.mtu == mtu
      && link.hardwareAddress == Self.hardwareAddress(ofNode: settings.local)
  }

  public var addition: NetlinkMessage {
    NetworkLink.addVXLAN(
      named: Overlay.tunnelName, hardwareAddress: Self.hardwareAddress(ofNode: settings.local),
      mtu: mtu, settings)
  }

  /// Completes a new device. It comes up last, so one that a crash left half made never `matches`.
  public func completion(index: UInt32) -> [NetlinkMessage] {
    [
      NetworkLink.addAddress(Self.linkAddress, prefixLength: 32, scope: .link, index: index),
      NetworkLink.setUp(index: index),
    ]
  }
}
