import Base
import JSON
import Testing

private func share(_ text: String, _ subtrees: inout SubtreeInterner) throws -> JSONValue {
  try JSONValue(parsing: Bytes(text), sharing: &subtrees)
}

private let container = #"{"name":"main","image":"registry.k8s.io/pause:3.10","args":["a{","b]"]}"#

/// Returns the memory address of an object's members.
private func address(_ value: JSONValue?) -> UInt? {
  value?.object?.members.withUnsafeBufferPointer { UInt(bitPattern: $0.baseAddress) }
}

@Suite struct `Sharing subtrees` {
  @Test func `a subtree common to two texts is stored once`() throws {
    var subtrees = SubtreeInterner(below: ["containers", "labels"])
    let labels = #"{"app.kubernetes.io/name":"web"}"#
    let texts = [1, 2].map {
      #"{"n":\#($0),"labels":\#(labels),"containers":[ \#(container) ],"other":[\#(container)]}"#
    }
    let first = try share(texts[0], &subtrees)
    let second = try share(texts[1], &subtrees)
    #expect(second == (try JSONValue(parsing: Bytes(texts[1]))))
    #expect(address(first["labels"]) == address(second["labels"]))
    #expect(address(first["containers"]?[0]) == address(second["containers"]?[0]))
    // Members that are not listed for sharing are not shared.
    #expect(address(first["other"]?[0]) != address(second["other"]?[0]))
  }

  @Test func `modifying one value leaves the other unchanged`() throws {
    var subtrees = SubtreeInterner(below: ["containers"])
    let text = #"{"containers":[\#(container)]}"#
    let first = try share(text, &subtrees)
    guard case .object(var changed) = try share(text, &subtrees)["containers"]?[0] else {
      Issue.record("no object")
      return
    }
    changed["image"] = "another"
    #expect(first["containers"]?[0]?["image"] == "registry.k8s.io/pause:3.10")
    #expect(try share(text, &subtrees) == first)
  }

  @Test func `texts that differ in one byte share nothing`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    let first = try share(#"{"labels":{"application":"one","tier":"web"}}"#, &subtrees)
    let second = try share(#"{"labels":{"application":"two","tier":"web"}}"#, &subtrees)
    #expect(first["labels"]?["application"] == "one")
    #expect(second["labels"]?["application"] == "two")
  }

  @Test func `an invalid value is rejected regardless of previously shared subtrees`() throws {
    let broken = [
      #"{"labels":{"application":"one","application":"two"}}"#,
      #"{"labels":{"application":"one","tier":"web"}"#,
      #"{"labels":{"application":"one","tier":"web"]}"#,
      #"{"labels":{"application":"one\u00","tier":"web"}}"#,
      #"{"containers":[{"application":"one","tier":"web"},]}"#,
      #"{"labels":{"application":"one","tier":"web"}}}"#,
      #"{"labels":{"application":"unclosed}}"#,
    ]
    for text in broken {
      var subtrees = SubtreeInterner(below: ["labels", "containers"])
      _ = try share(#"{"labels":{"application":"one","tier":"web"}}"#, &subtrees)
      let alone = #expect(throws: JSONError.self) { try JSONValue(parsing: Bytes(text)) }
      let shared = #expect(throws: JSONError.self) { try share(text, &subtrees) }
      #expect(alone == shared, "\(text)")
      // An error does not discard existing entries.
      _ = try share(#"{"labels":{"application":"one","tier":"web"}}"#, &subtrees)
    }
  }

  @Test func `the depth limit also applies to a shared subtree`() throws {
    func nested(_ levels: Int, _ inner: String) -> String {
      String(repeating: "[", count: levels) + inner + String(repeating: "]", count: levels)
    }
    var subtrees = SubtreeInterner(below: ["labels"])
    let labels = #"{"labels":{"deep":\#(nested(40, "\"a text\""))}}"#
    _ = try share(labels, &subtrees)
    // Two objects and 40 arrays fit below 214 arrays, not below 215.
    #expect(try share(nested(214, labels), &subtrees)[0] != nil)
    #expect(throws: JSONError.self) { try share(nested(215, labels), &subtrees) }
  }

  @Test func `a subtree is retained while a value refers to it, and evicted afterwards`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    func labels(_ number: Int) -> String { #"{"labels":{"application":"number \#(number)"}}"# }
    let first = try share(labels(0), &subtrees)
    for number in 1...50_000 { _ = try share(labels(number), &subtrees) }
    #expect(address(try share(labels(0), &subtrees)["labels"]) == address(first["labels"]))
    #expect(subtrees.count < 6000)
  }

  @Test(arguments: [
    #"{"application":"one","b":[true,null,-0,12]}"#, #"{"application":"caf\u00e9 \/","b":1e3}"#,
    #"{ "application" : "one", "b" : "\"\n" }"#, #"{"application":"café crème","b":0.5}"#,
    "{" + (0..<40).map { #""m\#($0)":1,"# }.joined() + #""application":"one","b":2}"#,
  ])
  func `an object with shared storage behaves like an unshared one`(labels: String) throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    let plain = try JSONValue(parsing: Bytes(labels))
    let edits: [(inout JSONObject) -> Void] = [
      { _ in }, { $0["b"] = nil }, { $0["b"] = 7 }, { $0["new"] = 7 },
      { _ = $0.append(.init(name: "b", value: 7)) }, { $0.removeAll { $0.name == "b" } },
    ]
    for edit in edits {
      var shared = try #require(try share(#"{"labels":\#(labels)}"#, &subtrees)["labels"]?.object)
      var expected = try #require(plain.object)
      edit(&shared)
      edit(&expected)
      for style in [JSONStyle.compact, .indented] {
        #expect(JSONValue.object(shared).text(style) == JSONValue.object(expected).text(style))
      }
      #expect(shared == expected && expected == shared && shared.hashValue == expected.hashValue)
      #expect(shared["application"] == plain["application"] && shared.count == expected.count)
    }
    #expect(subtrees.count == 1)
  }

  @Test func `shared objects with their members in another order are equal`() throws {
    var subtrees = SubtreeInterner(below: ["labels"])
    let first = try share(#"{"labels":{"application":"one","tier":"web"}}"#, &subtrees)
    #expect(first == (try share(#"{"labels":{"tier":"web","application":"one"}}"#, &subtrees)))
    #expect(first != (try share(#"{"labels":{"tier":"wex","application":"one"}}"#, &subtrees)))
  }

  @Test(arguments: 0..<50) func `any value parses the same with and without sharing`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    var subtrees = SubtreeInterner(below: ["a", "b", "c"])
    for _ in 0..<40 {
      let text = Bytes(randomText(&random, depth: 0))
      #expect(
        try JSONValue(parsing: text, sharing: &subtrees).text()
          == JSONValue(parsing: text).text())
    }
  }

  /// The texts have a common prefix, so each is first compared with the previous one.
  @Test(arguments: 0..<20) func `damaged text parses the same with and without sharing`(
    seed: UInt64
  ) {
    var random = PRNG(seed: seed)
    var subtrees = SubtreeInterner(below: ["a"])
    let start = #"{"a":{"long":"\#(String(repeating: "x", count: 130))","#
    let original = Array((start + #""b":[1,{"c":"d\n"},true],"e":{"b":-20,"c":null}}}"#).utf8)
    let damage = Array(#"{}[]",:\ 0.e-bcu"#.utf8) + [0, 0x7F, 0xC3]
    for _ in 0..<500 {
      var text = original
      for _ in 0..<random.randomBelow(3) {
        let address = start.utf8.count + random.randomBelow(text.count - start.utf8.count)
        let inserted = (0..<random.randomBelow(2)).map { _ in
          damage[random.randomBelow(damage.count)]
        }
        text.replaceSubrange(address..<address + random.randomBelow(2), with: inserted)
      }
      let shared = try? JSONValue(parsing: Bytes(text), sharing: &subtrees)
      let alone = try? JSONValue(parsing: Bytes(text))
      // The indented style parses a shared subtree, and the compact one copies its text.
      #expect(shared?.text(.indented) == alone?.text(.indented) && shared?.text() == alone?.text())
      for name in ["b", "c", "e", "x", "d\n"] {
        #expect(shared?["a"]?.object?.contains(name) == alone?["a"]?.object.map { $0[name] != nil })
      }
    }
  }

  @Test func `the fast validity check never accepts a value that the parser rejects`() throws {
    let member = JSONObject.Member(name: "a", value: 1)
    #expect(JSONValue.object(JSONObject(distinct: [member])).isKnownToParse(depthMax: 1))
    let twice = JSONValue.object(JSONObject(distinct: [member, member]))
    #expect(!JSONValue.array([twice]).isKnownToParse(depthMax: 10))
    let deep = (0..<90).reduce(JSONValue.null) { inner, _ in ["a": inner] }
    #expect(deep.isKnownToParse(depthMax: 90) && !deep.isKnownToParse(depthMax: 89))
    #expect(!JSONValue.object(try #require(deep.object).withText).isKnownToParse(depthMax: 89))
  }

  private func randomText(_ random: inout PRNG, depth: Int) -> String {
    let names = ["a", "b", "c", "d", "a longer name", "e\\n{"]
    switch random.randomBelow(depth > 4 ? 2 : 5) {
    case 0: return "\"\(["", "}", "]", "{[", "\\\"}", "\\\\"][random.randomBelow(6)])\""
    case 1: return "\(random.randomBelow(3))"
    case 2:
      let elements = (0..<random.randomBelow(3)).map { _ in randomText(&random, depth: depth + 1) }
      return "[\(elements.joined(separator: ", "))]"
    default:
      let members = names.prefix(random.randomBelow(7)).map {
        "\"\($0)\":\(randomText(&random, depth: depth + 1))"
      }
      return "{\(members.joined(separator: ","))}"
    }
  }

  @Test func `duplicate names are detected in objects with many members`() throws {
    let members = (0..<40).map { #""member \#($0)":\#($0)"# }
    let parsed = try JSONValue(parsing: Bytes("{\(members.joined(separator: ","))}"))
    #expect(parsed.object?.count == 40)
    #expect(parsed["member 39"] == 39)
    for duplicate in [0, 16, 17, 39] {
      let text = Bytes("{\((members + [members[duplicate]]).joined(separator: ","))}")
      #expect(throws: JSONError.self) { try JSONValue(parsing: text) }
      var paths: [String] = []
      let last = try JSONValue(
        parsing: Bytes("{\(members.joined(separator: ",")),\"member \(duplicate)\":-1}"),
        duplicates: &paths)
      #expect(paths == ["member \(duplicate)"])
      #expect(last["member \(duplicate)"] == -1)
      #expect(last.object?.count == 40)
    }
  }
}
