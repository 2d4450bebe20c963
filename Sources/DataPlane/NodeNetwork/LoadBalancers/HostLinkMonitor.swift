import Base
import EventLoop
import Linux
import Netlink
import NodeNetworkCore

/// Reports when the host's network interfaces or their addresses may have changed.
final class HostLinkMonitor: EventSource {
  private let loop: EventLoop
  private let notifications: NetlinkSocket
  private let onChange: () -> Void

  /// `RTNLGRP_LINK`, `RTNLGRP_IPV4_IFADDR` and `RTNLGRP_IPV6_IFADDR`.
  private static let groups: [UInt32] = [1, 5, 9]

  /// Starts monitoring until `close`. Call `readLinks` after this, so that no change is missed.
  init(loop: EventLoop, onChange: @escaping () -> Void) throws(Errno) {
    (self.loop, self.onChange) = (loop, onChange)
    notifications = try NetlinkSocket(.route)
    for group in Self.groups { try notifications.join(group: group) }
    try loop.register(notifications.rawValue, .readable, self)
  }

  /// Returns the subnets of the host's Ethernet interfaces that are up and can have neighbors.
  static func readLinks() throws(Errno) -> [LoadBalancerAnnouncer.Link] {
    var kernel = try NetlinkSocket(.route)
    var links: [LoadBalancerAnnouncer.Link] = []
    for hostAddress in try kernel.addresses(.v4) + kernel.addresses(.v6)
    where hostAddress.hasNeighbours {
      let device = try kernel.reply(
        to: NetworkLink.getRequest(index: hostAddress.linkIndex), NetworkLink.init)
      let link = LoadBalancerAnnouncer.Link(
        index: device.index, macAddress: device.hardwareAddress,
        network: IPRange(hostAddress.address, prefixLength: hostAddress.prefixLength))
      if device.isUp, device.hardwareAddress.count == 6, !links.contains(link) {
        links.append(link)
      }
    }
    return links
  }

  func close() { loop.deregister(notifications.rawValue) }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    // The contents of the notifications are ignored, because all links are read again.
    _ = try? notifications.receivePending()
    onChange()
  }
}

extension LinkAddress {
  fileprivate var hasNeighbours: Bool {
    isGlobal && linkIndex != NetworkLink.loopbackIndex && prefixLength < address.family.addressBits
  }
}
