public import Base
public import Netlink

/// The device through which a node reaches the pods of other nodes. It runs over IPv4.
///
/// With VXLAN, a node's hardware address is derived from its IP address, so the device neither
/// learns addresses nor floods. With IP-in-IP, a route's gateway is the outer destination. With
/// WireGuard, `WireGuardPlan` selects the peer.
public struct Tunnel: Equatable, Sendable {
  public let name: String
  private let overlay: OverlayMode
  private let local: IPv4Address
  private let mtu: UInt32

  /// The device's address, 169.254.1.1. It is needed because loose reverse path filtering acts as
  /// strict on a device without any address.
  private static let linkAddress = IPAddress(.v4, bits: 0xA9FE_0101)

  /// The kernel's `IFLA_` numbers, and those nested within them.
  private enum LinkAttribute {
    static let name: UInt16 = 3
    static let mtu: UInt16 = 4
    static let info: UInt16 = 18
    static let infoKind: UInt16 = 1
    static let infoData: UInt16 = 2
    static let ipipLocal: UInt16 = 2
    static let ipipTimeToLive: UInt16 = 4
    static let ipipProtocol: UInt16 = 9
  }

  /// Returns nil for host routes. `linkMTU` is that of the device that has the node's address.
  public init?(_ overlay: OverlayMode, nodeAddress: IPv4Address, linkMTU: UInt32) {
    guard let name = overlay.deviceName else { return nil }
    self.name = name
    self.overlay = overlay
    local = nodeAddress
    mtu = overlay.mtu(over: linkMTU)
  }

  /// An invalid request for an IP-in-IP device. It loads the kernel module and creates nothing.
  /// Without the module, it fails with `Errno.notSupported`.
  public static var ipipProbe: NetlinkMessage {
    newLinkRequest("ipip", [], settings: [.init(LinkAttribute.ipipProtocol, number: UInt8.max)])
  }

  static func hardwareAddress(ofNode address: IPv4Address) -> [UInt8] {
    [0x02, RoutingEntry.mark] + IPAddress.v4(address).octets
  }

  /// Returns the next hop for a node. IPv6 rejects a gateway that has a route through another
  /// device, so it uses an address that exists only within the tunnel.
  static func gateway(to node: IPv4Address, for family: IPFamily) -> IPAddress {
    family == .v4 ? .v4(node) : .linkLocal(UInt64(node.bits))
  }

  /// Returns the neighbor tables in which VXLAN needs an entry for each node. IPv6 needs no
  /// forwarding database entry, because it shares that of IPv4.
  public static func neighbourTables(for family: IPFamily) -> [Neighbour.Table] {
    family == .v4 ? [.arp, .forwarding] : [.discovery]
  }

  public func matches(_ link: NetworkLink) -> Bool {
    link.isUp && link.mtu == mtu && link.hardwareAddress == hardwareAddress
      && link.vxlan == (overlay == .vxlan ? vxlan : nil)
  }

  public var addition: NetlinkMessage {
    let fields: [NetlinkAttribute] = [
      .init(LinkAttribute.name, text: name), .init(LinkAttribute.mtu, number: mtu),
    ]
    switch overlay {
    case .hostRoutes: preconditionFailure("host routes have no device")
    case .vxlan:
      return NetworkLink.addVXLANRequest(
        named: name, hardwareAddress: hardwareAddress, mtu: mtu, vxlan)
    case .ipip:
      let settings: [NetlinkAttribute] = [
        .init(LinkAttribute.ipipLocal, address: .v4(local)),
        .init(LinkAttribute.ipipTimeToLive, number: UInt8(64)),
      ]
      return Self.newLinkRequest("ipip", fields, settings: settings)
    case .wireguard: return Self.newLinkRequest("wireguard", fields, settings: [])
    }
  }

  /// Returns the requests that finish configuring a new device. The device is brought up last, so
  /// `matches` is never true for a partly configured one.
  public func setupMessages(index: UInt32) -> [NetlinkMessage] {
    [
      NetworkLink.addAddressRequest(Self.linkAddress, prefixLength: 32, scope: .link, index: index),
      NetworkLink.linkUpRequest(index: index),
    ]
  }

  private var vxlan: VXLANSettings {
    VXLANSettings(
      identifier: OverlayMode.vxlanIdentifier, local: local, port: OverlayMode.vxlanPort)
  }

  /// The kernel reports the local address of an IP-in-IP device as its hardware address.
  private var hardwareAddress: [UInt8] {
    switch overlay {
    case .vxlan: Self.hardwareAddress(ofNode: local)
    case .ipip: IPAddress.v4(local).octets
    case .hostRoutes, .wireguard: []
    }
  }

  /// Returns an `RTM_NEWLINK` request with an empty struct ifinfomsg.
  private static func newLinkRequest(
    _ kind: String, _ fields: [NetlinkAttribute], settings: [NetlinkAttribute]
  ) -> NetlinkMessage {
    var info = [NetlinkAttribute(LinkAttribute.infoKind, text: kind)]
    if !settings.isEmpty { info.append(.init(LinkAttribute.infoData, nesting: settings)) }
    return NetlinkMessage(
      type: 16, flags: [.create, .exclusive], header: Bytes([UInt8](repeating: 0, count: 16)),
      fields + [.init(LinkAttribute.info, nesting: info)])
  }
}
