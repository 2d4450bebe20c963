import Foundation
import Testing

/// Applies the rules to this repository.
@Suite struct `The source tree follows the rules` {
  /// Read once for all tests.
  private static let tree = Result {
    (
      sources: try SourceTree.swiftFiles(below: ["Sources", "Bench"]),
      tests: try SourceTree.swiftFiles(below: ["Tests"]),
      table: try SourceTree.table(manifest: SourceTree.text("Package.swift"))
    )
  }
  let sources: [SourceFile]
  let tests: [SourceFile]
  let table: [TargetRow]

  init() throws {
    (sources, tests, table) = try Self.tree.get()
  }

  @Test func `the style checks find the source files`() {
    #expect(sources.count > 10)
    #expect(tests.count > 3)
    #expect(table.contains { $0.name == "Raft" && $0.isPure && $0.imports == ["Base"] })
  }

  @Test func `every Keelson annotation, label and container variable is in the permission table`()
    throws
  {
    let table = try #require(sources.first { $0.path.hasSuffix("/ExtensionKeyPermission.swift") })
    let listed = Set(
      table.lines.joined(separator: " ").split { " \"".contains($0) }.map(String.init))
    let name = try NSRegularExpression(
      pattern:
        #"([a-z.-]+\.keelson\.dev/)|keelson\.dev/([a-z0-9-]*[a-z0-9])(?![a-z0-9-])|"(KEELSON_[A-Z_]+)""#
    )
    var found: Set<String> = []
    for file in sources where file.path.hasPrefix("Sources/") {
      let readsContainers = file.path.hasPrefix("Sources/Kubernetes/")
      for line in file.lines
      where line.includes("keelson.dev/") || readsContainers && line.includes("KEELSON_") {
        for match in name.matches(in: line, range: NSRange(line.startIndex..., in: line)) {
          let groups = (1...3).compactMap { Range(match.range(at: $0), in: line) }
          found.formUnion(groups.map { String(line[$0]) })
        }
      }
    }
    #expect(found.isSuperset(of: ["hosts", "swarm.keelson.dev/", "KEELSON_EXEC_ANY_USER"]))
    #expect(found.subtracting(listed) == [])
  }

  @Test func `imports match the dependencies in the package manifest`() {
    #expect(sources.flatMap { Rules.imports($0, table: table) } == [])
    #expect(Rules.unusedImports(sources, table: table) == [])
  }

  @Test func `no code uses a banned call`() {
    #expect(sources.flatMap { Rules.bannedCalls($0, table: table) } == [])
    #expect(sources.flatMap(Rules.characterOperations) == [])
  }

  @Test func `unsafe code is only in allowed paths, and states its reason`() {
    #expect(sources.flatMap(Rules.unsafety) == [])
  }

  @Test func `files and functions are short`() {
    #expect(
      (sources + tests).filter { !$0.path.hasPrefix("Tests/TidyTests") }
        .flatMap(Rules.sizes) == [])
  }

  @Test func `file names are specific, and task markers name an issue`() {
    #expect((sources + tests).flatMap { Rules.names($0.path) } == [])
    #expect(
      (sources + tests).filter { !$0.path.hasPrefix("Tests/TidyTests") }
        .flatMap(Rules.todos) == [])
  }

  @Test func `messages and the manual use standard terms`() throws {
    let paths = SourceTree.paths(below: "Sources/Programs/Manual/Pages") + ["README.md"]
    let pages = try paths.filter { $0.hasSuffix(".md") }.map {
      SourceFile(path: $0, text: try SourceTree.text($0))
    }
    #expect(pages.count > 50)
    let product = sources.filter { $0.path.hasPrefix("Sources/") && $0.target != "Simulator" }
    #expect((pages + product).flatMap(Rules.wording) == [])
    #expect(product.flatMap(Rules.retiredIdentifiers) == [])
  }

  @Test func `every fixture is used`() throws {
    let scripts = SourceTree.paths(below: "Tests").filter { $0.hasSuffix(".py") } + ["Tests/run"]
    let texts = try tests.flatMap(\.lines) + scripts.map(SourceTree.text)
    let mentions = texts.joined(separator: "\n")
    #expect(Rules.unusedFixtures(SourceTree.paths(below: "Fixtures"), mentions: mentions) == [])
  }

  @Test func `the top level contains only the allowed entries`() throws {
    let names = try FileManager.default.contentsOfDirectory(atPath: SourceTree.root.path)
    let allowed: Set = ["Package.swift", "Sources", "Tests", "Fixtures", "Bench", "README.md"]
    #expect(names.filter { !$0.hasPrefix(".") && !allowed.contains($0) } == [])
  }

  @Test func `CI runs the README's test command`() throws {
    #expect(try SourceTree.text("README.md").contains("\nTests/run\n"))
    #expect(try SourceTree.text(".ci/run").contains("\nexec Tests/run "))
  }
}
