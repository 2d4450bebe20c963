import Base
import EtcdAPI
import Protobuf

/// Writes one response message into a buffer. Writes nothing if no client of this member waits for
/// it.
struct ResponseWriter {
  /// The header that a response carries. As in etcd, it has only the revision inside a Txn, and is
  /// empty in a nested TxnResponse.
  enum HeaderForm {
    case full
    case nested
    case empty
  }

  var buffer = ByteBuffer()
  private let header: ResponseHeader
  var isEnabled = true
  /// The offset at which the current transaction's response starts.
  private var transactionStart = 0
  /// Whether ranges of the current transaction were skipped, so that its response must not be sent.
  private(set) var isTooLarge = false

  /// The buffer size above which a transaction's ranges are no longer written. The limit is needed
  /// because a small transaction can read the same large range thousands of times.
  static let bufferBytesMax = 256 << 20

  /// Creates a writer with an empty buffer. The caller swaps its own buffer in and out, to avoid
  /// copy-on-write.
  init(_ header: ResponseHeader) {
    self.header = header
  }

  mutating func startTransaction() {
    (transactionStart, isTooLarge) = (buffer.count, false)
  }

  /// Returns whether another range of the transaction may be written. The buffer is shared, so a
  /// small response is allowed even if earlier responses have filled it.
  mutating func checkRangeFitsResponse() -> Bool {
    isTooLarge = buffer.count > max(Self.bufferBytesMax, transactionStart + (1 << 20))
    return !isTooLarge
  }

  /// The header is field 1 in all etcd messages.
  mutating func writeHeader(_ revision: Int64, _ form: HeaderForm = .full, field: UInt32 = 1) {
    guard isEnabled else { return }
    switch form {
    case .full:
      var header = self.header
      header.revision = revision
      buffer.write(message: header, field: field)
    case .nested: buffer.write(message: ResponseHeader(revision: revision), field: field)
    case .empty: buffer.write(message: ResponseHeader(), field: field)
    }
  }

  mutating func write(_ number: Int64, field: UInt32) {
    guard isEnabled, number != 0 else { return }
    buffer.write(varint: UInt64(bitPattern: number), field: field)
  }

  mutating func write(_ flag: Bool, field: UInt32) {
    guard isEnabled, flag else { return }
    buffer.write(varint: 1, field: field)
  }

  mutating func write(_ record: LogRecord, field: UInt8) {
    guard isEnabled else { return }
    record.writeKeyValue(into: &buffer, field: field)
  }

  mutating func write(bytes: Bytes, field: UInt32) {
    guard isEnabled else { return }
    buffer.write(bytes: bytes, field: field)
  }

  mutating func write<Message: ProtobufMessage>(message: Message, field: UInt32) {
    guard isEnabled else { return }
    buffer.write(message: message, field: field)
  }

  /// Starts an embedded message, which `endMessage` closes.
  mutating func startMessage(field: UInt8) -> Int {
    guard isEnabled else { return 0 }
    buffer.write(field << 3 | 2)
    return buffer.beginLengthPrefixed()
  }

  mutating func endMessage(_ position: Int) {
    guard isEnabled else { return }
    buffer.endLengthPrefixed(position)
  }
}
