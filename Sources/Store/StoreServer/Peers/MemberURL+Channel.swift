import EventLoop
import Linux
import StoreServerCore
import Transport

extension MemberURL {
  /// Starts to connect to a peer. `address` is the resolved host; a Unix socket ignores it.
  func connect(
    at address: SocketAddress, _ settings: ChannelSettings, loop: EventLoop,
    delegate: any ChannelDelegate
  ) throws(ChannelError) -> Channel {
    var settings = settings
    if !isSecure { settings.tls = nil }
    guard let socketPath else {
      return try Channel(
        to: address, serverName: host, loop: loop, settings: settings, delegate: delegate)
    }
    return try Channel(
      toSocketAt: socketPath, serverName: host, loop: loop, settings: settings, delegate: delegate)
  }

  /// The address of a URL that needs no name lookup. It is 0.0.0.0:0 for a Unix socket.
  var literalAddress: SocketAddress? {
    (socketPath == nil ? SocketHost(host) : .anyV4).map { SocketAddress($0, port: port) }
  }

  /// Returns the first address of the host. Blocks during a name lookup.
  func resolve() throws(ResolveError) -> SocketAddress? {
    if let literalAddress { return literalAddress }
    return try HostNameResolver.resolve(host, port: port).first
  }
}
