import Base
import JSON
import Testing

@Suite struct `JSON objects that share storage` {
  /// Has few names and values, so that parts are often identical, or differ only in their order.
  private func randomObject(_ random: inout PRNG, depth: Int) -> JSONObject {
    var object = JSONObject()
    for _ in 0..<random.randomBelow(4) {
      let name = ["a", "b", "\u{E9}", "e\u{301}"][random.randomBelow(4)]
      object[name] = randomValue(&random, depth: depth)
    }
    return object
  }

  private func randomValue(_ random: inout PRNG, depth: Int) -> JSONValue {
    let scalars: [JSONValue] = [.null, 1, "\u{E9}", "e\u{301}"]
    switch depth == 0 ? 0 : random.randomBelow(4) {
    case 0: return scalars[random.randomBelow(scalars.count)]
    case 1:
      return .array((0..<random.randomBelow(3)).map { _ in randomValue(&random, depth: depth - 1) })
    case 2: return .object(randomObject(&random, depth: depth - 1).withText)
    default: return .object(randomObject(&random, depth: depth - 1))
    }
  }

  private func bytes(_ object: JSONObject) -> Bytes { Bytes(JSONValue.object(object).text()) }

  @Test func `sharing never changes the encoded object`() {
    var random = PRNG(seed: 1)
    for round in 0..<5000 {
      let original = randomObject(&random, depth: round % 4)
      var edited = original
      edited["a"] = randomValue(&random, depth: 2)
      let reversed = JSONObject(original.members.reversed())
      for model in [randomObject(&random, depth: round % 4), edited, reversed, original.withText] {
        var shared = original
        let isIdentical = shared.shareStorage(with: model)
        #expect(bytes(shared) == bytes(original))
        #expect(!isIdentical || bytes(model) == bytes(original))
      }
      var copy = original
      let isIdentical = copy.shareStorage(with: original)
      #expect(isIdentical)
    }
  }
}
