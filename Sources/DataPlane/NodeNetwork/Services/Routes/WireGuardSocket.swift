import Base
import Cryptography
import Linux
import Netlink
import NodeNetworkCore

/// Configures the WireGuard device of this network namespace.
///
/// The private key exists only in the kernel. It lasts as long as the device, so it survives a
/// restart of the proxy, and a reboot replaces it.
final class WireGuardSocket {
  /// The device's key, as of the last `synchronize`.
  private(set) var publicKey: WireGuardKey?
  /// One message for each node that the last `synchronize` left without a peer.
  private(set) var problems: [String] = []
  private let family: WireGuardNetlinkFamily
  private var socket: NetlinkSocket

  /// Loads the kernel module. Fails with `Errno.notFound` if there is none.
  init() throws(Errno) {
    var socket = try NetlinkSocket(.generic)
    family = try socket.reply(to: WireGuardNetlinkFamily.find, WireGuardNetlinkFamily.init)
    self.socket = socket
  }

  /// Updates the device settings and peers that differ, and returns the number of differences.
  func synchronize(peers: [PeerNode], keys: [String: WireGuardKey]) throws(ProxyFailure) -> Int {
    var device = try readDevice()
    var differences = 0
    if device.publicKey == nil {
      try mapErrorToProxyFailure(to: "set the WireGuard private key") {
        try socket.sendRequests([
          family.makeSetRequest(privateKey: SecureRandom.bytes(WireGuardKey.byteCount))
        ])
      }
      device = try readDevice()
      differences += 1
    }
    let port = OverlayMode.wireGuardPort
    if device.port != port {
      try mapErrorToProxyFailure(to: "listen on UDP port \(port) for WireGuard") {
        try socket.sendRequests([family.makeSetRequest(port: port)])
      }
      differences += 1
    }
    let plan = WireGuardPlan(peers: peers, keys: keys, device: device)
    try mapErrorToProxyFailure(to: "configure the WireGuard peers") {
      for change in plan.changes { try socket.sendRequests([family.request(for: change)]) }
    }
    (publicKey, problems) = (device.publicKey, plan.problems)
    return differences + plan.changes.count
  }

  private func readDevice() throws(ProxyFailure) -> WireGuardDevice {
    try mapErrorToProxyFailure(to: "read the WireGuard device") {
      let messages: [NetlinkMessage] = try socket.dump(family.getDevice) { $0 }
      return try WireGuardNetlinkFamily.parseDevice(in: messages)
    }
  }
}
