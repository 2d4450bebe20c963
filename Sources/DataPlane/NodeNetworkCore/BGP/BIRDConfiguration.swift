public import Base

/// The configuration of a BIRD 2 process that advertises routes. It imports no routes, and has no
/// `kernel` protocol, so a peer cannot change the node's routing table.
public struct BIRDConfiguration: Equatable, Sendable {
  private let settings: BGPSettings
  private let nodeAddresses: [IPAddress]
  private let routes: [IPRange]

  /// `nodeAddresses` has one address for each IP family, and at least one.
  public init(_ settings: BGPSettings, nodeAddresses: [IPAddress], routes: [IPRange]) {
    precondition(!nodeAddresses.isEmpty)
    self.settings = settings
    self.nodeAddresses = nodeAddresses
    self.routes = routes
  }

  public var text: String {
    var lines = ["router id \(routerID);", "protocol device {}"]
    for local in nodeAddresses {
      let channel = local.family == .v4 ? "ipv4" : "ipv6"
      lines += ["protocol static routes_\(channel) {", "  \(channel);"]
      lines += routes.filter { $0.family == local.family }.map { "  route \($0) blackhole;" }
      lines.append("}")
      for peer in settings.peers where peer.address.family == local.family {
        lines.append(
          """
          protocol bgp \(Self.protocolName(of: peer)) {
            local \(local) as \(settings.asNumber);
            neighbor \(peer.address) as \(peer.asNumber);
            multihop;
            strict bind yes;
            graceful restart off;
            hold time 30;
            connect delay time 1;
            connect retry time 5;
            error wait time 1, 30;
            \(channel) { import none; export all; next hop self; };
          }
          """)
      }
    }
    return lines.joined(separator: "\n") + "\n"
  }

  /// Reads the response to `show protocols`.
  public func parseSessions(inProtocols response: String) -> BGPSessions {
    // A line begins with a reply code and a hyphen, or with a space.
    let rows = response.split(byte: "\n").map { line in
      line.drop { $0.isNumber || $0 == "-" }.split(byte: " ").map(String.init)
    }
    var sessions = BGPSessions()
    for peer in settings.peers {
      let row = rows.first { $0.first == Self.protocolName(of: peer) } ?? []
      if row.contains("Established") {
        sessions.establishedFamilies.insert(peer.address.family)
        continue
      }
      // The last error follows the state, and begins with a word such as "Socket:" or "Received:".
      let error = row.drop { !$0.hasSuffix(":") }.joined(separator: " ")
      sessions.problems.append(
        "the BGP session with \(peer.address) is not established"
          + (error.isEmpty ? "" : " (\(error))")
          + "; check --bgp-peer, --bgp-as and the peer's configuration")
    }
    return sessions
  }

  /// A router ID has 32 bits and is not zero, so an IPv6-only node uses a hash of its address.
  private var routerID: IPv4Address {
    nodeAddresses[0].ipv4 ?? IPv4Address(bits: CRC32C.checksum(Bytes(nodeAddresses[0].octets)) | 1)
  }

  /// Returns the peer's protocol name in BIRD. It depends only on the address, so adding a peer
  /// does not restart other sessions.
  private static func protocolName(of peer: BGPPeer) -> String {
    "peer_" + peer.address.octets.map { String($0, radix: 16) }.joined(separator: "_")
  }
}
