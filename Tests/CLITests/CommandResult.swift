import Base
import CommandKit
import Testing

@testable import CLI

/// The exit code and the output of a command that has run in a child process.
struct CommandResult {
  let code: Int32?
  let output: String
  let errors: String

  var lines: [String] { output.split(byte: "\n").filter { !$0.isEmpty }.map(String.init) }

  init(_ arguments: [String]) async throws {
    let result = try await #require(
      processExitsWith: .success, observing: [\.standardOutputContent, \.standardErrorContent]
    ) { [arguments = arguments as [String]] in
      printError("\n\(Help.run(ifRequestedBy: arguments) ?? Keelson.commands.run(arguments))")
    }
    output = Bytes(result.standardOutputContent).text
    errors = Bytes(result.standardErrorContent).text
    code = errors.split(byte: "\n").last { !$0.isEmpty }.flatMap { Int32($0) }
  }

  init(_ line: String) async throws { try await self.init(words(line)) }
}

func words(_ line: String) -> [String] {
  line.split(byte: " ").filter { !$0.isEmpty }.map(String.init)
}

extension Command {
  /// Nil for a command that has subcommands.
  var flags: FlagSet? {
    if case .arguments(let flags, _) = syntax { flags() } else { nil }
  }
}

extension CommandTable {
  /// The commands of this table and of all nested tables, each with the words that select it.
  var allCommands: [(path: [String], command: Command)] {
    visibleRows.flatMap { row -> [(path: [String], command: Command)] in
      guard case .verbs(let table) = row.syntax else { return [([row.name], row)] }
      return [([row.name], row)] + table.allCommands.map { ([row.name] + $0.path, $0.command) }
    }
  }
}
