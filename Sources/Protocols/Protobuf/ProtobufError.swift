/// An error in decoding a protobuf message.
///
/// Offsets count from the start of the outermost message.
public enum ProtobufError: Error, Hashable, Sendable {
  case truncated(offset: Int)
  /// A varint had more than ten bytes or did not fit into 64 bits.
  case badVarint(offset: Int)
  /// Field number 0, or a tag beyond 32 bits.
  case badTag(offset: Int)
  /// Wire type 6 or 7, or an end-group tag without a start.
  case badWireType(UInt8, offset: Int)
  /// A known field has the wrong wire type.
  case unexpectedWireType(UInt8, field: UInt32)
  /// A length prefix reaches beyond its message.
  case lengthOutOfRange(UInt64, offset: Int)
  case invalidUTF8(field: UInt32)
  case tooDeep(offset: Int)
}

extension ProtobufError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .truncated(let offset): "the protobuf message is truncated at byte \(offset)"
    case .badVarint(let offset): "the protobuf integer at byte \(offset) exceeds 64 bits"
    case .badTag(let offset): "invalid protobuf field tag at byte \(offset)"
    case .badWireType(let type, let offset): "invalid protobuf wire type \(type) at byte \(offset)"
    case .unexpectedWireType(let type, let field):
      "protobuf field \(field) has the wrong wire type (\(type))"
    case .lengthOutOfRange(let length, let offset):
      "the field length \(length) at byte \(offset) exceeds the size of the protobuf message"
    case .invalidUTF8(let field): "protobuf field \(field) is not valid UTF-8"
    case .tooDeep(let offset): "protobuf messages are nested too deeply at byte \(offset)"
    }
  }
}
