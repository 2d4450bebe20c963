import Base

/// A node's sign of life, with its stand on each address for which it is chosen.
///
/// Beats are Ethernet frames on the link of those addresses. So they try the very way that clients
/// take, and no firewall has to be opened. They bear no signature, since whoever can send one can
/// also take the address by ARP.
public struct LoadBalancerHeartbeat: Equatable, Sendable {
  let node: String
  let statuses: [AddressStatus]

  struct AddressStatus: Equatable, Sendable {
    let address: IPAddress
    /// The term of the record by which the node goes.
    let term: Int64
    let isHolder: Bool
  }

  /// A multicast address of the locally administered kind, which other hosts' devices ignore.
  public static let group: [UInt8] = [0x03, 0x6B, 0x65, 0x65, 0x6C, 0x01]
  /// Other programs may use the same EtherType. The digit is the version of the format.
  private static let magic = Bytes("keelson1")
  /// This many fit into 1,280 bytes beside the longest name of a node.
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
  /// Returns nil for a frame that is no beat. Bytes behind the last stand are padding.
  init?(_ frame: EthernetFrame) {
    var reader = ByteReader(Bytes(frame.payload))
    do {
      guard frame.kind == .heartbeat, try reader.readBytes(Self.magic.count) == Self.magic else {
        return nil
      }
      let node = try reader.readPrefixed().text
      var statuses: [AddressStatus] = []
      for _ in 0..<(try reader.readVarint()) {
        guard let address = IPAddress(octets: try reader.readPrefixed().array),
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
