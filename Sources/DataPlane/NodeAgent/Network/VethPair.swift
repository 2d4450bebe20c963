import Base
import Linux
import Netlink
import NodeAgentCore

/// Configures a `PodLink` in the kernel.
struct VethPair {
  private let hostIndex: UInt32
  private let namespace: String
  private let podInterface: String

  init(_ link: PodLink, families: [IPFamily], mtu: UInt32, namespace: String) throws(Errno) {
    var kernel = try NetlinkSocket(.route)
    let peerNamespace = try Files.open(namespace, .read)
    try kernel.sendRequests([
      NetworkLink.addVethRequest(
        named: link.name, hardwareAddress: PodLink.gatewayHardwareAddress, mtu: mtu,
        peer: link.podInterface, peerNamespace: peerNamespace.rawValue)
    ])
    try peerNamespace.close()
    self.namespace = namespace
    podInterface = link.podInterface
    hostIndex = try kernel.existingLink(named: link.name).index
    try IPSysctls.setIPv6(families.contains(.v6), onLink: link.name)
    if link.servesLoopback {
      try Files.enableSysctl("/proc/sys/net/ipv4/conf/\(link.name)/route_localnet")
    }
    let gateways = families.map { [hostIndex] in
      NetworkLink.addAddressRequest(
        PodLink.gatewayAddress($0), prefixLength: $0 == .v4 ? 32 : 64, scope: .link,
        index: hostIndex)
    }
    try kernel.sendRequests(gateways + [NetworkLink.linkUpRequest(index: hostIndex)])
  }

  /// Returns nil if all addresses are in use.
  func routeFirstFreeAddress(of addresses: some Sequence<IPAddress>) throws(Errno) -> IPAddress? {
    var kernel = try NetlinkSocket(.route)
    for address in addresses {
      let route = NetworkRoute(to: IPRange(only: address), linkIndex: hostIndex)
      do {
        try kernel.sendRequests([route.addition])
        return address
      } catch {
        guard error == .exists else { throw error }
      }
    }
    return nil
  }

  /// Restores a missing route to a pod. A network manager that deletes the route also deletes the
  /// pod's gateway address. Returns whether packets to the pod now use its link.
  static func restoreRoute(to address: IPAddress, link: NetworkLink) throws(Errno) -> Bool {
    var kernel = try NetlinkSocket(.route)
    if link.isUp, kernel.route(to: address)?.linkIndex == link.index { return true }
    let family = address.family
    let gateway = NetworkLink.addAddressRequest(
      PodLink.gatewayAddress(family), prefixLength: family == .v4 ? 32 : 64, scope: .link,
      index: link.index)
    let route = NetworkRoute(to: IPRange(only: address), linkIndex: link.index)
    for request in [NetworkLink.linkUpRequest(index: link.index), gateway, route.addition] {
      try NetlinkSocket.performChange(request, ignoring: .exists)
    }
    return kernel.route(to: address)?.linkIndex == link.index
  }

  static func setMTU(_ mtu: UInt32, of link: PodLink, namespace: String) throws(Errno) {
    var host = try NetlinkSocket(.route)
    guard let hostSide = try host.link(named: link.name), hostSide.mtu != mtu else { return }
    var pod = try NetlinkSocket.openRouteSocket(in: namespace)
    if let podSide = try pod.link(named: link.podInterface) {
      try pod.sendRequests([NetworkLink.setMTURequest(mtu, index: podSide.index)])
    }
    try host.sendRequests([NetworkLink.setMTURequest(mtu, index: hostSide.index)])
  }

  func configurePodEnd(addresses: [IPAddress]) throws(Errno) {
    if addresses.first(of: .v6) != nil {
      try Namespaces.withNamespace(network: namespace) { () throws(Errno) in
        try IPSysctls.setIPv6(true, onLink: podInterface)
      }
    }
    var kernel = try NetlinkSocket.openRouteSocket(in: namespace)
    let index = try kernel.existingLink(named: podInterface).index
    let requests = addresses.flatMap { address in
      let (family, gateway) = (address.family, PodLink.gatewayAddress(address.family))
      return [
        NetworkLink.addAddressRequest(
          address, prefixLength: family.addressBits, scope: .global, index: index),
        NetworkRoute(to: IPRange(only: gateway), linkIndex: index).addition,
        NetworkRoute(to: IPRange(all: family), via: gateway, linkIndex: index).addition,
      ]
    }
    try kernel.sendRequests([NetworkLink.linkUpRequest(index: index)] + requests)
  }
}
