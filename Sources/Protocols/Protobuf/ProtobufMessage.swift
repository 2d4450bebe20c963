public import Base

/// A message of the protobuf wire format, proto3 (protobuf.dev, "Encoding").
///
/// Zero values are not written. Unknown fields are skipped. Repeated occurrences of a singular
/// message field are merged; any other singular field keeps its last value.
public protocol ProtobufMessage: Hashable, Sendable {
  init()

  /// Reads fields up to the reader's end. After an error, `self` contains the fields read so far.
  mutating func merge(from reader: inout ProtobufReader) throws(ProtobufError)

  var encodedLength: Int { get }

  func encode(into buffer: inout ByteBuffer)
}

extension ProtobufMessage {
  /// Decodes a message from all of `bytes`. Fields of type bytes share the storage of `bytes`.
  @inlinable
  public init(decoding bytes: Bytes) throws(ProtobufError) {
    self.init()
    var reader = ProtobufReader(bytes)
    try merge(from: &reader)
  }

  @inlinable public var encoded: Bytes {
    var buffer = ByteBuffer(capacity: encodedLength)
    encode(into: &buffer)
    return buffer.take()
  }
}
