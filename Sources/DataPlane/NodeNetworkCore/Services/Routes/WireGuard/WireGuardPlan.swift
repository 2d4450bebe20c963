public import Base

/// The state of the WireGuard device, without its private key.
public struct WireGuardDevice: Equatable, Sendable {
  /// Nil until the device has a private key.
  public var publicKey: WireGuardKey?
  public var port: UInt16 = 0
  /// The addresses that each peer may send from, and that are sent to it.
  public var allowedIPs: [WireGuardKey: Set<IPRange>] = [:]

  public init() {}
}

/// The differences between the peers that the WireGuard device has and those that it needs.
///
/// A node without a usable key gets no peer. Its routes still lead to the device, which drops the
/// packets.
public struct WireGuardPlan: Sendable {
  public private(set) var changes: [PeerChange] = []
  /// One message for each node that gets no peer.
  public private(set) var problems: [String] = []

  public enum PeerChange: Equatable, Sendable {
    case remove(WireGuardKey)
    case set(WireGuardKey, endpoint: IPv4Address, allowedIPs: [IPRange])
  }

  /// `peers` has one entry for each node and IP family. `keys` holds the keys by node name.
  public init(peers: [PeerNode], keys: [String: WireGuardKey], device: WireGuardDevice) {
    func isConfigured(_ peer: PeerNode) -> Bool {
      keys[peer.name].flatMap { device.allowedIPs[$0] }?.contains(peer.podRange) == true
    }
    var desired: [WireGuardKey: (endpoint: IPv4Address, ranges: Set<IPRange>)] = [:]
    var keysByEndpoint: [IPv4Address: WireGuardKey] = [:]
    var reasons: [String: String] = [:]
    // Configured peers come first, so a node cannot displace another by copying its key or address.
    for peer in peers.filter(isConfigured) + peers.filter({ !isConfigured($0) }) {
      guard let endpoint = peer.tunnelEndpoint, let key = keys[peer.name] else {
        reasons[peer.name] =
          "it has not published a WireGuard public key; start its proxy with --overlay wireguard"
        continue
      }
      guard key != device.publicKey, desired[key]?.endpoint ?? endpoint == endpoint,
        keysByEndpoint[endpoint] ?? key == key
      else {
        reasons[peer.name] =
          "another node has the same WireGuard public key or IP address; delete the Node that is "
          + "no longer in use"
        continue
      }
      keysByEndpoint[endpoint] = key
      desired[key, default: (endpoint, [])].ranges
        .formUnion([peer.podRange, IPRange(only: peer.address)])
    }
    problems = reasons.sorted { $0.key < $1.key }.map {
      "pod traffic to node \($0.key) is dropped: \($0.value)"
    }
    let stale = device.allowedIPs.keys.filter { desired[$0] == nil }
    changes = stale.sorted { $0.bytes < $1.bytes }.map(PeerChange.remove)
    for (key, peer) in desired.sorted(by: { $0.key.bytes < $1.key.bytes })
    where device.allowedIPs[key] != peer.ranges {
      changes.append(.set(key, endpoint: peer.endpoint, allowedIPs: peer.ranges.sorted()))
    }
  }
}
