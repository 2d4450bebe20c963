import Base
import EventLoop
import Linux
import Netlink

/// Tells when the host's own addresses, at which its node ports are served, may have changed.
final class HostAddresses: EventSource {
  private let loop: EventLoop
  private let notifications: NetlinkSocket
  private let onChange: () -> Void

  /// The loop holds the source until `close`. Call `read` afterwards, so as to miss no change.
  init(loop: EventLoop, onChange: @escaping () -> Void) throws(ProxyFailure) {
    self.loop = loop
    self.onChange = onChange
    notifications = try withProxyFailure(to: "open a netlink socket") { try NetlinkSocket(.route) }
    try withProxyFailure(to: "watch the host's addresses") {
      for family in IPStack.families {
        try notifications.join(group: LinkAddress.notificationGroup(family))
      }
      try loop.register(notifications.rawValue, .readable, self)
    }
  }

  /// Lists the addresses, without loopback and without the one that each pod's link has.
  static func read() throws(ProxyFailure) -> Set<IPAddress> {
    try withProxyFailure(to: "read the host's addresses") {
      var kernel = try NetlinkSocket(.route)
      let all = try IPStack.families.flatMap { try kernel.addresses($0) }
      return Set(all.filter(\.servesNodePorts).map(\.address))
    }
  }

  func close() { loop.deregister(notifications.rawValue) }

  func ready(_ readiness: Epoll.Readiness) {
    if drainNotifications() { onChange() }
  }

  /// A notification that was lost or cannot be read may have told of anything.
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
