import Base
import JSON
import Testing

@Suite struct `The storage of a JSON object` {
  /// The objects grow past the size at which they get an index, and are sometimes held as text.
  @Test(arguments: 0..<10) func `an object behaves like a list of members`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var object = JSONObject()
    var expected: [JSONObject.Member] = []
    for step in 0..<Int64(400) {
      let (previous, previousMembers) = (object, expected)
      let name = "a member with the number \(random.randomBelow(60))"
      let position = expected.firstIndex { $0.name == name }
      let value = JSONValue.number(JSONNumber(step))
      #expect(object.contains(name) == (position != nil))
      #expect(object[name] == position.map { expected[$0].value })
      switch random.randomBelow(6) {
      case 0: object = object.withText
      case 1:
        object[name] = nil
        expected.removeAll { $0.name == name }
      default:
        object[name] = value
        if let position {
          expected[position].value = value
        } else {
          expected.append(JSONObject.Member(name: name, value: value))
        }
      }
      #expect(object.members == expected && previous.members == previousMembers)
      #expect((object == previous) == (expected == previousMembers))
      let reversed = JSONObject(expected.reversed())
      #expect(object == reversed && object.hashValue == reversed.hashValue)
      #expect(JSONObject(expected + expected.prefix(1)).members == expected)
    }
  }

  @Test func `setting a member keeps the storage only if nothing changes`() throws {
    let text = #"{"a":"x","b":[1],"c":{"d":1,"e":2}}"#
    var object = try #require(JSONObject(compactText: Bytes(text)))
    object.recordPassed(check: 1)
    for member in object.members { object[member.name] = member.value }
    #expect(object.hasPassed(check: 1))
    object["c"] = ["e": 2, "d": 1]
    #expect(!object.hasPassed(check: 1))
    #expect(JSONValue.object(object).text() == #"{"a":"x","b":[1],"c":{"e":2,"d":1}}"#)
  }

  @Test func `an integer of any length is parsed exactly`() throws {
    var random = PRNG(seed: 1)
    for count in 0..<200 {
      let digits = (0..<count % 21).map { _ in String(random.randomBelow(10)) }.joined()
      let text = (count % 2 == 0 ? "9" : "-9") + digits
      let value = try JSONValue(parsing: Bytes(text))
      #expect(value.int64 == Int64(text) && value.text() == text)
    }
  }
}
