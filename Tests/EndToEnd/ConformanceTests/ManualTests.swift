import Base
import Linux
import Testing

extension Conformance {
  /// Tests the pages in `Sources/Programs/Manual/Pages` through `keelson help`.
  @Suite struct `The manual` {
    private static let root = Repository.root
    private static let directory = "\(root)/Sources/Programs/Manual/Pages"

    /// The path of each page, by topic.
    private static func pages() throws -> [(topic: String, path: String)] {
      try Files.list(directory).filter { $0 != "aliases.txt" }.flatMap { chapter in
        try Files.list("\(directory)/\(chapter)").filter { $0.hasSuffix(".md") }.map { file in
          (
            file == "README.md" ? chapter : String(file.dropLast(3)),
            "\(directory)/\(chapter)/\(file)"
          )
        }
      }
    }

    @Test func `help prints every page, and its list names all of them`() async throws {
      let keelson = try Program.keelson.get()
      let list = try await keelson.run(["help", "--all"])
      let pages = try Self.pages()
      #expect(pages.count > 10)
      for (topic, path) in pages {
        let printed = try await keelson.run(["help", topic])
        #expect(printed.status == 0)
        // `keelson help` omits links and images.
        let lines = try Files.read(path).text.split(separator: "\n").filter { !$0.contains("](") }
        #expect(
          Set(printed.output.split(separator: "\n")).isSuperset(of: lines),
          "build Keelson after you change \(path)")
        #expect(list.output.contains("\n  \(topic) "), "\(topic)")
      }
    }

    @Test func `the overview fits on one screen, and shows how to find the other commands`()
      async throws
    {
      let keelson = try Program.keelson.get()
      let overview = try await keelson.run(["--help"]).output
      let lines = overview.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
      #expect(lines.count <= 50 && lines.allSatisfy { $0.count <= 100 }, "\(overview)")
      #expect(overview.contains("\n  dashboard ") && !overview.contains("supervisor-template"))
      #expect(try await !keelson.run(["hosts", "--help"]).output.contains("__report"))
      for (words, expected) in [
        ("supervisor-template --help", "Usage: keelson supervisor-template"),
        ("dashboard --help", "Usage: keelson dashboard"),
        ("help store snapshot save", "Usage: keelson store snapshot save"),
        ("help --search high availability", "Manual pages:\n  keelson help hosts "),
        ("help --search force-new-cluster", "\n  keelson up "),
        ("help compse", "did you mean \"compose\"?"), ("server", "'keelson init'"),
        ("describe pod", "'kubectl describe'"),
      ] {
        let outcome = try await keelson.run(words.split(separator: " ").map(String.init))
        #expect((outcome.output + outcome.errors).contains(expected), "\(words): \(outcome)")
      }
    }
  }
}
