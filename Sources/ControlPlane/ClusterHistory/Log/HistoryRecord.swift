import Base
import EtcdAPI

/// One change of one object, as it is stored in a segment file and sent to other API servers.
///
/// Layout: the length and the CRC32C of the rest (4 bytes each, little-endian), the operation
/// (1 byte; bit 7 is `isObserved`), the revision and the time in milliseconds (varints), the key
/// and the origin (each after its length), and the body.
struct HistoryRecord: Equatable, Sendable {
  /// The numbers are part of the format.
  enum Operation: UInt8, Sendable {
    case create = 1
    case update = 2
    /// A write of an object that has a deletion timestamp.
    case terminate = 3
    case remove = 4

    /// Whether the object exists afterwards, and is not being deleted.
    var leavesActive: Bool { self == .create || self == .update }
  }

  var operation: Operation
  /// Whether this version was found by listing the store instead of by a watch event. Its author is
  /// then unknown, and it may be older than its revision.
  var isObserved = false
  var revision: Int64
  var time: WallTime
  var key: Bytes
  /// An encoded `WriteOrigin`.
  var origin = Bytes()
  /// The encrypted value; empty for a removal.
  var body = Bytes()

  /// The origin of a version that differs from the previous one only in its `UndoStatusFields` or
  /// its field managers. It is also marked as observed, because the stored format requires that.
  static let statusOrigin = WriteOrigin(storeUser: Bytes(), client: "controller/status")

  private static let observedBit: UInt8 = 0x80

  func encode(into buffer: inout ByteBuffer) {
    let start = buffer.count
    buffer.write(zeros: 8)
    buffer.write(operation.rawValue | (isObserved ? Self.observedBit : 0))
    buffer.write(varint: UInt64(bitPattern: revision))
    buffer.write(varint: UInt64(bitPattern: time.milliseconds))
    buffer.write(prefixed: key)
    buffer.write(prefixed: origin)
    buffer.write(body)
    let content = start + 8..<buffer.count
    buffer.patch(littleEndian: UInt32(content.count), at: start)
    buffer.patch(littleEndian: buffer.checksum(of: content), at: start + 4)
  }

  /// Returns nil if the record is incomplete or corrupted.
  static func read(from reader: inout ByteReader) -> HistoryRecord? {
    do {
      let length = try reader.readInteger(littleEndian: UInt32.self)
      let checksum = try reader.readInteger(littleEndian: UInt32.self)
      var content = ByteReader(try reader.readBytes(Int(length)))
      let flags = try content.readUInt8()
      guard CRC32C.checksum(content.bytes) == checksum,
        let operation = Operation(rawValue: flags & ~observedBit)
      else { return nil }
      return HistoryRecord(
        operation: operation, isObserved: flags & observedBit != 0,
        revision: Int64(clamping: try content.readVarint()),
        time: WallTime(milliseconds: Int64(clamping: try content.readVarint())),
        key: try content.readLengthPrefixed(), origin: try content.readLengthPrefixed(),
        body: try content.readBytes(content.remaining))
    } catch {
      return nil
    }
  }
}
