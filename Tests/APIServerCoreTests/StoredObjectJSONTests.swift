import Base
import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `Copying stored JSON into responses` {
  @Test(arguments: 1...UInt64(3))
  func `a known metadata range gives the same bytes as a scan`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let metadata: [JSONValue] = [[:], ["name": "}\""], ["name": "a", "labels": ["b": "c"]]]
    for _ in 0..<100 {
      var members: [JSONObject.Member] = []
      for name in ["apiVersion", "kind", "metadata", "data", "spec"] {
        let value = metadata[Int(random.randomBelow(3))]
        members.insert(
          .init(name: name, value: value), at: Int(random.randomBelow(UInt64(members.count + 1))))
      }
      let object = JSONValue.object(JSONObject(members))
      let text = Bytes(object.text(random.randomBelow(2) == 0 ? .indented : .compact))
      let scanned = try #require(StoredObjectJSON(text))
      let skipped = try #require(StoredObjectJSON(text, knownMetadata: scanned.metadata))
      var (expected, actual) = (ByteBuffer(), ByteBuffer())
      scanned.write(into: &expected, kind: .configMap, revision: 7)
      skipped.write(into: &actual, kind: .configMap, revision: 7)
      #expect(actual.bytes == expected.bytes)
    }
  }
}
