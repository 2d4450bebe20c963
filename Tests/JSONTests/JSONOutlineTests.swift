import Base
import JSON
import Testing

@Suite struct `A JSON outline` {
  @Test func `the outline returns the text of second-level members`() throws {
    let text = Bytes(
      """
      {"kind": "Pod", "metadata": {"uid": "u-1", "labels": {"uid": "no"}, "count": -12},
       "spec": {"uid": null, "list": [1, {"uid": 2}]}, "flat": true}
      """)
    let outline = try #require(JSONMemberOffsets(text))
    #expect(outline["metadata", "uid"] == #""u-1""#)
    #expect(outline["metadata", "labels"] == #"{"uid": "no"}"#)
    #expect(outline["metadata", "count"] == "-12")
    #expect(outline["spec", "uid"] == "null")
    #expect(outline["spec", "list"] == #"[1, {"uid": 2}]"#)
    #expect(outline["labels", "uid"] == nil && outline["kind", "Pod"] == nil)
    #expect(outline["metadata", "name"] == nil)
  }

  @Test(arguments: [
    "", "[]", "7", "{", "{}}", #"{"a":1,}"#, #"{"a" 1}"#, #"{"a":tru}"#, #"{"a":01}"#,
    #"{"a":-}"#, #"{"a":"\x"}"#, #"{"a":"b}"#, "{\"a\":\"\u{1}\"}",
    // Valid JSON that only the full parser supports.
    #"{"a":1.5}"#, #"{"a":1e3}"#, #"{"a":"é"}"#, #"{"a":"\u00e9"}"#,
    #"{"a":{"b":1},"a":{"b":2}}"#, #"{"a":[{"b":{"c":1,"c":2}}]}"#, #"{"a\/b":1}"#,
  ])
  func `unsupported or invalid text has no outline`(text: String) {
    #expect(JSONMemberOffsets(Bytes(text)) == nil)
  }

  /// Any text with an outline must parse as an object with the same members.
  @Test(arguments: 0..<40) func `the outline agrees with the parser`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    var outlined = 0
    for _ in 0..<400 {
      var text = Array(
        #"{"m":{"uid":"a-\"b\\","n":[1,-20,{"c":null}]},"s":{"x":true,"uid":{}},"k":"v"}"#.utf8)
      for _ in 0..<random.randomBelow(3) {
        let position = Int(random.randomBelow(UInt64(text.count)))
        switch random.randomBelow(3) {
        case 0: text.remove(at: position)
        case 1: text[position] = text[Int(random.randomBelow(UInt64(text.count)))]
        default:
          text.insert(Array(#"{}[]",:\ 01.-eu"#.utf8)[Int(random.randomBelow(15))], at: position)
        }
      }
      guard let outline = JSONMemberOffsets(Bytes(text)) else { continue }
      outlined += 1
      let complete = try JSONValue(parsing: Bytes(text))
      for (outer, inner) in [("m", "uid"), ("m", "n"), ("s", "x"), ("s", "uid"), ("k", "v")] {
        let part = try outline[Bytes(outer), Bytes(inner)].map { try JSONValue(parsing: $0) }
        #expect(part == complete[outer]?[inner], "\(Bytes(text))")
      }
    }
    #expect(outlined > 100)
  }
}
