public import Base

/// A request for the MAC address of an IP: an ARP request (RFC 826) or a neighbor solicitation (RFC
/// 4861 section 4.3).
public struct NeighbourRequest: Equatable, Sendable {
  let address: IPAddress
  private let sender: IPAddress
  private let senderMAC: [UInt8]

  init?(_ frame: EthernetFrame) {
    let packet = frame.payload
    switch frame.kind {
    case .arp:
      guard packet.count >= 28, packet.starts(with: ARP.request),
        let sender = IPAddress(octets: packet[14..<18]),
        // A gratuitous ARP from another host also has the form of a request.
        let address = IPAddress(octets: packet[24..<28]), sender != address
      else { return nil }
      (self.address, self.sender, senderMAC) = (address, sender, Array(packet[8..<14]))
    case .ipv6:
      guard NDP.isSolicitation(packet), let sender = IPAddress(octets: packet[8..<24]),
        let address = IPAddress(octets: packet[48..<64])
      else { return nil }
      (self.address, self.sender, senderMAC) = (address, sender, frame.source)
    case .heartbeat: return nil
    }
  }

  /// Returns the solicited-node multicast group of an address (RFC 4291 section 2.7.1).
  public static func solicitedNodeGroup(for address: IPv6Address) -> IPv6Address {
    IPv6Address(high: 0xFF02 << 48, low: 0x1_FF00_0000 | address.low & 0xFF_FFFF)
  }

  func response(from macAddress: [UInt8]) -> EthernetFrame {
    switch address.family {
    case .v4:
      let parts = [ARP.reply, macAddress, address.octets, senderMAC, sender.octets]
      return EthernetFrame(
        kind: .arp, destination: senderMAC, source: macAddress, payload: Array(parts.joined()))
    // A host that performs duplicate address detection has no address to which to respond.
    case .v6 where sender.bits == 0: return .announcement(address, at: macAddress)
    case .v6:
      let packet = NDP.advertisement(of: address, at: macAddress, to: sender)
      return EthernetFrame(kind: .ipv6, destination: senderMAC, source: macAddress, payload: packet)
    }
  }
}

extension EthernetFrame {
  /// Returns an unsolicited announcement to all neighbors that an address is now at `macAddress`
  /// (RFC 5227 section 2.3, RFC 4861 section 7.2.6).
  static func announcement(_ address: IPAddress, at macAddress: [UInt8]) -> EthernetFrame {
    switch address.family {
    case .v4:
      let parts = [ARP.request, macAddress, address.octets, ARP.zeroMAC, address.octets]
      return EthernetFrame(
        kind: .arp, destination: ARP.broadcastMAC, source: macAddress,
        payload: Array(parts.joined()))
    case .v6:
      let packet = NDP.advertisement(of: address, at: macAddress, to: NDP.allNodes)
      return EthernetFrame(
        kind: .ipv6, destination: NDP.allNodesMAC, source: macAddress, payload: packet)
    }
  }
}

private enum ARP {
  /// A packet begins with "Ethernet, IPv4", the lengths of their addresses, and the operation.
  static let request: [UInt8] = [0, 1, 8, 0, 6, 4, 0, 1]
  static let reply: [UInt8] = [0, 1, 8, 0, 6, 4, 0, 2]
  static let zeroMAC = [UInt8](repeating: 0, count: 6)
  static let broadcastMAC = [UInt8](repeating: 255, count: 6)
}

private enum NDP {
  static let allNodes = IPAddress.v6(IPv6Address(high: 0xFF02 << 48, low: 1))
  static let allNodesMAC: [UInt8] = [0x33, 0x33, 0, 0, 0, 1]
  private static let icmp: UInt8 = 58
  /// The hop limit of neighbor discovery packets. A packet that still has it has crossed no router.
  private static let hopLimit: UInt8 = 255
  private static let solicitationType: UInt8 = 135
  private static let advertisementType: UInt8 = 136
  private static let solicitedFlag: UInt8 = 0x40
  private static let overrideFlag: UInt8 = 0x20
  private static let linkLayerAddressOption: [UInt8] = [2, 1]

  /// Performs the checks of RFC 4861 section 7.1.1 on the fields that the response uses.
  static func isSolicitation(_ packet: [UInt8]) -> Bool {
    guard packet.count >= 64, packet[6...7] == [icmp, hopLimit],
      packet[40...41] == [solicitationType, 0]
    else { return false }
    let end = 40 + Int(packet[4]) << 8 + Int(packet[5])
    return (64...packet.count).contains(end) && end.isMultiple(of: 8)
      && checksum(packet[..<end]) == 0
  }

  static func advertisement(of address: IPAddress, at macAddress: [UInt8], to target: IPAddress)
    -> [UInt8]
  {
    let flags = target == allNodes ? overrideFlag : overrideFlag | solicitedFlag
    let parts: [[UInt8]] = [
      [0x60, 0, 0, 0, 0, 32, icmp, hopLimit], address.octets, target.octets,
      [advertisementType, 0, 0, 0, flags, 0, 0, 0], address.octets, linkLayerAddressOption,
      macAddress,
    ]
    var packet = Array(parts.joined())
    packet.replaceSubrange(42...43, with: checksum(packet[...]).octets)
    return packet
  }

  /// Returns the checksum of both addresses, the message, its length and its protocol (RFC 8200
  /// section 8.1).
  private static func checksum(_ packet: ArraySlice<UInt8>) -> UInt16 {
    var sum = packet.count - 40 + Int(icmp)
    for offset in stride(from: 8, to: packet.count, by: 2) {
      sum += Int(packet[offset]) << 8 | Int(packet[offset + 1])
    }
    while sum > 0xFFFF { sum = sum >> 16 + sum & 0xFFFF }
    return ~UInt16(sum)
  }
}
