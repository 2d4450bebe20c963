import Base

/// Builds IPVS requests for a `NetlinkSocket` of `.generic`; see linux/ip_vs.h.
public struct IPVSRequestBuilder: Equatable, Sendable {
  /// The kernel picks the type of a generic family's messages when it loads the family.
  private let type: UInt16

  /// The generic netlink controller, which resolves family names; see linux/genetlink.h.
  private enum GenericNetlinkController {
    static let type: UInt16 = 16
    static let getFamily: UInt8 = 3
    static let typeField: UInt16 = 1
    static let nameField: UInt16 = 2
  }

  private static let getService: UInt8 = 4
  private static let getDestination: UInt8 = 8
  private static let version: UInt8 = 1
  private static let headerBytes = 4

  /// The request that looks up the family. It fails with `Errno.notFound` if the kernel cannot load
  /// IPVS.
  public static var find: NetlinkMessage {
    makeRequest(GenericNetlinkController.type, GenericNetlinkController.getFamily, []) {
      $0.writeAttribute(GenericNetlinkController.nameField, text: "IPVS")
    }
  }

  /// Decodes the reply to `find`.
  public init(_ message: NetlinkMessage) throws(NetlinkError) {
    type = try Self.fields(of: message).requiredAttribute(GenericNetlinkController.typeField)
      .number()
  }

  public var listServices: NetlinkMessage {
    Self.makeRequest(type, Self.getService, .dump) { _ in }
  }

  /// Returns the request that dumps a service's destinations. A missing service has none.
  public func listDestinationsRequest(of key: IPVSService.Key) -> NetlinkMessage {
    Self.makeRequest(type, Self.getDestination, .dump) {
      $0.writeNested(IPVSService.attribute, key.write)
    }
  }

  /// Encodes the commands. The kernel runs them in order, and continues after a failure.
  public func encodeBatch(_ commands: ArraySlice<IPVSCommand>) -> NetlinkBatch {
    var batch = NetlinkBatch()
    for command in commands {
      batch.add(type: type) {
        Self.writeHeader(command.number, into: &$0)
        command.write(into: &$0)
      }
    }
    return batch
  }

  static func fields(of message: NetlinkMessage) throws(NetlinkError) -> [NetlinkAttribute] {
    try message.attributes(after: headerBytes)
  }

  private static func makeRequest(
    _ type: UInt16, _ command: UInt8, _ flags: NetlinkMessage.Flags,
    _ attributes: (inout NetlinkWriter) -> Void
  ) -> NetlinkMessage {
    var writer = NetlinkWriter()
    writeHeader(command, into: &writer)
    attributes(&writer)
    return NetlinkMessage(type: type, flags: flags, header: writer.buffer.take())
  }

  /// Writes a struct genlmsghdr.
  private static func writeHeader(_ command: UInt8, into writer: inout NetlinkWriter) {
    writer.buffer.write(littleEndian: UInt32(version) << 8 | UInt32(command))
  }
}

extension [NetlinkAttribute] {
  /// Reads an address and a port as IPVS sends them: it pads an IPv4 address to 16 bytes.
  func endpoint(_ family: IPFamily, address: UInt16, port: UInt16) throws(NetlinkError)
    -> IPEndpoint
  {
    let padded = try requiredAttribute(address).value.array
    guard let found = IPAddress(octets: padded.prefix(family.addressBytes)) else {
      throw .malformed
    }
    return IPEndpoint(found, port: UInt16(bigEndian: try requiredAttribute(port).number()))
  }
}
