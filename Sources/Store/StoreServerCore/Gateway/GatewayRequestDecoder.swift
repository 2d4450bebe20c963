public import Base
import EtcdAPI
import Protobuf

extension GatewayRoute {
  /// The most messages that the body of a streaming request may have.
  public static let messagesMax = 10_000

  /// Converts a JSON request body to encoded protobuf messages.
  ///
  /// A client-streaming method has one message for each JSON object. Any other method has exactly
  /// one: as in etcd, an empty body means `{}`, and input after the first object is ignored.
  public func decodeMessages(in body: Bytes) throws(GatewayRequestError) -> [Bytes] {
    var decoder = GatewayRequestDecoder(body)
    guard method.isClientStreaming else {
      return [try decoder.convertNextMessage(request) ?? Bytes()]
    }
    var messages: [Bytes] = []
    while let message = try decoder.convertNextMessage(request) {
      guard messages.count < Self.messagesMax else {
        throw decoder.scanner.makeError(.tooManyMessages(limit: Self.messagesMax))
      }
      messages.append(message)
    }
    return messages
  }
}

/// A converter from protobuf's JSON mapping to the binary encoding, in one pass.
///
/// Unknown fields and null values are skipped. An unknown enum name is an error, as in etcd 3.5:
/// 3.6 ignores it, which turns a misspelled comparison or permission into a different one.
private struct GatewayRequestDecoder {
  typealias Failure = GatewayRequestError

  var scanner: JSONScanner
  private var output = ByteBuffer()
  private let schema = GatewaySchema.etcd

  init(_ body: Bytes) {
    scanner = JSONScanner(body)
  }

  /// Converts the next JSON object to a protobuf message. Returns nil at the end of the input.
  mutating func convertNextMessage(_ message: UInt8) throws(Failure) -> Bytes? {
    guard scanner.peek() != nil else { return nil }
    output.reserve(128)
    if !scanner.consumeIfNext(word: "null") { try convertObject(message, depth: 0) }
    return output.take()
  }

  private mutating func convertObject(_ message: UInt8, depth: Int) throws(Failure) {
    let depthMax = ProtobufReader.depthMax
    guard depth <= depthMax else { throw scanner.makeError(.tooDeep(limit: depthMax)) }
    guard scanner.consumeIfNext("{") else { throw scanner.expectationError("an object") }
    if scanner.consumeIfNext("}") { return }
    let fields = schema.messages[Int(message)]
    var seen: UInt64 = 0
    var hasOneof = false
    repeat {
      let name = try scanner.readMemberName()
      guard let index = fields.firstIndex(where: { $0.name == name || $0.camelName == name }) else {
        try scanner.skipValue(depth: depth + 1, depthMax: depthMax)
        continue
      }
      let field = fields[index]
      do throws(Failure) {
        guard seen & 1 << index == 0 else { throw scanner.makeError(.duplicateField) }
        seen |= 1 << index
        if scanner.consumeIfNext(word: "null") { continue }
        if field.label == .oneof {
          guard !hasOneof else { throw scanner.makeError(.secondOneofField) }
          hasOneof = true
        }
        try convertField(field, depth: depth)
      } catch {
        throw Failure(
          reason: error.reason, offset: error.offset, field: error.field ?? field.name.text)
      }
    } while try scanner.hasMoreElements(before: "}")
  }

  private mutating func convertField(_ field: GatewaySchema.Field, depth: Int) throws(Failure) {
    guard field.label == .repeated else { return try convertValue(field, depth: depth) }
    guard scanner.consumeIfNext("[") else { throw scanner.expectationError("an array") }
    if scanner.consumeIfNext("]") { return }
    repeat { try convertValue(field, depth: depth) } while try scanner.hasMoreElements(before: "]")
  }

  private mutating func convertValue(_ field: GatewaySchema.Field, depth: Int) throws(Failure) {
    switch field.kind {
    case .int64: write(try readSigned(bitWidth: 64), field)
    case .uint64: write(try readUnsigned(max: .max), field)
    case .uint32: write(try readUnsigned(max: UInt64(UInt32.max)), field)
    case .enumeration(let enumeration): write(try readEnum(enumeration), field)
    case .bool:
      let isTrue = scanner.consumeIfNext(word: "true")
      guard isTrue || scanner.consumeIfNext(word: "false") else {
        throw scanner.expectationError("true or false")
      }
      write(isTrue ? 1 : 0, field)
    case .bytes:
      guard let bytes = GatewayBase64.decode(try scanner.readString()) else {
        throw scanner.makeError(.invalidBase64)
      }
      write(bytes, field)
    case .string:
      let string = try scanner.readString()
      guard string.utf8 != nil else { throw scanner.makeError(.invalidString) }
      write(string, field)
    case .message(let message):
      output.write(varint: UInt64(field.number << 3 | 2))
      let start = output.beginLengthPrefixed()
      try convertObject(message, depth: depth + 1)
      output.endLengthPrefixed(start)
    }
  }

  private mutating func write(_ varint: UInt64, _ field: GatewaySchema.Field) {
    if varint != 0 || field.label != .single { output.write(varint: varint, field: field.number) }
  }

  private mutating func write(_ bytes: Bytes, _ field: GatewaySchema.Field) {
    if !bytes.isEmpty || field.label != .single { output.write(bytes: bytes, field: field.number) }
  }

  /// Reads a signed integer and returns its 64-bit two's complement.
  private mutating func readSigned(bitWidth: UInt64) throws(Failure) -> UInt64 {
    let integer = try scanner.readInteger()
    let limit: UInt64 = 1 << (bitWidth - 1) - (integer.isNegative ? 0 : 1)
    guard integer.magnitude <= limit else { throw scanner.makeError(.integerOutOfRange) }
    return integer.isNegative ? 0 &- integer.magnitude : integer.magnitude
  }

  private mutating func readUnsigned(max: UInt64) throws(Failure) -> UInt64 {
    let integer = try scanner.readInteger()
    guard !integer.isNegative, integer.magnitude <= max else {
      throw scanner.makeError(.integerOutOfRange)
    }
    return integer.magnitude
  }

  private mutating func readEnum(_ enumeration: UInt8) throws(Failure) -> UInt64 {
    guard scanner.isNext("\"") else { return try readSigned(bitWidth: 32) }
    let (name, values) = (try scanner.readString(), schema.enums[Int(enumeration)])
    guard let value = values.first(where: { $0.name == name }) else {
      throw scanner.makeError(.unknownEnumValue(allowed: values.map(\.name.text)))
    }
    return protobufVarint(value.number)
  }
}
