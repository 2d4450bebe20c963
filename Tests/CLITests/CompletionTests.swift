import Base
import CommandKit
import Testing

@testable import CLI

@Suite struct `Shell completion` {
  /// Completes the last word of a line, which is empty if the line ends with a space.
  func completion(_ line: String) -> WordCompletion {
    let words = line.split(byte: " ", omittingEmptySubsequences: false).map(String.init)
    return WordCompletion(
      after: words.dropLast(), typed: words.last ?? "", in: Keelson.listedCommands)
  }

  func candidates(_ line: String) -> [String]? {
    if case .candidates(let candidates) = completion(line) { candidates.map(\.word) } else { nil }
  }

  @Test func `every listed command and subcommand is offered, and no internal one`() {
    for (path, _) in Keelson.listedCommands.allCommands {
      let offered = candidates((path.dropLast() + [""]).joined(separator: " ")) ?? []
      #expect(offered.contains(path[path.count - 1]), "\(path)")
      #expect(!offered.contains { $0.hasPrefix("__") || $0 == "supervisor-template" })
    }
  }

  @Test func `completing a dash offers the flags of the innermost subcommand`() {
    #expect(candidates("store get -")?.contains("--prefix") == true)
    #expect(candidates("store lease grant --")?.contains("--prefix") == false)
  }

  @Test func `completion after help offers each command and manual page once`() throws {
    let offered = try #require(candidates("help "))
    #expect(offered.contains("getting-started") && offered.count { $0 == "undo" } == 1)
    #expect(candidates("store help ")?.contains("getting-started") == false)
  }

  @Test(arguments: [
    ("up --members ", ["1", "3", "5"]), ("completion ", ["bash", "zsh", "fish"]),
    ("up --runtime=c", ["--runtime=containers", "--runtime=process"]),
    ("undo --force=", ["--force=true", "--force=false"]), ("up --nodes ", []),
    ("up --unknown=", []), ("unknown ", []), ("up --static-pods ", []), ("get unknown ", []),
  ])
  func `a flag value or an operand is completed by its type`(line: String, expected: [String]) {
    #expect(candidates(line) == expected)
  }

  @Test(arguments: ["apply -f ", "apply -f a.yaml -f b", "restore --yes ", "up --dir=/v"])
  func `file paths are completed by the shell`(line: String) async throws {
    let typed = line.split(byte: " ", omittingEmptySubsequences: false).map(String.init)
    #expect(try await CommandResult(["__complete"] + typed).code == 3)
  }

  @Test func `the value of a flag is not taken for a resource type`() {
    #expect(candidates("get -n pods ")?.contains("deployments") == true)
    #expect(candidates("get pods/web ")?.contains("deployments/") == true)
    #expect(candidates("get -A pods ") == nil)
  }

  @Test func `parsing a partial command line keeps the last value of each flag`() throws {
    let arguments = PartialArguments(
      words("-n a pods --unknown=1 --namespace=b=c -A web -o")[...],
      try #require(Command.history.flags))
    #expect(arguments.values == ["namespace": "b=c"] && arguments.operands == ["pods", "web"])
    #expect(arguments.pendingFlag?.name == "output")
  }

  @Test func `__complete prints the candidates with the typed prefix, and their descriptions`()
    async throws
  {
    let lines = try await CommandResult("__complete und").lines
    #expect(lines == ["undo\tRevert changes, and restore deleted objects."])
  }
}
