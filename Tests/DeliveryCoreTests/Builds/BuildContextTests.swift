import Base
import DeliveryCore
import Testing

@Suite struct BuildContextTests {
  @Test(arguments: [
    ("*.md", "a.md", "docs/a.md"), ("**/*.go", "a.go", "a.gone"), ("**/x", "a/b/x/c", "ax"),
    ("/out/", "out/a", "src/out"), ("./a?", "ab", "a/b"), ("*.py[cod]", "a.pyc", "a.py"),
    ("*\n!src", ".git/HEAD", "src/a"), ("*.md\n! R*.md\nRx.md", "Rx.md", "Ra.md"),
    ("\u{FEFF}a \r\n#b\r\n", "a", "#b"), (#"\*(1)+$"#, "*(1)+$", "a(1)+$"), ("a/**", "a/b/c", "a"),
  ])
  func `ignore patterns match as in Docker`(text: String, ignored: String, included: String) throws
  {
    let rules = try IgnoreRules(text)
    #expect(rules.ignores(ignored))
    #expect(!rules.ignores(included))
  }

  @Test func `an ignored directory is searched only if a negated pattern may match inside it`()
    throws
  {
    let rules = try IgnoreRules("*\n!target/lib*/*.jar")
    let searched = ["target", "target/libs", "target/classes", "tar"].filter(
      rules.mayHaveExceptions)
    #expect(searched == ["target", "target/libs"])
  }

  @Test(arguments: [
    "\u{FEFF}from a\r\nexpose 53/udp 80/tcp 81\r\n", "FROM a\nEXPOSE \\\n# 1\n  80",
    "FROM a AS Base\nEXPOSE 80\nFROM b AS c\nEXPOSE 1\nFROM --platform=x base",
    "FROM a\nARG P=80\nENV A=1 PORT=\"$P\"\nEXPOSE ${PORT}", "FROM a\nENV P 80\nEXPOSE $P",
    "FROM a\nEXPOSE ${P:-80}", "FROM a\nARG GIVEN=1\nEXPOSE $GIVEN",
  ])
  func `the exposed port of the last stage is found`(text: String) throws {
    #expect(try planLastStage(of: text).port == 80)
    #expect(try planLastStage(of: text + "\nFROM scratch").port == nil)
  }

  @Test func `random text never crashes a parser`() {
    let pieces = ["FROM ", "ENV ", "ARG ", "EXPOSE "] + "a*?[]\\/!\n =${:-^é".map(String.init)
    var random = PRNG(seed: 1)
    for _ in 0..<2000 {
      let text = (0..<12).map { _ in pieces[Int(random.next() % UInt64(pieces.count))] }.joined()
      _ = try? IgnoreRules(text).ignores(text)
      #expect((try? planLastStage(of: text))?.port == nil)
    }
  }
}
