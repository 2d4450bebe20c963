import Base
import EventLoop
import Linux
import Netlink

/// Reports when the host's addresses, on which node ports are served, may have changed.
final class HostAddressMonitor: EventSource {
  private let loop: EventLoop
  private let notifications: NetlinkSocket
  private let onChange: () -> Void

  /// Starts monitoring until `close`. Call `readAddresses` after this, so that no change is missed.
  init(loop: EventLoop, onChange: @escaping () -> Void) throws(ProxyFailure) {
    self.loop = loop
    self.onChange = onChange
    notifications = try mapErrorToProxyFailure(to: "open a netlink socket") {
      try NetlinkSocket(.route)
    }
    try mapErrorToProxyFailure(to: "watch the host's addresses") {
      for family in IPSysctls.families {
        try notifications.join(group: LinkAddress.notificationGroup(family))
      }
      try loop.register(notifications.rawValue, .readable, self)
    }
  }

  /// Returns the host's addresses, excluding loopback addresses and the address of each pod's link.
  static func readAddresses() throws(ProxyFailure) -> Set<IPAddress> {
    try mapErrorToProxyFailure(to: "read the host's addresses") {
      var kernel = try NetlinkSocket(.route)
      let all = try IPSysctls.families.flatMap { try kernel.addresses($0) }
      return Set(all.filter(\.servesNodePorts).map(\.address))
    }
  }

  func close() { loop.deregister(notifications.rawValue) }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    if drainNotifications() { onChange() }
  }

  /// Reads the pending notifications, and returns whether an address may have changed. A lost or
  /// unreadable notification counts as a change.
  private func drainNotifications() -> Bool {
    do {
      let (messages, isComplete) = try notifications.receivePending()
      return try !isComplete || messages.contains { try LinkAddress($0).servesNodePorts }
    } catch {
      return true
    }
  }
}

extension LinkAddress {
  fileprivate var servesNodePorts: Bool { isGlobal && !address.isLoopback }
}
