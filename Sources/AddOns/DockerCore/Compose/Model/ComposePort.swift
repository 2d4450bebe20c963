import Base
import KubeClientCore
import Objects

/// A container port, and the host port on which it is published.
public struct ComposePort: Hashable, Sendable {
  public let target: Int
  public let published: Int?
  /// The host address, or nil for all addresses.
  public let hostAddress: String?
  /// The protocol: `TCP`, `UDP` or `SCTP`.
  public let transport: String
  /// The Swarm publish mode: `ingress` or `host`.
  public let mode: String?

  init(_ field: ComposeField) throws(ComposeFinding) {
    target = try field.requiredMember("target").integer(in: 1...65535)
    let outer = try field["published"]?.text() ?? ""
    published =
      ["", "0"].contains(outer) ? nil : try LongSyntaxNormalizer.portRange(outer, in: field).first
    let address = try field["host_ip"]?.text()
    hostAddress = address == "0.0.0.0" ? nil : address
    transport = try field["protocol"]?.text().uppercased() ?? "TCP"
    mode = try field["mode"]?.text()
    guard ["TCP", "UDP", "SCTP"].contains(transport) else {
      throw field.error("the protocol must be tcp, udp or sctp")
    }
    // Without a host port, a node port would be used, which cannot be restricted to one address.
    if published == nil, let hostAddress {
      throw field.unsupportedError(
        "host IP \(hostAddress) without a host port; specify the host port or remove the IP")
    }
  }

  /// Reads an entry of a container's `ports`.
  init(ofContainer port: CoreV1.ContainerPort) {
    target = Int(port.containerPort)
    published = port.hostPort == 0 ? nil : Int(port.hostPort)
    hostAddress = port.hostIP == "0.0.0.0" ? nil : port.hostIP.nonEmpty
    transport = port.protocol.nonEmpty ?? "TCP"
    mode = nil
  }

  var isOnLoopback: Bool { hostAddress.flatMap { IPAddress($0) }?.isLoopback == true }

  func collides(with other: ComposePort) -> Bool {
    published == other.published && transport == other.transport
      && (hostAddress == nil || other.hostAddress == nil || hostAddress == other.hostAddress)
  }
}
