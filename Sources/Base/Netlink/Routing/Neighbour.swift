public import Base

/// A permanent neighbour entry, which pairs an IP address with a hardware address on one device;
/// see rtnetlink(7).
public struct Neighbour: Hashable, Sendable {
  public let table: Table
  public let address: IPAddress
  public let hardwareAddress: [UInt8]
  public let linkIndex: UInt32

  /// The raw value is the table's address family.
  public enum Table: UInt8, Sendable {
    /// Maps IPv4 addresses to hardware addresses; see `ip neighbour`.
    case arp = 2
    /// Maps IPv6 addresses to hardware addresses.
    case discovery = 10
    /// Maps hardware addresses to remote tunnel endpoints; see `bridge fdb`.
    case forwarding = 7
  }

  private enum MessageType {
    static let new: UInt16 = 28
    static let delete: UInt16 = 29
    static let get: UInt16 = 30
  }

  /// The kernel's `NDA_` numbers.
  private enum AttributeType {
    static let address: UInt16 = 1
    static let hardwareAddress: UInt16 = 2
  }

  private static let headerBytes = 12
  private static let permanentState: UInt8 = 0x80
  /// Selects the device itself, and not the bridge that it may be a port of.
  private static let selfFlag: UInt8 = 2

  public init(_ table: Table, address: IPAddress, hardwareAddress: [UInt8], linkIndex: UInt32) {
    self.table = table
    self.address = address
    self.hardwareAddress = hardwareAddress
    self.linkIndex = linkIndex
  }

  /// Decodes a reply to `listRequest`. Returns nil for a dynamic entry, or an entry without both
  /// addresses.
  public init?(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Self.headerBytes)
    let header = message.payload
    guard let table = Table(rawValue: header[0]), header[8] & Self.permanentState != 0,
      let address = fields[type: AttributeType.address], [4, 16].contains(address.value.count),
      let hardware = fields[type: AttributeType.hardwareAddress]
    else { return nil }
    self.init(
      table, address: try address.address(), hardwareAddress: hardware.value.array,
      linkIndex: try header.number(at: 4))
  }

  /// Dumps a table's entries for all devices.
  public static func listRequest(_ table: Table) -> NetlinkMessage {
    let header = [table.rawValue] + [UInt8](repeating: 0, count: headerBytes - 1)
    return NetlinkMessage(type: MessageType.get, flags: .dump, header: Bytes(header))
  }

  public var replacement: NetlinkMessage { makeRequest(MessageType.new, [.create, .replace]) }

  /// The request fails with `Errno.notFound` if the entry does not exist.
  public var deletion: NetlinkMessage { makeRequest(MessageType.delete, []) }

  private func makeRequest(_ type: UInt16, _ flags: NetlinkMessage.Flags) -> NetlinkMessage {
    // struct ndmsg
    var header = ByteBuffer()
    header.write([table.rawValue, 0, 0, 0])
    header.write(littleEndian: linkIndex)
    header.write([Self.permanentState, 0, table == .forwarding ? Self.selfFlag : 0, 0])
    return NetlinkMessage(
      type: type, flags: flags, header: header.take(),
      [
        .init(AttributeType.address, address: address),
        .init(AttributeType.hardwareAddress, bytes: Bytes(hardwareAddress)),
      ])
  }
}
