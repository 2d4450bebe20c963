public import Base

/// A network device, with the netlink requests that manage devices and their addresses; see
/// rtnetlink(7).
public struct NetworkLink: Equatable, Sendable {
  public let index: UInt32
  public let mtu: UInt32
  public let isUp: Bool
  public let hardwareAddress: [UInt8]
  /// Nil for other kinds of devices.
  public let vxlan: VXLANSettings?

  private enum MessageType {
    static let newLink: UInt16 = 16
    static let deleteLink: UInt16 = 17
    static let getLink: UInt16 = 18
    static let newAddress: UInt16 = 20
    static let deleteAddress: UInt16 = 21
  }

  /// The kernel's `IFLA_` numbers, and those nested within them.
  private enum AttributeType {
    static let hardwareAddress: UInt16 = 1
    static let name: UInt16 = 3
    static let mtu: UInt16 = 4
    static let bridge: UInt16 = 10
    static let info: UInt16 = 18
    static let namespace: UInt16 = 28
    static let infoKind: UInt16 = 1
    static let infoData: UInt16 = 2
    static let infoPortData: UInt16 = 5
    static let vethPeer: UInt16 = 1
    static let portHairpin: UInt16 = 4
  }

  /// The index of `lo` in every namespace.
  public static let loopbackIndex: UInt32 = 1
  private static let headerBytes = 16
  private static let upFlag: UInt32 = 1
  /// `IFA_F_NODAD`, which skips duplicate address detection. Without it, a new IPv6 address is
  /// unusable for a second.
  private static let noDuplicateCheckFlag: UInt8 = 2

  /// Decodes the reply to `getRequest`.
  public init(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Self.headerBytes)
    mtu = try fields.requiredAttribute(AttributeType.mtu).number()
    index = try message.payload.number(at: 4)
    isUp = try message.payload.number(UInt32.self, at: 8) & Self.upFlag != 0
    hardwareAddress = fields[type: AttributeType.hardwareAddress]?.value.array ?? []
    let info = try fields[type: AttributeType.info]?.nestedAttributes() ?? []
    let isVXLAN = info[type: AttributeType.infoKind]?.text == "vxlan"
    vxlan =
      isVXLAN
      ? try VXLANSettings(info[type: AttributeType.infoData]?.nestedAttributes() ?? []) : nil
  }

  public static func getRequest(named name: String) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.getLink, header: header(), [.init(AttributeType.name, text: name)])
  }

  public static func getRequest(index: UInt32) -> NetlinkMessage {
    NetlinkMessage(type: MessageType.getLink, header: header(index: index))
  }

  /// Returns a request that creates a veth pair, with both ends down. The peer is created in the
  /// network namespace of the descriptor `peerNamespace`, which must be open when the request is
  /// sent.
  public static func addVethRequest(
    named name: String, hardwareAddress: [UInt8], mtu: UInt32, peer: String, peerNamespace: Int32
  ) -> NetlinkMessage {
    let peerFields: [NetlinkAttribute] = [
      .init(AttributeType.name, text: peer), .init(AttributeType.mtu, number: mtu),
      .init(AttributeType.namespace, number: peerNamespace),
    ]
    let peerLink = Bytes(joining: [header(), peerFields.encoded])
    return addLinkRequest(
      "veth", named: name, hardwareAddress: hardwareAddress, mtu: mtu,
      settings: [.init(AttributeType.vethPeer, bytes: peerLink)])
  }

  /// Returns a request that creates a bridge in the down state. The hardware address is explicit,
  /// because it would otherwise change as ports are added and removed.
  public static func addBridgeRequest(
    named name: String, hardwareAddress: [UInt8], mtu: UInt32
  ) -> NetlinkMessage {
    addLinkRequest("bridge", named: name, hardwareAddress: hardwareAddress, mtu: mtu)
  }

  /// Returns a request that creates a VXLAN device, which is down.
  public static func addVXLANRequest(
    named name: String, hardwareAddress: [UInt8], mtu: UInt32, _ settings: VXLANSettings
  ) -> NetlinkMessage {
    addLinkRequest(
      "vxlan", named: name, hardwareAddress: hardwareAddress, mtu: mtu, settings: settings.fields)
  }

  public static func joinBridgeRequest(index: UInt32, bridge: UInt32) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.newLink, header: header(index: index),
      [.init(AttributeType.bridge, number: bridge)])
  }

  /// Returns a request that lets a bridge send a packet back through the port on which it arrived.
  public static func enableHairpinRequest(index: UInt32) -> NetlinkMessage {
    let port = NetlinkAttribute(
      AttributeType.infoPortData, nesting: [.init(AttributeType.portHairpin, number: UInt8(1))])
    return NetlinkMessage(
      type: MessageType.newLink, header: header(index: index),
      [.init(AttributeType.info, nesting: [port])])
  }

  public static func linkUpRequest(index: UInt32) -> NetlinkMessage {
    NetlinkMessage(type: MessageType.newLink, header: header(index: index, setting: upFlag))
  }

  public static func setMTURequest(_ mtu: UInt32, index: UInt32) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.newLink, header: header(index: index),
      [.init(AttributeType.mtu, number: mtu)])
  }

  /// Returns a request that deletes a device with its peer, addresses and routes. It fails with
  /// `Errno.noDevice` if the device does not exist.
  public static func deleteRequest(named name: String) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.deleteLink, header: header(), [.init(AttributeType.name, text: name)])
  }

  public static func addAddressRequest(
    _ address: IPAddress, prefixLength: UInt8, scope: NetworkRoute.Scope, index: UInt32
  ) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.newAddress, flags: [.create, .exclusive],
      header: addressHeader(address.family, prefixLength, scope, index),
      [.init(LinkAddress.localField, address: address)])
  }

  /// The request fails with `Errno.addressUnavailable` if the device does not have the address.
  public static func removeAddressRequest(_ entry: LinkAddress) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.deleteAddress,
      header: addressHeader(entry.address.family, entry.prefixLength, .global, entry.linkIndex),
      [.init(LinkAddress.localField, address: entry.address)])
  }

  /// Encodes a struct ifaddrmsg.
  private static func addressHeader(
    _ family: IPFamily, _ prefixLength: UInt8, _ scope: NetworkRoute.Scope, _ index: UInt32
  ) -> Bytes {
    var header = ByteBuffer()
    header.write([
      family.number, prefixLength, family == .v6 ? noDuplicateCheckFlag : 0, scope.rawValue,
    ])
    header.write(littleEndian: index)
    return header.take()
  }

  private static func addLinkRequest(
    _ kind: String, named name: String, hardwareAddress: [UInt8], mtu: UInt32,
    settings: [NetlinkAttribute] = []
  ) -> NetlinkMessage {
    let info: [NetlinkAttribute] = [
      .init(AttributeType.infoKind, text: kind), .init(AttributeType.infoData, nesting: settings),
    ]
    return NetlinkMessage(
      type: MessageType.newLink, flags: [.create, .exclusive], header: header(),
      [
        .init(AttributeType.name, text: name), .init(AttributeType.mtu, number: mtu),
        .init(AttributeType.hardwareAddress, bytes: Bytes(hardwareAddress)),
        .init(AttributeType.info, nesting: info),
      ])
  }

  /// Writes a struct ifinfomsg: family and kind, index, flags, and which of the flags to change.
  private static func header(index: UInt32 = 0, setting flags: UInt32 = 0) -> Bytes {
    var header = ByteBuffer()
    for word in [0, index, flags, flags] { header.write(littleEndian: word) }
    return header.take()
  }
}
