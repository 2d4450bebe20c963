import Base
import Testing

@Suite struct `Strings as bytes` {
  @Test func `a combining mark hides no separator`() {
    let path = "../\u{301}a\u{600}/b"
    #expect(path.split(byte: "/") == ["..", "\u{301}a\u{600}", "b"])
    #expect(path.split(atFirst: "/")?.after == "\u{301}a\u{600}/b")
    #expect(path.split(atLast: "/")?.before == "../\u{301}a\u{600}")
    #expect(path.removingPrefix("../") == "\u{301}a\u{600}/b")
    #expect(path.removingSuffix("/b") == "../\u{301}a\u{600}")
    #expect(path.contains(byte: "/") && path.contains(bytes: "./"))
  }

  @Test func `equivalent spellings differ`() {
    let spellings = ["K", "\u{212A}", "a\u{323}\u{307}", "a\u{307}\u{323}"]
    #expect(Set(spellings.map { ExactString($0) }).count == 4)
    #expect(!["Kim"].contains(exactly: "\u{212A}im"))
  }

  @Test func `a shell word escapes a quote before a combining mark`() {
    #expect("a'\u{301}b".shellWord == "'a'\\''\u{301}b'")
    #expect("\u{D4E};b".shellWord == "'\u{D4E};b'")
    #expect("".shellWord == "''")
    #expect("/var/lib".shellWord == "/var/lib")
  }
}
