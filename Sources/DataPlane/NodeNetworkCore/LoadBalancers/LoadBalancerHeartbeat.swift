import Base

/// A node's heartbeat, with its status for each load balancer IP for which it is listed.
///
/// Heartbeats are Ethernet frames on the link of those addresses, so they test the path that
/// clients use and need no firewall rule. They are not signed, because anyone who can send one can
/// also take over the address with ARP.
public struct LoadBalancerHeartbeat: Equatable, Sendable {
  let node: String
  let statuses: [AddressStatus]

  struct AddressStatus: Equatable, Sendable {
    let address: IPAddress
    /// The `term` of the sender's `LoadBalancerAddressRecord` for the address.
    let term: Int64
    let isHolder: Bool
  }

  /// A locally administered multicast address, which the devices of other hosts ignore.
  public static let group: [UInt8] = [0x03, 0x6B, 0x65, 0x65, 0x6C, 0x01]
  /// The prefix that identifies a heartbeat, because other programs may use the same EtherType. The
  /// digit is the version of the format.
  private static let magic = Bytes("keelson1")
  /// The number of statuses that fit in 1,280 bytes together with the longest node name.
  private static let statusesPerFrame = 32

  func frames(from macAddress: [UInt8]) -> [EthernetFrame] {
    stride(from: 0, to: statuses.count, by: Self.statusesPerFrame).map { start in
      let part = statuses[start...].prefix(Self.statusesPerFrame)
      var buffer = ByteBuffer()
      buffer.write(Self.magic)
      buffer.write(prefixed: Bytes(node))
      buffer.write(varint: UInt64(part.count))
      for status in part {
        buffer.write(prefixed: Bytes(status.address.octets))
        buffer.write(varint: UInt64(status.term))
        buffer.write(varint: status.isHolder ? 1 : 0)
      }
      return EthernetFrame(
        kind: .heartbeat, destination: Self.group, source: macAddress, payload: buffer.bytes.array)
    }
  }
}

extension LoadBalancerHeartbeat {
  /// Returns nil if the frame is not a heartbeat. Bytes after the last status are padding.
  init?(_ frame: EthernetFrame) {
    var reader = ByteReader(Bytes(frame.payload))
    do {
      guard frame.kind == .heartbeat, try reader.readBytes(Self.magic.count) == Self.magic else {
        return nil
      }
      let node = try reader.readLengthPrefixed().text
      var statuses: [AddressStatus] = []
      for _ in 0..<(try reader.readVarint()) {
        guard let address = IPAddress(octets: try reader.readLengthPrefixed().array),
          let term = Int64(exactly: try reader.readVarint())
        else { return nil }
        statuses.append(
          AddressStatus(address: address, term: term, isHolder: try reader.readVarint() != 0))
      }
      self.init(node: node, statuses: statuses)
    } catch {
      return nil
    }
  }
}
