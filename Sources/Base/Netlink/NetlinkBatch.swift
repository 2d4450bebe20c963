public import Base

/// Netlink requests that are sent to the kernel in one datagram. They are encoded directly into one
/// buffer, so no allocation is needed per entry.
public struct NetlinkBatch: Sendable {
  private var writer = NetlinkWriter()
  public private(set) var count = 0

  public init() {}

  public var isEmpty: Bool { count == 0 }
  public var bytes: Bytes { writer.buffer.bytes }

  public mutating func add(_ request: NetlinkMessage) {
    add(type: request.type, flags: request.flags) { $0.buffer.write(request.payload) }
  }

  /// `payload` writes the header of the request's family and then its attributes.
  public mutating func add(
    type: UInt16, flags: NetlinkMessage.Flags = [], _ payload: (inout NetlinkWriter) -> Void
  ) {
    count += 1
    writer.writeMessage(type, flags.union(.request), sequence: UInt32(count), payload)
  }
}
