public import Base
public import JSON
public import Protobuf

/// An error in decoding an API object from protobuf, or in encoding one.
public enum ProtobufObjectError: Error, Equatable, Sendable {
  /// The bytes do not begin with `k8s` and a zero byte.
  case notEnveloped
  case malformed(ProtobufError)
  /// The schema has no such kind, or it has no protobuf form.
  case unknownKind(apiVersion: String, kind: String)
  /// A field has an invalid value for its type, such as an out-of-range time or invalid JSON.
  case badValue(field: String)
  case tooDeep
  /// The object would have millions of members.
  case tooManyValues
}

/// API objects in Kubernetes' protobuf form (apimachinery runtime/serializer/protobuf): four bytes
/// `k8s\0`, then a runtime.Unknown that names the kind and holds the object's message.
///
/// The schema has the field numbers, so that a kind needs no code of its own.
public enum ProtobufObject {
  /// The prefix of an encoded object.
  public static let magic: Bytes = "k8s\0"

  /// Decodes an object into the JSON that Kubernetes writes. Fields without `omitempty` have zero
  /// values if they are missing from the message.
  public static func decode(_ bytes: Bytes) throws(ProtobufObjectError) -> JSONObject {
    guard !hasTooManyCombiningMarks(bytes) else {
      throw .badValue(field: String.combiningMarksMessage)
    }
    return try decode(bytes, depth: 0, budget: DecodedValueBudget())
  }

  /// Converts the bytes to text only if they have enough consecutive non-ASCII bytes, because the
  /// conversion of invalid UTF-8 is slow. Each mark takes at least two.
  private static func hasTooManyCombiningMarks(_ bytes: Bytes) -> Bool {
    let runMax = 2 * String.combiningMarksMax
    var run = 0
    let end = bytes.firstOffset { byte in
      run = byte < 0x80 ? 0 : run + 1
      return run > runMax
    }
    return end != nil && bytes.text.hasTooManyCombiningMarks
  }

  /// Decodes an object that is inside `depth` messages.
  static func decode(_ bytes: Bytes, depth: Int, budget: DecodedValueBudget)
    throws(ProtobufObjectError)
    -> JSONObject
  {
    guard bytes.hasPrefix(magic) else { throw .notEnveloped }
    let unknown = try RuntimeUnknown(bytes.dropFirst(magic.count))
    guard
      let type = Schema.kubernetes.type(apiVersion: unknown.apiVersion, kind: unknown.kind),
      type.jsonForm == .fields, type.hasProtobuf
    else { throw .unknownKind(apiVersion: unknown.apiVersion, kind: unknown.kind) }
    let content: JSONObject
    do throws(ProtobufObjectError) {
      content = try MessageDecoder(depth: depth, budget: budget).decodeObject(unknown.raw, type)
    } catch {
      // A nested message can only report that it is malformed, so recover the actual cause here.
      if budget.isExhausted { throw .tooManyValues }
      if case .malformed(.tooDeep) = error { throw .tooDeep }
      throw error
    }
    let header: [JSONObject.Member] = [
      .init(name: "kind", value: .string(unknown.kind)),
      .init(name: "apiVersion", value: .string(unknown.apiVersion)),
    ]
    return JSONObject(
      distinct: header + content.members.filter { $0.name != "kind" && $0.name != "apiVersion" })
  }

  /// Encodes an object, which must have its kind and API version. Unknown fields are dropped.
  public static func encode(_ object: JSONObject) throws(ProtobufObjectError) -> Bytes {
    let apiVersion = object["apiVersion"]?.string ?? ""
    let kind = object["kind"]?.string ?? ""
    guard let type = Schema.kubernetes.type(apiVersion: apiVersion, kind: kind),
      type.jsonForm == .fields, type.hasProtobuf
    else { throw .unknownKind(apiVersion: apiVersion, kind: kind) }
    let raw = try MessageEncoder(depth: 0).encodeMessage(.object(object), type, at: kind)
    return wrapInEnvelope(raw, apiVersion: apiVersion, kind: kind)
  }

  /// Encodes an object's valid JSON text as a protobuf message, without the envelope. Returns nil
  /// if the object has no protobuf form.
  public static func message(for json: Bytes, apiVersion: String, kind: String) -> Bytes? {
    guard let index = encodableTypeIndex(apiVersion: apiVersion, kind: kind) else { return nil }
    let type = Schema.kubernetes.types[index]
    if let message = MessageTranscoder.message(for: json, typeIndex: index) { return message }
    let options = JSONOptions(depthMax: .max, bytesMax: .max, duplicateMembers: .lastWins)
    return try? MessageEncoder(depth: 0).encodeMessage(
      JSONValue(parsing: json, options: options), type, at: kind)
  }

  /// Encodes a stored object's text as a message with this revision as its resourceVersion. Returns
  /// nil for unusual text, such as text with white space, which `message(for:)` may still accept.
  public static func message(
    forStored json: Bytes, revision: Int64, of kind: Kind, reusing recent: inout RecentFieldValues?
  ) -> Bytes? {
    guard !kind.isCustom, revision > 0,
      let index = encodableTypeIndex(apiVersion: kind.apiVersion, kind: kind.name)
    else { return nil }
    return MessageTranscoder.message(
      for: json, typeIndex: index, resourceVersion: String(revision), reusing: &recent)
  }

  private static func encodableTypeIndex(apiVersion: String, kind: String) -> Int? {
    guard let index = Schema.kubernetes.typeIndex(apiVersion: apiVersion, kind: kind) else {
      return nil
    }
    let type = Schema.kubernetes.types[index]
    return type.jsonForm == .fields && type.hasProtobuf ? index : nil
  }

  /// Returns the bytes of an envelope that precede a message of `length` bytes.
  public static func envelopeStart(length: Int, apiVersion: String, kind: String) -> Bytes {
    var buffer = ByteBuffer(capacity: 96)
    buffer.write(magic)
    let typeMeta = buffer.beginMessage(field: 1)
    buffer.write(string: apiVersion, field: 1)
    buffer.write(string: kind, field: 2)
    buffer.endPrefixed(at: typeMeta)
    buffer.write(varint: 2 << 3 | 2)
    buffer.write(varint: UInt64(length))
    return buffer.take()
  }

  /// The bytes of an envelope that follow the message: the empty fields 3 and 4.
  public static let envelopeEnd = Bytes([3 << 3 | 2, 0, 4 << 3 | 2, 0])

  public static func wrapInEnvelope(_ raw: Bytes, apiVersion: String, kind: String) -> Bytes {
    Bytes(joining: [
      envelopeStart(length: raw.count, apiVersion: apiVersion, kind: kind), raw, envelopeEnd,
    ])
  }
}

/// The envelope of an encoded object (runtime.Unknown).
private struct RuntimeUnknown {
  var apiVersion = ""
  var kind = ""
  var raw = Bytes()

  init(_ bytes: Bytes) throws(ProtobufObjectError) {
    do throws(ProtobufError) {
      var reader = ProtobufReader(bytes)
      while let field = try reader.nextField() {
        switch field.number {
        case 1:
          var meta = ProtobufReader(try reader.readBytes(field))
          while let field = try meta.nextField() {
            switch field.number {
            case 1: apiVersion = try meta.readString(field)
            case 2: kind = try meta.readString(field)
            default: try meta.skip(field)
            }
          }
        case 2: raw = try reader.readBytes(field)
        default: try reader.skip(field)
        }
      }
    } catch {
      throw .malformed(error)
    }
  }
}

extension ProtobufError {
  /// The error message, as gogo/protobuf words it if it has an equivalent.
  public var goText: String {
    switch self {
    case .truncated, .lengthOutOfRange: "unexpected EOF"
    case .badVarint: "proto: integer overflow"
    case .badTag: "proto: illegal tag"
    case .badWireType(let type, _): "proto: illegal wireType \(type)"
    case .unexpectedWireType(let type, let field):
      "proto: wrong wireType = \(type) for field \(field)"
    case .invalidUTF8(let field): "proto: field \(field) is not UTF-8"
    case .tooDeep: "objects are nested too deeply"
    }
  }
}
