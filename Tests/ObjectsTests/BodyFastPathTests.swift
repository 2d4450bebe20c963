import Base
import JSON
import Testing

@testable import Objects

@Suite struct `Fast paths in the decoding of request bodies` {
  @Test func `a time in the usual layout has the same error as in a complete match`() {
    var random = PRNG(seed: 1)
    let choices = Array("0123456789TtZz:-+.,".utf8)
    for parser in [GoTimeParser.seconds, .micro] {
      for _ in 0..<5_000 {
        var bytes = Array(parser.example.utf8)
        for _ in 0..<random.randomBelow(4) {
          let position = random.randomBelow(bytes.count)
          bytes[position] = choices[random.randomBelow(choices.count)]
        }
        let text = String(decoding: bytes, as: UTF8.self)
        #expect(parser.parseError(in: text) == parser.firstMismatch(in: text))
        guard parser.hasCanonicalLayout(text), let time = WallTime(rfc3339: text) else { continue }
        #expect(time.rfc3339.prefix(19) == text.prefix(19))
      }
    }
  }

  @Test func `nulls are removed in the same way from trees and from text`() throws {
    let type = try #require(Schema.kubernetes.type("core.v1.Pod"))
    var generator = SchemaValueGenerator(schema: .kubernetes, random: PRNG(seed: 1))
    var random = PRNG(seed: 2)
    func withNulls(_ value: JSONValue) -> JSONValue {
      random.randomBelow(20) == 0
        ? .null : value.replacingChildren { .some(withNulls($0)) } ?? value
    }
    func asText(_ value: JSONValue) -> JSONValue {
      let value = value.replacingChildren { .some(asText($0)) } ?? value
      return value.object.map { .object($0.withText) } ?? value
    }
    for round in 0..<200 {
      let pod = generator.object(type, depth: 4)
      guard let tree = withNulls(.object(pod)).object else { continue }
      let text = JSONObject(tree.members.map { .init(name: $0.name, value: asText($0.value)) })
      let expected = type.withoutNulls(tree, dropsEntries: round % 2 == 0)
      #expect(type.withoutNulls(text, dropsEntries: round % 2 == 0).bytes == expected.bytes)
    }
  }

  @Test(arguments: [#"{"f:a":{".":{}}}"#, #"{ "f:a": 1.5 }"#, #"{"f:\u00e9":null}"#, "[1]"])
  func `an embedded value equals its parsed text`(text: String) throws {
    let decoder = MessageDecoder(depth: 0, budget: DecodedValueBudget())
    let decoded = try CustomJSONTypeCodec.decodeEmbeddedValue(Bytes(text), inside: decoder)
    #expect(try decoded.text() == JSONValue(parsing: Bytes(text)).text())
  }

  @Test(arguments: 127...130)
  func `a protobuf body is rejected only above the limit of combining marks`(count: Int) throws {
    let value = JSONValue.string("a" + String(repeating: "\u{301}", count: count))
    let map: JSONValue = ["apiVersion": "v1", "kind": "ConfigMap", "data": ["k": value]]
    let body = try ProtobufObject.encode(#require(map.object))
    #expect(((try? ProtobufObject.decode(body)) == nil) == (count > String.combiningMarksMax))
  }
}
