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

    @Test func `has every page that a release, another page or a message refers to`() async throws {
      let keelson = try Program.keelson.get()
      let released = try Files.read("\(Self.root)/Fixtures/released/manual-pages.txt").text
      let mentioned = try await Program.locate("grep", package: "grep").get().run(
        ["-rhoP", "keelson help \\K[a-z][a-z-]*", "\(Self.root)/Sources", "\(Self.root)/README.md"])
      let topics = Set((released + mentioned.output).split(separator: "\n").map(String.init))
      #expect(topics.count > 80)
      for topic in topics.sorted() {
        let printed = try await keelson.run(["help", topic])
        #expect(printed.status == 0, "\(topic)")
        // A command of the same name must not hide that its page is missing.
        if released.split(separator: "\n").contains(topic[...]) {
          #expect(("\n" + printed.output).contains("\n# "), "\(topic)")
        }
      }
    }

    @Test func `the overview fits on one screen, and shows how to find the other commands`()
      async throws
    {
      let keelson = try Program.keelson.get()
      let overview = try await keelson.run(["--help"]).output
      let lines = overview.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
      #expect(lines.count <= 50 && lines.allSatisfy { $0.count <= 100 }, "\(overview)")
      #expect(overview.contains("\n  dashboard ") && !overview.contains("pod-supervisor"))
      #expect(try await !keelson.run(["hosts", "--help"]).output.contains("__report"))
      for (words, expected) in [
        ("pod-supervisor --help", "Usage: keelson pod-supervisor"),
        ("page --help", "Usage: keelson dashboard"),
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

    /// Returns the arguments of every line that starts with `keelson`, with continuation lines
    /// joined.
    private static func examples(in page: String) -> [[String]] {
      let text = page.split(separator: "\\\n").joined()
      let lines = text.split(separator: "\n").filter { $0.hasPrefix("keelson ") }
      return lines.map { line in
        line.prefix { $0 != "#" }.split(separator: " ").dropFirst().map(String.init)
      }
    }

    /// Returns the help of the innermost command that an example calls, such as `store lease` and
    /// not `store`.
    private static func help(
      on example: [String], _ keelson: Program, cache: inout [[String]: ProgramResult]
    ) async throws -> String {
      var path: [String] = []
      while true {
        let arguments = path.isEmpty ? ["help", "--all"] : path + ["--help"]
        let help = if let known = cache[path] { known } else { try await keelson.run(arguments) }
        cache[path] = help
        guard help.status == 0 else { return "\(help)" }
        guard path.count < example.count, help.output.contains("\n  \(example[path.count]) ") else {
          return help.output
        }
        path.append(example[path.count])
      }
    }

    @Test func `its examples use only commands and flags that exist`() async throws {
      let keelson = try Program.keelson.get()
      var checked = 0
      var cache: [[String]: ProgramResult] = [:]
      var texts = try (Self.pages().map(\.path) + ["\(Self.root)/README.md"]).map {
        ($0, try Files.read($0).text)
      }
      for line in try await keelson.run(["help"]).output.split(separator: "\n") {
        guard line.hasPrefix("  "), let name = line.split(separator: " ").first else { continue }
        let help = try await keelson.run([String(name), "--help"]).output
        texts.append(("\(name) --help", help.replacing("\n  keelson ", with: "\nkeelson ")))
      }
      for (path, text) in texts {
        for example in Self.examples(in: text) where example.first != "help" {
          let help = try await Self.help(on: example, keelson, cache: &cache)
          #expect(help.contains("Usage: keelson \(example[0])"), "\(path): \(example)")
          let flags = example.prefix { !["--", "|", "&&"].contains($0) }
          for flag in flags.flatMap({ $0 == "-it" ? ["-i", "-t"] : [$0] })
          where flag.hasPrefix("-") && flag != "-" {
            let name = String(flag.prefix { $0 != "=" })
            let isKnown = help.contains(" \(name) ") || help.contains(" \(name), ")
            #expect(isKnown, "\(path): \(example) has no \(name)")
            checked += 1
          }
        }
      }
      #expect(checked > 40)
    }
  }
}
