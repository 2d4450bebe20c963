/// The encapsulation of pod traffic between nodes, as `--overlay` names it.
public enum OverlayMode: String, CaseIterable, Sendable {
  /// No encapsulation. The network between the nodes must forward packets with pod IPs.
  case hostRoutes = "none"
  /// Ethernet in UDP (RFC 7348).
  case vxlan
  /// IPv4 in IPv4 (RFC 2003).
  case ipip
  /// Encrypted and authenticated UDP.
  case wireguard

  /// Linux's default VXLAN port, which firewalls that were set up for k3s or flannel accept.
  public static let vxlanPort: UInt16 = 8472
  /// The VNI, which distinguishes the cluster's tunnel from others on the same port.
  public static let vxlanIdentifier: UInt32 = 107
  /// The usual port, 51820, is left to a VPN that the host may already run.
  public static let wireGuardPort: UInt16 = 51871

  public var deviceName: String? {
    switch self {
    case .hostRoutes: nil
    case .vxlan: "keelson-vxlan"
    case .ipip: "keelson-ipip"
    case .wireguard: "keelson-wg"
    }
  }

  public var udpPorts: [UInt16] {
    switch self {
    case .hostRoutes, .ipip: []
    case .vxlan: [Self.vxlanPort]
    case .wireguard: [Self.wireGuardPort]
    }
  }

  /// Returns the size of the largest packet that fits the link after encapsulation.
  public func mtu(over linkMTU: UInt32) -> UInt32 { linkMTU - min(linkMTU, overheadBytes) }

  /// The outer header is always IPv4, which takes 20 bytes. UDP takes 8.
  private var overheadBytes: UInt32 {
    switch self {
    case .hostRoutes: 0
    // The VXLAN header takes 8 bytes, and the inner Ethernet header 14.
    case .vxlan: 50
    case .ipip: 20
    // The WireGuard header takes 16 bytes, and the authentication tag 16.
    case .wireguard: 60
    }
  }
}
