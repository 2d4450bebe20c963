public import Base
public import Netlink

/// The generic netlink requests for the cluster's WireGuard device; linux/wireguard.h.
public struct WireGuardNetlinkFamily: Sendable {
  /// The netlink message type, which the kernel assigns when it loads the module.
  private let type: UInt16

  private enum DeviceField {
    static let name: UInt16 = 2
    static let privateKey: UInt16 = 3
    static let publicKey: UInt16 = 4
    static let port: UInt16 = 6
    static let peers: UInt16 = 8
  }

  private enum PeerField {
    static let publicKey: UInt16 = 1
    static let flags: UInt16 = 3
    static let endpoint: UInt16 = 4
    static let allowedIPs: UInt16 = 9
    static let removeFlag: UInt32 = 1
    static let replaceAllowedIPsFlag: UInt32 = 2
  }

  private enum RangeField {
    static let family: UInt16 = 1
    static let address: UInt16 = 2
    static let prefixLength: UInt16 = 3
  }

  private static let headerBytes = 4

  /// The `CTRL_CMD_GETFAMILY` request. It fails with `Errno.notFound` if the kernel cannot load
  /// WireGuard.
  public static var find: NetlinkMessage {
    NetlinkMessage(type: 16, header: header(command: 3), [.init(2, text: "wireguard")])
  }

  public init(_ message: NetlinkMessage) throws(NetlinkError) {
    guard let field = try message.attributes(after: Self.headerBytes)[type: 1] else {
      throw .malformed
    }
    type = try field.number()
  }

  public var getDevice: NetlinkMessage { request(command: 0, flags: .dump, []) }

  /// Reads the responses to `getDevice`. One peer can continue in the next message.
  public static func parseDevice(in messages: [NetlinkMessage]) throws(NetlinkError)
    -> WireGuardDevice
  {
    var device = WireGuardDevice()
    for message in messages {
      let fields = try message.attributes(after: headerBytes)
      if let key = fields[type: DeviceField.publicKey] {
        device.publicKey = WireGuardKey(bytes: key.value)
      }
      if let port = fields[type: DeviceField.port] { device.port = try port.number(UInt16.self) }
      for entry in try fields[type: DeviceField.peers]?.nestedAttributes() ?? [] {
        let peer = try entry.nestedAttributes()
        guard let bytes = peer[type: PeerField.publicKey]?.value,
          let key = WireGuardKey(bytes: bytes)
        else { throw .malformed }
        var ranges = device.allowedIPs[key] ?? []
        for item in try peer[type: PeerField.allowedIPs]?.nestedAttributes() ?? [] {
          ranges.insert(try parseAllowedIP(item.nestedAttributes()))
        }
        device.allowedIPs[key] = ranges
      }
    }
    return device
  }

  public func makeSetRequest(privateKey: Bytes) -> NetlinkMessage {
    request(command: 1, [.init(DeviceField.privateKey, bytes: privateKey)])
  }

  public func makeSetRequest(port: UInt16) -> NetlinkMessage {
    request(command: 1, [.init(DeviceField.port, number: port)])
  }

  public func request(for change: WireGuardPlan.PeerChange) -> NetlinkMessage {
    let peer: [NetlinkAttribute]
    switch change {
    case .remove(let key):
      peer = [
        .init(PeerField.publicKey, bytes: key.bytes),
        .init(PeerField.flags, number: PeerField.removeFlag),
      ]
    case .set(let key, let endpoint, let allowedIPs):
      peer = [
        .init(PeerField.publicKey, bytes: key.bytes),
        .init(PeerField.flags, number: PeerField.replaceAllowedIPsFlag),
        .init(PeerField.endpoint, bytes: Self.socketAddress(endpoint)),
        .init(PeerField.allowedIPs, nesting: allowedIPs.map(Self.allowedIPAttribute)),
      ]
    }
    return request(command: 1, [.init(DeviceField.peers, nesting: [.init(0, nesting: peer)])])
  }

  private func request(
    command: UInt8, flags: NetlinkMessage.Flags = [], _ fields: [NetlinkAttribute]
  ) -> NetlinkMessage {
    let name = NetlinkAttribute(DeviceField.name, text: OverlayMode.wireguard.deviceName ?? "")
    return NetlinkMessage(
      type: type, flags: flags, header: Self.header(command: command), [name] + fields)
  }

  /// Returns a struct genlmsghdr of version 1.
  private static func header(command: UInt8) -> Bytes { Bytes([command, 1, 0, 0]) }

  /// Returns a struct sockaddr_in.
  private static func socketAddress(_ address: IPv4Address) -> Bytes {
    let bytes = [2, 0] + OverlayMode.wireGuardPort.octets + IPAddress.v4(address).octets
    return Bytes(bytes + [UInt8](repeating: 0, count: 8))
  }

  private static func allowedIPAttribute(_ range: IPRange) -> NetlinkAttribute {
    let family: UInt16 = range.family == .v4 ? 2 : 10
    return NetlinkAttribute(
      0,
      nesting: [
        .init(RangeField.family, number: family), .init(RangeField.address, address: range.first),
        .init(RangeField.prefixLength, number: range.prefixLength),
      ])
  }

  private static func parseAllowedIP(_ fields: [NetlinkAttribute]) throws(NetlinkError) -> IPRange {
    guard let address = try fields[type: RangeField.address]?.address(),
      let length = try fields[type: RangeField.prefixLength]?.number(UInt8.self),
      length <= address.family.addressBits
    else { throw .malformed }
    return IPRange(address, prefixLength: length)
  }
}
