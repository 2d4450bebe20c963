import Base
import JSON
import Testing

@testable import Objects

/// `MessageEncoder` is the reference. Its own tests compare it with messages from kubectl.
@Suite struct `Converting JSON text to protobuf` {
  private static let kinds = Schema.kubernetes.types.indices.filter {
    Schema.kubernetes.types[$0].hasProtobuf && !Schema.kubernetes.types[$0].kinds.isEmpty
      && Schema.kubernetes.types[$0].jsonForm == .fields
  }

  private func reference(_ json: Bytes, _ typeIndex: Int) throws -> Bytes? {
    let value = try JSONValue(parsing: json)
    return try? MessageEncoder(depth: 0).encodeMessage(
      value, Schema.kubernetes.types[typeIndex], at: "")
  }

  @Test(arguments: 1...UInt64(4))
  func `valid objects of every kind give the same bytes as with MessageEncoder`(seed: UInt64) throws
  {
    var generator = ObjectGenerator(random: PRNG(seed: seed), invalidOneIn: nil)
    for index in Self.kinds {
      let json = Bytes(generator.object(Schema.kubernetes.types[index]).text())
      let expected = try #require(try reference(json, index), "\(json)")
      #expect(MessageTranscoder.message(for: json, typeIndex: index) == expected, "\(json)")
    }
  }

  @Test(arguments: 1...UInt64(4))
  func `unusual and invalid objects give the same result as with MessageEncoder`(seed: UInt64)
    throws
  {
    var generator = ObjectGenerator(random: PRNG(seed: seed), invalidOneIn: 40)
    var rejectedCount = 0
    for index in Self.kinds {
      let type = Schema.kubernetes.types[index]
      let parts = try #require(type.kinds.first).split(separator: "/")
      var text = generator.object(type).text(index % 8 == 0 ? .indented : .compact)
      // The writer never produces these escapes, but other clients of the store do.
      if index % 3 == 0 {
        text = text.split(separator: "/", omittingEmptySubsequences: false).joined(separator: "\\/")
      }
      if index % 5 == 0 {
        text = text.split(separator: "z", omittingEmptySubsequences: false).joined(
          separator: "\\u007a")
      }
      let message = ProtobufObject.message(
        for: Bytes(text), apiVersion: parts.dropLast().joined(separator: "/"),
        kind: String(parts[parts.count - 1]))
      #expect(message == (try reference(Bytes(text), index)), "\(text)")
      if message == nil { rejectedCount += 1 }
    }
    #expect(rejectedCount > 0 && rejectedCount < Self.kinds.count)
  }

  @Test(arguments: 1...UInt64(4))
  func `reusing recent values gives the same bytes as with MessageEncoder`(seed: UInt64) throws {
    var generator = ObjectGenerator(random: PRNG(seed: seed), invalidOneIn: nil)
    var recent: RecentFieldValues? = RecentFieldValues()
    for index in Self.kinds {
      let texts = (0..<2).map { _ in Bytes(generator.object(Schema.kubernetes.types[index]).text())
      }
      // A changed digit leaves most values the same, and gives the others a common prefix.
      let similar = Bytes(texts[0].array.map { $0 == UInt8(ascii: "8") ? UInt8(ascii: "7") : $0 })
      for json in texts + [similar, texts[0]] {
        let message = MessageTranscoder.message(for: json, typeIndex: index, reusing: &recent)
        #expect(message == (try reference(json, index)), "\(json)")
        #expect(try #require(recent).size <= RecentFieldValues.bytesMax)
      }
    }
    #expect(try #require(recent).size > 0)
  }

  @Test(arguments: 1...UInt64(4))
  func `a resourceVersion is added only to metadata that has none`(seed: UInt64) throws {
    var generator = ObjectGenerator(random: PRNG(seed: seed), invalidOneIn: nil)
    var recent: RecentFieldValues? = RecentFieldValues()
    var addedCount = 0
    for index in Self.kinds {
      let type = Schema.kubernetes.types[index]
      var object = try #require(generator.object(type).object)
      let message = MessageTranscoder.message(
        for: object.bytes, typeIndex: index, resourceVersion: "42", reusing: &recent)
      guard case .object("meta.v1.ObjectMeta")? = type.field("metadata")?.type,
        var metadata = object["metadata"]?.object, metadata["resourceVersion"] == Optional.none
      else {
        #expect(message == nil)
        continue
      }
      metadata["resourceVersion"] = "42"
      object["metadata"] = .object(metadata)
      #expect(message == (try reference(object.bytes, index)))
      addedCount += 1
    }
    #expect(addedCount > 0)
  }

  @Test func `an object with a duplicate member is left to MessageEncoder`() throws {
    let index = try #require(Schema.kubernetes.typeIndex("core.v1.Pod"))
    let json: Bytes = #"{"spec":{"nodeName":"a","hostname":"b","nodeName":"c"}}"#
    #expect(MessageTranscoder.message(for: json, typeIndex: index) == nil)
  }

  @Test func `truncated and mutated text never traps`() throws {
    var generator = ObjectGenerator(random: PRNG(seed: 7), invalidOneIn: nil)
    let index = try #require(Schema.kubernetes.typeIndex("core.v1.Pod"))
    for _ in 0..<500 {
      var text = Array(generator.object(Schema.kubernetes.types[index]).text().utf8)
      let offset = Int(generator.random.randomBelow(UInt64(text.count)))
      #expect(MessageTranscoder.message(for: Bytes(text).prefix(offset), typeIndex: index) == nil)
      text[offset] = generator.pick(Array("\"\\{}[],:ntf0 ".utf8))
      _ = MessageTranscoder.message(for: Bytes(text), typeIndex: index)
    }
  }
}

/// Generates objects from their schema, with members in a random order.
private struct ObjectGenerator {
  var random: PRNG
  /// How often a value has the wrong type, or a map has a key that is not plain ASCII.
  let invalidOneIn: UInt64?

  private static let strings: [JSONValue] = [
    "", "a", "a/z", "é", "line\nbreak", "\"", "\\", "<a&b>", "\u{2028}",
    .string(String(repeating: "x", count: 125)), .string(String(repeating: "x", count: 17_000)),
  ]

  mutating func pick<Element>(_ choices: [Element]) -> Element {
    choices[Int(random.randomBelow(UInt64(choices.count)))]
  }

  private mutating func isInvalid() -> Bool {
    invalidOneIn.map { random.randomBelow($0) == 0 } ?? false
  }

  mutating func object(_ type: TypeSchema, depth: Int = 0) -> JSONValue {
    var members = [JSONObject.Member(name: "unknown", value: pick([["a": ["}"]], 1, "a", true]))]
    for field in type.fields
    where depth < 9 && random.randomBelow(UInt64(4 + type.fields.count * depth / 8)) < 3 {
      let value = random.randomBelow(12) == 0 ? .null : value(field.type, depth: depth + 1)
      members.insert(
        .init(name: field.name, value: value),
        at: Int(random.randomBelow(UInt64(members.count + 1))))
    }
    return .object(JSONObject(members))
  }

  private mutating func value(_ type: FieldType, depth: Int) -> JSONValue {
    if isInvalid() { return pick([nil, true, "a", 7, .number(Int64(1) << 40), [], [1], ["a": 1]]) }
    switch type {
    case .string: return pick(Self.strings)
    case .bytes: return pick(["", "YQ==", "YWJj"])
    case .int32, .double: return pick([0, 1, 128, -1, 999_999_999, 2_147_483_647])
    case .int64: return pick([0, 300, -5, .number(Int64.max)])
    case .boolean: return pick([true, false])
    case .any: return embeddedValue()
    case .list(let element):
      return .array((0..<random.randomBelow(3)).map { _ in value(element, depth: depth) })
    case .map(let element):
      var object = JSONObject()
      for _ in 0..<random.randomBelow(4) {
        let key = pick(isInvalid() ? ["é", "e\u{301}x", "\""] : ["", "a", "B", "ab", "a/z", "~"])
        object[key] = random.randomBelow(12) == 0 ? .null : value(element, depth: depth)
      }
      return .object(object)
    case .object(let name):
      return Schema.kubernetes.type(name).map { value($0, depth: depth) } ?? .null
    }
  }

  private mutating func value(_ type: TypeSchema, depth: Int) -> JSONValue {
    switch type.jsonForm {
    case .fields: object(type, depth: depth)
    case .quantity: pick(["500m", "1Gi", 3])
    case .intOrString: pick(["http", 80])
    case .time, .microTime: pick(["2026-01-02T03:04:05Z", "1969-01-02T03:04:05.123456+01:00"])
    case .duration: "1m30s"
    case .any, .anyObject: embeddedValue()
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings: ["type": "string"]
    }
  }

  private mutating func embeddedValue() -> JSONValue {
    pick([
      ["f:a": ["k:{\"name\":\"b\"}": [:]]], ["b": pick(Self.strings), "a": [1, nil]],
      pick(Self.strings), 5,
    ])
  }
}
