public import Base
public import EtcdAPI
public import Protobuf

/// A converter from the protobuf responses of one call to protobuf's JSON mapping, in one pass.
///
/// Zero values are omitted, 64-bit integers are strings, and bytes are base64. The elements of a
/// repeated field must be adjacent and not packed, which holds for every response of the store.
public struct GatewayResponseEncoder: Sendable {
  private struct JSONObjectProgress: Sendable {
    var isEmpty = true
    /// The repeated field whose array is still open, or 0.
    var openArray: UInt32 = 0
  }

  private let message: UInt8
  /// Whether the response is a sequence of lines, each with one `result` or `error`.
  public let isStream: Bool
  /// The state of a response that is converted in parts.
  private var partial: JSONObjectProgress?

  public init(_ route: GatewayRoute) {
    message = route.response
    isStream = route.method.isServerStreaming
  }

  /// Converts a complete message: the body of a unary response, or one line of a stream.
  public func encode(_ bytes: Bytes) throws(ProtobufError) -> Bytes {
    var output = ByteBuffer(capacity: 160 + bytes.count * 2)
    if isStream { output.write("{\"result\":") }
    try Self.writeObject(bytes, message, depth: 0, into: &output)
    if isStream { output.write("}\n") }
    return output.take()
  }

  /// Converts the next part of a long unary response. A part consists of complete top-level fields.
  public mutating func encode(part: Bytes) throws(ProtobufError) -> Bytes {
    var output = ByteBuffer(capacity: 160 + part.count * 2)
    if partial == nil { output.write(UInt8(ascii: "{")) }
    var object = partial ?? JSONObjectProgress()
    try Self.writeFields(part, message, &object, depth: 0, into: &output)
    partial = object
    return output.take()
  }

  /// The last bytes of a response that ends successfully.
  public var ending: Bytes { partial.map { $0.openArray == 0 ? "}" : "]}" } ?? Bytes() }

  // MARK: - Errors

  /// Returns the JSON form of an error: a complete body, or the last line of a stream.
  ///
  /// etcd 3.6 sends only `code` and `message`. Clients written for 3.4 and 3.5, such as Patroni 3,
  /// read `error`, `grpc_code` and `http_code`.
  public static func encode(_ status: EtcdStatus, isStream: Bool) -> Bytes {
    var output = ByteBuffer()
    if isStream {
      output.write("{\"error\":{\"grpc_code\":\(status.code),\"http_code\":\(httpStatus(status))")
    } else {
      output.write("{\"error\":")
      writeString(status.text, into: &output)
    }
    output.write(",\"code\":\(status.code),\"message\":")
    writeString(status.text, into: &output)
    output.write(isStream ? "}}\n" : "}")
    return output.take()
  }

  /// Returns the HTTP status of a gRPC code, as `google/rpc/code.proto` maps it.
  public static func httpStatus(_ status: EtcdStatus) -> UInt16 {
    switch status.code {
    case 0: 200
    case 1: 499
    case 3, 9, 11: 400
    case 4: 504
    case 5: 404
    case 6, 10: 409
    case 7: 403
    case 8: 429
    case 12: 501
    case 14: 503
    case 16: 401
    default: 500
    }
  }

  // MARK: - Messages

  private static func writeObject(
    _ bytes: Bytes, _ message: UInt8, depth: Int, into output: inout ByteBuffer
  ) throws(ProtobufError) {
    // Allow more nesting than in a request, because a response adds levels such as a header or the
    // keys of a range.
    guard depth <= 2 * ProtobufReader.depthMax else { throw .tooDeep(offset: 0) }
    var object = JSONObjectProgress()
    output.write(UInt8(ascii: "{"))
    try writeFields(bytes, message, &object, depth: depth, into: &output)
    if object.openArray != 0 { output.write(UInt8(ascii: "]")) }
    output.write(UInt8(ascii: "}"))
  }

  private static func writeFields(
    _ bytes: Bytes, _ message: UInt8, _ object: inout JSONObjectProgress, depth: Int,
    into output: inout ByteBuffer
  ) throws(ProtobufError) {
    let fields = GatewaySchema.etcd.messages[Int(message)]
    var reader = ProtobufReader(bytes)
    while let tag = try reader.nextField() {
      guard let index = fields.indices.first(where: { fields[$0].number == tag.number }) else {
        try reader.skip(tag)
        continue
      }
      let (kind, omitsZero) = (fields[index].kind, fields[index].label == .single)
      switch kind {
      case .message(let nested):
        let value = try reader.readBytes(tag)
        writeFieldName(fields[index], &object, into: &output)
        try writeObject(value, nested, depth: depth + 1, into: &output)
      case .bytes, .string:
        let value = try reader.readBytes(tag)
        if omitsZero, value.isEmpty { continue }
        writeFieldName(fields[index], &object, into: &output)
        if kind == .string {
          writeString(value.text, into: &output)
        } else {
          output.write(UInt8(ascii: "\""))
          output.write(GatewayBase64.encode(value))
          output.write(UInt8(ascii: "\""))
        }
      case .int64, .uint64, .uint32, .bool, .enumeration:
        let value = try reader.readUInt64(tag)
        if omitsZero, value == 0 { continue }
        writeFieldName(fields[index], &object, into: &output)
        writeVarint(value, as: kind, into: &output)
      }
    }
  }

  /// Writes the name before a value, or a comma within an array.
  private static func writeFieldName(
    _ field: borrowing GatewaySchema.Field, _ object: inout JSONObjectProgress,
    into output: inout ByteBuffer
  ) {
    if object.openArray == field.number { return output.write(UInt8(ascii: ",")) }
    if object.openArray != 0 { output.write(UInt8(ascii: "]")) }
    if !object.isEmpty { output.write(UInt8(ascii: ",")) }
    output.write(UInt8(ascii: "\""))
    output.write(field.name)
    output.write(UInt8(ascii: "\""))
    output.write(UInt8(ascii: ":"))
    if field.label == .repeated { output.write(UInt8(ascii: "[")) }
    object = JSONObjectProgress(
      isEmpty: false, openArray: field.label == .repeated ? field.number : 0)
  }

  // MARK: - Scalars

  private static func writeVarint(
    _ value: UInt64, as kind: GatewaySchema.ProtobufFieldType, into output: inout ByteBuffer
  ) {
    switch kind {
    case .int64, .uint64:
      let isNegative = kind == .int64 && Int64(bitPattern: value) < 0
      output.write(UInt8(ascii: "\""))
      if isNegative { output.write(UInt8(ascii: "-")) }
      writeDecimal(isNegative ? 0 &- value : value, into: &output)
      output.write(UInt8(ascii: "\""))
    case .uint32: writeDecimal(value & 0xFFFF_FFFF, into: &output)
    case .bool: output.write(value == 0 ? "false" : "true")
    case .enumeration(let enumeration):
      let number = Int32(truncatingIfNeeded: value)
      let known = GatewaySchema.etcd.enums[Int(enumeration)].first { $0.number == number }
      output.write(known.map { "\"\($0.name.text)\"" } ?? String(number))
    case .bytes, .string, .message: preconditionFailure("\(kind) is not a varint")
    }
  }

  private static func writeDecimal(_ value: UInt64, into output: inout ByteBuffer) {
    if value >= 10 { writeDecimal(value / 10, into: &output) }
    output.write(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: value % 10))
  }

  private static func writeString(_ string: String, into output: inout ByteBuffer) {
    output.write(UInt8(ascii: "\""))
    for byte in string.utf8 {
      if byte < 0x20 {
        output.write("\\u00" + Hex.encode(Bytes([byte])))
        continue
      }
      if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { output.write("\\") }
      output.write(byte)
    }
    output.write(UInt8(ascii: "\""))
  }
}
