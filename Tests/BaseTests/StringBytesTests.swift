import Base
import Testing

@Suite struct `Strings as bytes` {
  @Test func `a separator is found even if a combining mark follows it`() {
    let path = "../\u{301}a\u{600}/b"
    #expect(path.split(byte: "/") == ["..", "\u{301}a\u{600}", "b"])
    #expect(path.split(atFirst: "/")?.after == "\u{301}a\u{600}/b")
    #expect(path.split(atLast: "/")?.before == "../\u{301}a\u{600}")
    #expect(path.removingPrefix("../") == "\u{301}a\u{600}/b")
    #expect(path.removingSuffix("/b") == "../\u{301}a\u{600}")
    #expect(path.contains(byte: "/") && path.contains(bytes: "./"))
  }

  @Test func `canonically equivalent strings are not equal as bytes`() {
    let spellings = ["K", "\u{212A}", "a\u{323}\u{307}", "a\u{307}\u{323}"]
    #expect(Set(spellings.map { ByteComparedString($0) }).count == 4)
    #expect(!["Kim"].contains(exactly: "\u{212A}im"))
  }

  @Test func `shell quoting escapes a quote that a combining mark follows`() {
    #expect("a'\u{301}b".shellWord == "'a'\\''\u{301}b'")
    #expect("\u{D4E};b".shellWord == "'\u{D4E};b'")
    #expect("".shellWord == "''")
    #expect("/var/lib".shellWord == "/var/lib")
  }

  @Test(arguments: 0..<UInt64(10)) func `strings compare as their UTF-8 bytes do`(seed: UInt64) {
    var random = PRNG(seed: seed)
    func text(after prefix: String) -> String {
      var text = prefix
      // A short string with spare capacity is stored on the heap.
      if random.randomBelow(3) == 0 { text.reserveCapacity(100) }
      for _ in 0..<random.randomBelow(3) {
        text += ["a", "\0", "é", "e\u{301}", "K", "\u{212A}"][random.randomBelow(6)]
      }
      return text
    }
    for _ in 0..<2000 {
      let prefix = String(repeating: "a", count: random.randomBelow(20))
      let (left, right) = (text(after: prefix), text(after: prefix))
      let (own, others) = (Array(left.utf8), Array(right.utf8))
      #expect(left.hasSameBytes(of: right) == (own == others))
      let order = own == others ? 0 : own.lexicographicallyPrecedes(others) ? -1 : 1
      #expect(left.compareBytes(to: right).signum() == order)
      let part = Array(text(after: "").utf8)
      #expect(Bytes(own).contains(Bytes(part)) == (part.isEmpty || own.firstRange(of: part) != nil))
    }
  }
}
