public import Base
public import Netlink

/// Queries for links, addresses and routes, on a socket of the family `.route`.
extension NetlinkSocket {
  /// 198.51.100.1 is reserved for documentation (RFC 5737), so the route to it is the default
  /// route.
  private static let externalProbeAddress = IPAddress(.v4, bits: 0xC633_6401)
  private static let ethernetMTU: UInt32 = 1500
  private static let packetBytesMax: UInt32 = 65535

  public mutating func link(named name: String) throws(Errno) -> NetworkLink? {
    do {
      return try reply(to: NetworkLink.getRequest(named: name), NetworkLink.init)
    } catch .noDevice {
      return nil
    }
  }

  public mutating func addresses(_ family: IPFamily) throws(Errno) -> [LinkAddress] {
    try dump(LinkAddress.listRequest(family), LinkAddress.init)
  }

  /// Lists the routes of all tables.
  public mutating func routes(_ family: IPFamily) throws(Errno) -> [NetworkRoute] {
    try dump(NetworkRoute.listRequest(family), NetworkRoute.init)
  }

  public mutating func rules(_ family: IPFamily) throws(Errno) -> [RoutingRule] {
    do {
      return try dump(RoutingRule.listRequest(family), RoutingRule.init)
    } catch .familyUnsupported {
      // The kernel was built with a single table for this family.
      return []
    }
  }

  /// Lists the networks in which the host has an address.
  public mutating func attachedNetworks(_ family: IPFamily) throws(Errno) -> [IPRange] {
    try routes(family).filter(\.isAutomatic).map(\.range)
  }

  /// Returns the route that a packet would take, or nil if the address is unreachable.
  public mutating func route(to address: IPAddress) -> NetworkRoute? {
    // Each kind of unreachable destination has its own error.
    try? reply(to: NetworkRoute.lookupRequest(to: address), NetworkRoute.init)
  }

  public mutating func defaultSourceAddress() -> IPv4Address? {
    route(to: Self.externalProbeAddress)?.source?.ipv4
  }

  /// Returns the MTU of the default route, or Ethernet's MTU if there is no such route.
  public mutating func defaultRouteMTU() throws(Errno) -> UInt32 {
    guard let route = route(to: Self.externalProbeAddress), let index = route.linkIndex else {
      return Self.ethernetMTU
    }
    return min(route.mtu ?? .max, try mtu(ofLink: index))
  }

  /// Returns the MTU of the device that has the address. For an address on `lo` or on no device,
  /// returns the MTU of the default route.
  public mutating func mtu(at address: IPAddress) throws(Errno) -> UInt32 {
    guard
      let index = try addresses(address.family).first(where: { $0.address == address })?.linkIndex,
      index != NetworkLink.loopbackIndex
    else { return try defaultRouteMTU() }
    return try mtu(ofLink: index)
  }

  private mutating func mtu(ofLink index: UInt32) throws(Errno) -> UInt32 {
    min(
      try reply(to: NetworkLink.getRequest(index: index), NetworkLink.init).mtu, Self.packetBytesMax
    )
  }
}
