/// The wrapping in which the packets of pods travel from one node to another.
public enum Overlay: String, CaseIterable, Sendable {
  /// Packets travel as they are, so the nodes must share a link.
  case hostRoutes = "none"
  /// Packets travel within UDP (RFC 7348), and so may cross routers.
  case vxlan

  /// The name of a node's VXLAN device.
  public static let tunnelName = "keelson-vxlan"
  /// Linux' default, which firewalls that were set up for k3s or flannel let through.
  public static let tunnelPort: UInt16 = 8472
  /// The VNI, which tells our tunnel from others on that port.
  public static let tunnelIdentifier: UInt32 = 107

  /// Returns the size of the largest packet that fits through a link once it is wrapped.
  public func mtu(over linkMTU: UInt32) -> UInt32 {
    switch self {
    case .hostRoutes: linkMTU
    // The headers of IP, UDP, VXLAN and Ethernet take 50 bytes.
    case .vxlan: linkMTU - min(linkMTU, 50)
    }
  }
}
