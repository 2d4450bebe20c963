import Base
import JSON
import Testing

private func share(_ text: String, _ subtrees: inout SubtreeInterner) throws -> JSONValue {
  try JSONValue(parsing: Bytes(text), sharing: &subtrees)
}

/// Returns the memory address of a string's bytes.
private func address(_ value: JSONValue?) -> UInt? {
  value?.string?.utf8.withContiguousStorageIfAvailable { UInt(bitPattern: $0.baseAddress) }
}

@Suite struct `Interning strings` {
  private let uid = "1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed"

  @Test func `a UID common to two objects is stored once`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    let first = try share(#"{"metadata":{"uid":"\#(uid)"}}"#, &subtrees)
    let second = try share(#"{"involvedObject":{"uid":"\#(uid)"}}"#, &subtrees)
    #expect(second["involvedObject"]?["uid"]?.string == uid)
    #expect(address(second["involvedObject"]?["uid"]) == address(first["metadata"]?["uid"]))
    let alone = try JSONValue(parsing: Bytes(#"{"uid":"\#(uid)"}"#))
    #expect(address(alone["uid"]) != address(first["metadata"]?["uid"]))
  }

  @Test func `differently escaped forms of a string share storage`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    let values = try share(
      #"["a text with \"quotes\"","a text with \u0022quotes\u0022"]"#, &subtrees)
    #expect(values[1]?.string == #"a text with "quotes""#)
    #expect(address(values[0]) == address(values[1]))
  }

  /// These collide in the table, which hashes only the first and last eight bytes.
  @Test func `strings that differ only in the middle stay distinct`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    let texts = ["a", "b", "a", "é"].map { "12345678\($0.utf8.count == 1 ? $0 + "." : $0)12345678" }
    for text in texts + texts.reversed() {
      #expect(try share("[\"\(text)\"]", &subtrees)[0]?.string == text)
    }
  }

  @Test func `invalid UTF-8 is rejected even if a similar string is interned`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    _ = try share(#"["12345678..12345678"]"#, &subtrees)
    for wrong: [UInt8] in [[0xFF, 0xFE], [0xC3, 0x28], [0xED, 0xA0]] {
      let text = Array(#"["12345678"#.utf8) + wrong + Array(#"12345678"]"#.utf8)
      #expect(throws: JSONError.self) {
        try JSONValue(parsing: Bytes(text), sharing: &subtrees)
      }
    }
    #expect(try share(#"["12345678..12345678"]"#, &subtrees)[0] == "12345678..12345678")
  }

  /// The lengths straddle the range of interned strings, which starts above `String`'s inline
  /// capacity.
  @Test(arguments: [15, 16, 17, 63, 64, 65]) func `strings of any length are parsed correctly`(
    count: Int
  ) throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    for letter in ["x", "y", "x"] {
      let text = String(repeating: letter, count: count)
      #expect(try share(#"{"\#(text)":"\#(text)"}"#, &subtrees) == [text: .string(text)])
    }
  }

  /// The parser's stacks grow while parsing. Its results must not retain that capacity.
  @Test func `parsed objects and arrays have no excess capacity`() throws {
    let inner = (0..<12).map { #"{"a":\#($0),"b":[\#($0)],"c":{}}"# }.joined(separator: ",")
    let first = try JSONValue(parsing: Bytes(#"{"first":{"list":[\#(inner)]},"second":1}"#))
    let members = try #require(first.object?.members)
    #expect(members.count == 2 && members.capacity <= 3)
    let one = try #require(first["first"]?.object?.members)
    #expect(one.count == 1 && one.capacity <= 2)
    let list = try #require(first["first"]?["list"]?.array)
    #expect(list.count == 12 && list.capacity <= 13)
  }
}
