import Base
import JSON
import Objects
import Protobuf

/// Generates protobuf bodies: well-formed encodings of invalid objects, and messages that no
/// encoder would write.
extension RequestMutation {
  mutating func protobuf(_ object: JSONValue) -> Bytes {
    let wellFormed = encoded(object)
    switch random.randomBelow(8) {
    case 0...3: return wellFormed
    case 4: return Bytes(corrupt(wellFormed.array))
    case 5: return wire(object)
    case 6:
      return ProtobufObject.wrapInEnvelope(
        message(depth: 0), apiVersion: object["apiVersion"]?.string ?? "",
        kind: object["kind"]?.string ?? "")
    default:
      return Bytes(
        corrupt([0x6B, 0x38, 0x73, 0] + [0x0A, 4, 0x0A, 2, 0x76, 0x31, 0x12, 2, 0x0A, 0]))
    }
  }

  /// Encodes the object with Keelson's encoder, dropping members until that succeeds.
  private mutating func encoded(_ object: JSONValue) -> Bytes {
    var members = object.object ?? JSONObject()
    while true {
      do throws(ProtobufObjectError) {
        return try ProtobufObject.encode(members)
      } catch {
        guard let last = members.members.last else { return Bytes() }
        members[last.name] = nil
      }
    }
  }

  /// Encodes the object's fields with foreign, repeated and nested fields before and after them.
  private mutating func wire(_ object: JSONValue) -> Bytes {
    let apiVersion = object["apiVersion"]?.string ?? ""
    let kind = object["kind"]?.string ?? ""
    var buffer = ByteBuffer()
    if chance(1, in: 2) { buffer.write(message(depth: 4)) }
    // metadata is the first field of every object.
    if chance(1, in: 2) { buffer.write(bytes: metadata(), field: 1) }
    buffer.write(raw(of: encoded(object)))
    // A repeated singular field, and fields that are unknown or have the wrong type.
    if chance(1, in: 2) { buffer.write(bytes: metadata(), field: 1) }
    for _ in 0..<random.randomBelow(4) { field(into: &buffer, depth: 2) }
    return ProtobufObject.wrapInEnvelope(buffer.take(), apiVersion: apiVersion, kind: kind)
  }

  /// meta/v1 ObjectMeta: name 1, namespace 3, uid 5, labels 11, finalizers 14.
  private mutating func metadata() -> Bytes {
    var meta = ByteBuffer()
    for _ in 0..<1 + random.randomBelow(3) {
      meta.write(string: pick(FuzzObjects.names + ["", "A_B", "\u{0}"]), field: 1)
    }
    if chance(1, in: 3) { meta.write(string: pick(["w", "other", ""]), field: 3) }
    if chance(1, in: 4) { meta.write(varint: random.next(), field: 5) }
    if chance(1, in: 3) {
      var entry = ByteBuffer()
      entry.write(string: pick(["a", "", "A B"]), field: 1)
      if chance(1, in: 2) { entry.write(string: "b", field: 2) }
      if chance(1, in: 4) { field(into: &entry, depth: 3) }
      meta.write(bytes: entry.take(), field: 11)
    }
    if chance(1, in: 4) { meta.write(string: pick(["a.b/c", "x", ""]), field: 14) }
    if chance(1, in: 4) { field(into: &meta, depth: 3) }
    return meta.take()
  }

  /// runtime.Unknown.raw, field 2.
  private func raw(of enveloped: Bytes) -> Bytes {
    guard enveloped.hasPrefix(ProtobufObject.magic) else { return Bytes() }
    var reader = ProtobufReader(enveloped.dropFirst(ProtobufObject.magic.count))
    do throws(ProtobufError) {
      while let tag = try reader.nextField() {
        if tag.number == 2 { return try reader.readBytes(tag) }
        try reader.skip(tag)
      }
    } catch {
      return Bytes()
    }
    return Bytes()
  }

  private mutating func message(depth: Int) -> Bytes {
    var buffer = ByteBuffer()
    for _ in 0..<random.randomBelow(5) { field(into: &buffer, depth: depth) }
    return buffer.take()
  }

  /// A field of any number and type.
  private mutating func field(into buffer: inout ByteBuffer, depth: Int) {
    let number = UInt32(
      pick([1 + random.randomBelow(40), 1 + random.randomBelow(12), 1000, (1 << 29) - 1]))
    switch random.randomBelow(9) {
    case 0: buffer.write(varint: pick([0, 1, random.next(), .max]), field: number)
    case 1: buffer.write(fixed64: random.next(), field: number)
    case 2:
      buffer.write(varint: UInt64(number) << 3 | 5)
      buffer.write(littleEndian: UInt32(truncatingIfNeeded: random.next()))
    case 3: buffer.write(string: pick(["", "a", "x1", "é\u{301}", "2024-01-01"]), field: number)
    case 4: buffer.write(bytes: Bytes([0xFF, 0xFE, 0x80]), field: number)
    case 5 where depth < 6: buffer.write(bytes: message(depth: depth + 1), field: number)
    case 6:
      // A length that exceeds the body or overflows.
      buffer.write(varint: UInt64(number) << 3 | 2)
      buffer.write(varint: pick([1 << 20, 1 << 31, 1 << 62, .max]))
    case 7:
      // Groups and invalid wire types.
      buffer.write(varint: UInt64(number) << 3 | pick([3, 4, 6, 7]))
    default:
      var inner = Bytes()
      for _ in 0..<pick([3, 90, 150]) {
        var outer = ByteBuffer()
        outer.write(bytes: inner, field: number)
        inner = outer.take()
      }
      buffer.write(inner)
    }
  }
}
