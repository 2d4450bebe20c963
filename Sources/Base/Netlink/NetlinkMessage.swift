public import Base

/// A netlink request or reply; see netlink(7).
///
/// Netlink's own numbers are in the host's byte order, which is little-endian on x86-64 and
/// arm64.
public struct NetlinkMessage: Equatable, Sendable {
  public var type: UInt16
  public var flags: Flags
  /// A reply has the same number as its request.
  public var sequence: UInt32 = 0
  /// The fixed header of the message's family, followed by attributes.
  public var payload: Bytes

  /// The kernel's `NLM_F_` flags.
  public struct Flags: OptionSet, Hashable, Sendable {
    public let rawValue: UInt16

    public init(rawValue: UInt16) {
      self.rawValue = rawValue
    }

    public static let request = Flags(rawValue: 0x1)
    public static let acknowledge = Flags(rawValue: 0x4)
    /// The table changed while it was dumped, so the dump may lack entries.
    public static let dumpInterrupted = Flags(rawValue: 0x10)
    public static let dump = Flags(rawValue: 0x300)
    public static let replace = Flags(rawValue: 0x100)
    public static let exclusive = Flags(rawValue: 0x200)
    public static let create = Flags(rawValue: 0x400)
    public static let append = Flags(rawValue: 0x800)
    /// In an error message: only the header of the failed request is included.
    static let capped = Flags(rawValue: 0x100)
    /// In an error or end-of-dump message: extended acknowledgement attributes are included.
    static let hasExtendedAck = Flags(rawValue: 0x200)
  }

  private static let headerBytes = 16
  private static let errorType: UInt16 = 2
  private static let doneType: UInt16 = 3
  private static let explanationAttribute: UInt16 = 1

  public init(
    type: UInt16, flags: Flags = [], header: Bytes, _ attributes: [NetlinkAttribute] = []
  ) {
    self.type = type
    self.flags = flags
    payload = attributes.isEmpty ? header : Bytes(joining: [header, attributes.encoded])
  }

  public var encoded: Bytes {
    var writer = NetlinkWriter()
    writer.writeMessage(type, flags, sequence: sequence) { $0.buffer.write(payload) }
    return writer.buffer.take()
  }

  public static func decodeAll(in datagram: Bytes) throws(NetlinkError) -> [NetlinkMessage] {
    var messages: [NetlinkMessage] = []
    var rest = datagram
    while !rest.isEmpty {
      let length = Int(try rest.number(UInt32.self))
      guard length >= headerBytes, length <= rest.count else { throw .malformed }
      var message = NetlinkMessage(
        type: try rest.number(at: 4), flags: Flags(rawValue: try rest.number(at: 6)),
        header: rest[headerBytes..<length])
      message.sequence = try rest.number(at: 8)
      messages.append(message)
      rest = rest.dropFirst(aligned: length)
    }
    return messages
  }

  public func attributes(after headerBytes: Int) throws(NetlinkError) -> [NetlinkAttribute] {
    guard payload.count >= headerBytes else { throw .malformed }
    return try NetlinkAttribute.decodeAll(in: payload.dropFirst(headerBytes))
  }

  /// Returns the result of a request (0 or an errno) if this is its final message, and nil
  /// otherwise.
  public func statusCode() throws(NetlinkError) -> Int32? {
    guard type == Self.errorType || type == Self.doneType else { return nil }
    let code = try payload.number(Int32.self)
    return code < 0 ? 0 &- code : 0
  }

  /// Returns the kernel's extended error message (`NLMSGERR_ATTR_MSG`), if any.
  public func extendedErrorMessage() throws(NetlinkError) -> String? {
    guard flags.contains(.hasExtendedAck), try statusCode() != nil else { return nil }
    var start = 4
    if type == Self.errorType {
      start +=
        flags.contains(.capped) ? Self.headerBytes : Int(try payload.number(UInt32.self, at: 4))
    }
    guard start <= payload.count else { throw .malformed }
    let attributes = try NetlinkAttribute.decodeAll(in: payload.dropFirst(aligned: start))
    return attributes[type: Self.explanationAttribute]?.text
  }
}
