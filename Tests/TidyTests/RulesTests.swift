import Testing

/// Tests each rule with a deliberate violation and with correct code, to show that it can fail.
@Suite struct `Source rules detect violations` {
  let table = [
    TargetRow(name: "Raft", isPure: true, imports: ["Base"]),
    TargetRow(name: "Linux", isPure: false, imports: ["Base", "CLinux"]),
  ]

  func file(_ text: String, at path: String = "Sources/Store/Raft/A.swift") -> SourceFile {
    SourceFile(path: path, text: text)
  }

  @Test func `nonstandard terms in identifiers, messages and documentation are violations`() {
    #expect(Rules.retiredIdentifiers(file("let podFolders = 1  // a remedy")).count == 2)
    #expect(Rules.retiredIdentifiers(file(#"json["folder"] = indoors  // `--folder`"#)).isEmpty)
    #expect(Rules.wording(file(#"fail("cannot read the folder")"#)).count == 1)
    #expect(Rules.wording(file(#"fail("cannot read the \(a ? b : folder)", folder)"#)).isEmpty)
    #expect(Rules.wording(file("Two folders.\nThe `old folder` flag.", at: "a.md")).count == 1)
  }

  @Test func `the table of targets in the package manifest is parsed`() throws {
    let manifest = """
      Row("Base", "Base", .pure),
      Row("HTTP", "Protocols", .pure, ["Base"]),
      Row(
        "Server", "Store", .shell,
        [
          "Base", "HTTP",
        ]),
      """
    #expect(
      try SourceTree.table(manifest: manifest) == [
        TargetRow(name: "Base", isPure: true, imports: []),
        TargetRow(name: "HTTP", isPure: true, imports: ["Base"]),
        TargetRow(name: "Server", isPure: false, imports: ["Base", "HTTP"]),
      ])
  }

  @Test func `an import that the package manifest does not list for the target is a violation`() {
    #expect(Rules.imports(file("public import Base\nimport WAL"), table: table).map(\.line) == [2])
  }

  @Test func `a system import in a target without I/O is a violation`() {
    #expect(Rules.imports(file("import Foundation"), table: table).count == 1)
    #expect(
      Rules.imports(file("import Glibc", at: "Sources/Base/Linux/A.swift"), table: table) == [])
  }

  @Test func `an import that no file uses is a violation`() {
    #expect(Rules.unusedImports([file("struct A {}")], table: table).count == 1)
    #expect(Rules.unusedImports([file("import Base")], table: table) == [])
  }

  @Test func `a banned call is a violation, except in comments and strings`() {
    #expect(Rules.bannedCalls(file("let a = try? f()"), table: table) == [])
    #expect(Rules.bannedCalls(file("let a = usleep(1)"), table: table).count == 1)
    #expect(Rules.bannedCalls(file("// not usleep(1)\nlet a = \"usleep(\""), table: table) == [])
    #expect(Rules.bannedCalls(file("fingerprint(a)"), table: table) == [])
    #expect(Rules.bannedCalls(file("fingerprint(print(a))"), table: table).count == 1)
    #expect(Rules.bannedCalls(file("Task { }"), table: table).count == 1)
    #expect(
      Rules.bannedCalls(file("Task { }", at: "Sources/Base/Linux/A.swift"), table: table) == [])
  }

  @Test func `splitting a string by characters is a violation`() {
    #expect(Rules.characterOperations(file(#"path.split(separator: "/")"#)).count == 1)
    #expect(Rules.characterOperations(file(#"path.split(byte: "/")"#)) == [])
  }

  @Test func `unsafe code outside the allowed paths or without a reason is a violation`() {
    #expect(Rules.unsafety(file("let a = unsafe b  // Safety: none")).count == 1)
    #expect(Rules.unsafety(file("let a = unsafe b", at: "Sources/Base/Linux/A.swift")).count == 1)
    let right = file("// Safety: c\nlet a = unsafe b", at: "Sources/Base/Linux/A.swift")
    #expect(Rules.unsafety(right) == [])
    #expect(Rules.unsafety(file("final class A: @unchecked Sendable {}")).count == 1)
  }

  @Test func `a long file, function or comment line is a violation`() {
    let body = Array(repeating: "  let a = 1", count: 70).joined(separator: "\n")
    #expect(Rules.sizes(file("func f() {\n\(body)\n}")).map(\.line) == [1])
    #expect(Rules.sizes(file("init(a: Int) {\n\(body)\n}")).map(\.line) == [1])
    #expect(Rules.sizes(file(String(repeating: "\n", count: 701))).count == 1)
    let short = Array(repeating: "  let a = 1", count: 68).joined(separator: "\n")
    #expect(Rules.sizes(file("func f() {\n\(short)\n}")) == [])
    let comment = "  /// " + String(repeating: "a", count: 94)
    #expect(Rules.sizes(file(comment)) == [])
    #expect(Rules.sizes(file("\n\(comment)a")).map(\.line) == [2])
    let declared = "protocol P {\n  func f()\n}\nstruct S {\n  func g() {\n\(short)\n  }\n}"
    #expect(Rules.sizes(file(declared)) == [])
  }

  @Test func `a vague name, a task marker without an issue and an unused fixture are violations`() {
    #expect(Rules.names("Sources/Base/Base/StringUtil.swift").count == 1)
    #expect(Rules.names("Sources/Base/Base/Deque.swift") == [])
    #expect(Rules.todos(file("// TODO: later")).count == 1)
    #expect(Rules.todos(file("// TODO(ana, #12): later")) == [])
    #expect(Rules.unusedFixtures(["Fixtures/a/b.txt"], mentions: "c.txt").count == 1)
    #expect(Rules.unusedFixtures(["Fixtures/a/b.txt"], mentions: "b.txt") == [])
    #expect(Rules.unusedFixtures(["Fixtures/a/b.txt"], mentions: "Fixtures/a/ab.txt").count == 1)
    #expect(Rules.unusedFixtures(["Fixtures/a/b.txt"], mentions: #"read("b")"#) == [])
  }
}
