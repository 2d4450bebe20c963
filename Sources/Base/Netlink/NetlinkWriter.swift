public import Base

/// Writes attributes in sequence. Each length is filled in after the content is written.
public struct NetlinkWriter: Sendable {
  /// Headers and the contents of attributes are written here directly.
  public var buffer = ByteBuffer()

  /// Writes an attribute, which must stay under 64 KiB.
  mutating func writeAttribute(_ type: UInt16, _ content: (inout NetlinkWriter) -> Void) {
    let start = buffer.count
    buffer.write(littleEndian: UInt32(0))
    content(&self)
    let length = buffer.count - start
    precondition(length <= UInt16.max, "an attribute is under 64 KiB")
    buffer.patch(littleEndian: UInt32(type) << 16 | UInt32(length), at: start)
    padToAlignment()
  }

  mutating func writeNested(_ type: UInt16, _ attributes: (inout NetlinkWriter) -> Void) {
    writeAttribute(type | NetlinkAttribute.nestedFlag, attributes)
  }

  mutating func writeAttribute(_ type: UInt16, number: some FixedWidthInteger) {
    writeAttribute(type) { $0.buffer.write(littleEndian: number) }
  }

  mutating func writeAttribute(_ type: UInt16, bigEndian number: some FixedWidthInteger) {
    writeAttribute(type, number: number.byteSwapped)
  }

  mutating func writeAttribute(_ type: UInt16, address: IPAddress) {
    switch address {
    case .v4(let address): writeAttribute(type, bigEndian: address.bits)
    case .v6: writeAttribute(type, bigEndian: address.bits)
    }
  }

  mutating func writeAttribute(_ type: UInt16, text: String) {
    writeAttribute(type) {
      $0.buffer.write(text)
      $0.buffer.write(UInt8(0))
    }
  }

  mutating func write(_ attributes: [NetlinkAttribute]) {
    for each in attributes { writeAttribute(each.type) { $0.buffer.write(each.value) } }
  }

  mutating func writeMessage(
    _ type: UInt16, _ flags: NetlinkMessage.Flags, sequence: UInt32,
    _ payload: (inout NetlinkWriter) -> Void
  ) {
    let start = buffer.count
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: type)
    buffer.write(littleEndian: flags.rawValue)
    buffer.write(littleEndian: sequence)
    // The port ID is 0, because the kernel identifies the sender by its socket.
    buffer.write(littleEndian: UInt32(0))
    payload(&self)
    buffer.patch(littleEndian: UInt32(buffer.count - start), at: start)
    padToAlignment()
  }

  /// Messages and attributes each begin at a multiple of four bytes.
  private mutating func padToAlignment() {
    while !buffer.count.isMultiple(of: 4) { buffer.write(UInt8(0)) }
  }
}
