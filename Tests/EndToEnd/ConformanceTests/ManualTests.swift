import Base
import Linux
import Testing

extension Conformance {
  /// The pages of `Sources/Programs/Manual/Pages`, as a user reads them.
  @Suite struct `The manual` {
    private static let root = Repository.root
    private static let folder = "\(root)/Sources/Programs/Manual/Pages"

    private static func topics() throws -> [String] {
      try Files.list(folder).filter { $0.hasSuffix(".md") }.map { String($0.dropLast(3)) }
        .sorted()
    }

    @Test func `is printed page by page, and its list names them all`() async throws {
      let keelson = try Program.keelson.get()
      let list = try await keelson.run(["help"])
      let topics = try Self.topics()
      #expect(topics.count > 10)
      for topic in topics {
        let page = try Files.read("\(Self.folder)/\(topic).md").text
        let printed = try await keelson.run(["help", topic])
        #expect(printed.status == 0)
        #expect(
          printed.output.hasSuffix(page),
          "run Sources/Programs/Manual/generate.py after a change of \(topic).md")
        #expect(list.output.contains("\n  \(topic) "), "\(topic)")
      }
    }

    /// Every line that begins with `keelson`, joined where a backslash ends it.
    private static func examples(in page: String) -> [[String]] {
      let text = page.split(separator: "\\\n").joined()
      let lines = text.split(separator: "\n").filter { $0.hasPrefix("keelson ") }
      return lines.map { line in
        line.prefix { $0 != "#" }.split(separator: " ").dropFirst().map(String.init)
      }
    }

    /// The help of the command that an example calls: of `store lease` rather than of `store`.
    private static func help(on example: [String], _ keelson: Program) async throws -> String {
      var path: [String] = []
      while true {
        let help = try await keelson.run(path + ["--help"])
        guard help.status == 0 else { return "\(help)" }
        guard path.count < example.count, help.output.contains("\n  \(example[path.count]) ") else {
          return help.output
        }
        path.append(example[path.count])
      }
    }

    @Test func `names commands and flags that there are`() async throws {
      let keelson = try Program.keelson.get()
      var checked = 0
      let pages = try Self.topics().map { "\(Self.folder)/\($0).md" } + ["\(Self.root)/README.md"]
      for path in pages {
        for example in Self.examples(in: try Files.read(path).text) where example.first != "help" {
          let help = try await Self.help(on: example, keelson)
          #expect(help.contains("Usage: keelson \(example[0])"), "\(path): \(example)")
          for flag in example where flag.hasPrefix("-") && flag != "-" {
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
