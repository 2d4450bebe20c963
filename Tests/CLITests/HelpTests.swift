import Base
import CommandKit
import Manual
import Testing

@testable import CLI

@Suite struct `keelson help` {
  @Test func `the overview fits on one screen, and names every command except internal ones`() {
    let lines = HelpIndex.overview.split(byte: "\n", omittingEmptySubsequences: false).dropLast()
    #expect(lines.count <= 50 && lines.allSatisfy { $0.count <= 100 })
    let listed = Set(HelpIndex.overview.split { " ,\n".contains($0) }.map(String.init))
    #expect(Keelson.listedCommands.rows.map(\.name).filter { !listed.contains($0) } == [])
    #expect(!listed.contains("supervisor-template") && !listed.contains("__complete"))
  }

  @Test func `the complete list has every command and manual page`() async throws {
    let output = try await CommandResult("help --all").output
    let names = Keelson.listedCommands.rows.map(\.name) + manualPages.map(\.topic) + ["supervise"]
    #expect(names.filter { !output.contains("\n  \($0) ") } == [])
  }

  @Test(arguments: [
    ("", "\n  dashboard "), ("--help", "\n  dashboard "),
    ("up -h", "\nExamples:\n  keelson up "), ("dashboard --help", "Usage: keelson dashboard"),
    ("supervisor-template --help", "Usage: keelson supervisor-template"),
    ("store lease --help", "Usage: keelson store lease <command>"),
    ("help store snapshot save", "Usage: keelson store snapshot save"),
    ("help Getting Started", "# "),
    ("help --search high availability", "Manual pages:\n  keelson help hosts "),
    ("help --search force-new-cluster", "\n  keelson up "),
  ])
  func `a request for help prints to standard output and succeeds`(line: String, text: String)
    async throws
  {
    let result = try await CommandResult(line)
    #expect(result.code == 0 && result.output.contains(text))
  }

  @Test func `a topic that is both a command and a page prints the usage and then the page`()
    async throws
  {
    let output = try await CommandResult("help undo").output
    let usage = try #require(output.firstRange(of: "Usage: keelson undo"))
    #expect(output[usage.upperBound...].contains("\n# Undo changes and deletions\n"))
  }

  @Test func `help with the alias of a manual page prints that page`() async throws {
    let page = try #require(manualPages.first { !$0.aliases.isEmpty })
    #expect(try await CommandResult(["help", page.aliases[0]]).output.hasSuffix(page.text))
  }

  @Test func `internal subcommands are not listed`() async throws {
    let output = try await CommandResult("hosts --help").output
    #expect(output.contains("\n  remove ") && !output.contains("__"))
  }

  @Test func `a search without a result exits with 1`() async throws {
    let result = try await CommandResult("help --search zqxjkv")
    #expect(result.code == 1 && result.output == "")
  }

  @Test(arguments: ["exec web -- ls --help", "store put key -- -h", "get pods"])
  func `a help flag after the operands is passed on to the command`(line: String) {
    #expect(Help.run(ifRequestedBy: words(line)) == nil)
  }
}
