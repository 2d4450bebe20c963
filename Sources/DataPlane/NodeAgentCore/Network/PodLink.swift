public import Base

/// The veth pair that connects one pod to its host, and the pod's host ports.
///
///     pod   eth0      10.244.0.2/32     default via 169.254.1.1
///     host  vethkp…   169.254.1.1/32    10.244.0.2 dev vethkp…
///
/// There is no bridge: every packet between pods is routed, so the host's rules see all of them.
public struct PodLink: Equatable, Sendable {
  /// The name of the host's end.
  public let name: String
  public let podInterface: String
  public let ports: [PortMapping]

  public static let defaultPodInterface = "eth0"
  /// The host's end has a fixed MAC address, because udev would replace a random one shortly
  /// afterwards, when the pod may already have cached it.
  public static let gatewayHardwareAddress: [UInt8] = [0x02, 0x00, 0xA9, 0xFE, 0x01, 0x01]
  /// The prefix of the host-side interface names. DHCP clients and monitors are commonly configured
  /// to ignore `veth*`.
  public static let namePrefix = "vethkp"
  private static let nameLengthMax = 15

  public init(_ attachment: PodAttachment) {
    self.init(sandboxID: attachment.sandboxID, ports: attachment.ports)
  }

  public init(sandboxID: String, ports: [PortMapping]) {
    self.init(
      name: Self.hostInterfaceName(for: sandboxID), podInterface: Self.defaultPodInterface,
      ports: ports)
  }

  public init(name: String, podInterface: String, ports: [PortMapping]) {
    self.name = name
    self.podInterface = podInterface
    self.ports = ports
  }

  /// Returns the name of the host's end for an ID that starts with random characters.
  public static func hostInterfaceName(for id: String) -> String {
    String((namePrefix + id).prefix(nameLengthMax))
  }

  /// Returns the host's address on every pod's link: 169.254.1.1 or fe80::1.
  public static func gatewayAddress(_ family: IPFamily) -> IPAddress {
    family == .v4 ? IPAddress(.v4, bits: 0xA9FE_0101) : .linkLocal(1)
  }

  public var table: String { "keelson-" + name }

  /// Whether the host reaches one of the ports at 127.0.0.1.
  public var servesLoopback: Bool {
    ports.contains { $0.hostAddress.isEmpty || IPv4Address($0.hostAddress)?.isLoopback == true }
  }

  /// Returns the `nft -f` script for the pod's host ports.
  ///
  /// A packet for 127.0.0.1 is forwarded only if the host sent it. Source addresses are preserved,
  /// except loopback addresses and the pod's own, whose replies would bypass the host. Under IPVS,
  /// Service addresses are local to the host, but they have no host ports.
  public func hostPortScript(podAddress: IPAddress, serviceRange: IPRange) -> String {
    let (family, ip) = (podAddress.family, podAddress.family.nftName)
    let translations = ports.compactMap { port in
      Self.nftMatchExpression(port, family).map {
        "\($0) dnat to \(IPEndpoint(podAddress, port: port.podPort))"
      }
    }
    // IPv6 cannot route its loopback address to a pod.
    let (loopback, routable) = family == .v4 ? ("127.0.0.0/8", "") : ("::1", "ip6 daddr != ::1 ")
    let sourceNAT = family == .v4 ? "snat to \(Self.gatewayAddress(.v4))" : "masquerade"
    return NFTScript.replaceTableScript(
      table, family,
      with: """
        chain ports {
          \(ip) daddr \(serviceRange) return
          \(translations.joined(separator: "\n  "))
        }
        chain arriving {
          type nat hook prerouting priority dstnat
          \(ip) daddr != \(loopback) fib daddr type local jump ports
        }
        chain sent {
          type nat hook output priority -100
          \(routable)fib daddr type local jump ports
        }
        chain delivered {
          type nat hook postrouting priority srcnat
          oifname "\(name)" \(ip) saddr { \(loopback), \(podAddress) } \(sourceNAT)
        }
        """)
  }

  /// Throws if a port's `hostIP` is not an address in one of the pod's IP families.
  public func checkHostPortAddresses(for families: [IPFamily]) throws(HostOperationError) {
    for port in ports where families.allSatisfy({ Self.nftMatchExpression(port, $0) == nil }) {
      let familyNames = families.map(\.description).joined(separator: " or ")
      throw HostOperationError(
        "cannot open host port \(port.hostPort): its hostIP \(port.hostAddress) is not a "
          + "valid \(familyNames) address")
    }
  }

  private static func nftMatchExpression(_ port: PortMapping, _ family: IPFamily) -> String? {
    let match = "\(port.transport.rawValue) dport \(port.hostPort)"
    if port.hostAddress.isEmpty { return match }
    // The API server does not validate `hostIP`, so it is parsed and never passed to nft verbatim.
    guard let address = IPAddress(port.hostAddress), address.family == family else { return nil }
    return address.bits == 0 ? match : "\(family.nftName) daddr \(address) \(match)"
  }
}
