import Base
import CommandKit
import Testing

@testable import CLI

@Suite struct `The command tree` {
  let commands = Keelson.commands.allCommands

  @Test func `no two sibling commands share a name or an alias`() {
    #expect(commands.count > 100)
    let names = commands.flatMap { path, command in
      ([command.name] + command.aliases).map { path.dropLast() + [$0] }
    }
    #expect(Dictionary(grouping: names, by: \.self).filter { $1.count > 1 }.keys.isEmpty)
  }

  @Test func `every usage line names its own command`() {
    for (path, command) in commands where path != ["store", "completion"] {
      let program =
        if case .verbs(let table) = command.syntax { table.program } else { command.flags?.command }
      #expect(program == (["keelson"] + path).joined(separator: " "))
    }
  }

  @Test func `every listed command has a summary, and every flag has a description`() {
    for (path, command) in Keelson.listedCommands.allCommands {
      #expect(command.summary.first?.isUppercase == true && command.summary.last == ".", "\(path)")
      #expect(command.flags?.flags.filter(\.help.isEmpty).map(\.name) ?? [] == [], "\(path)")
    }
  }

  @Test func `no command deletes data or skips a confirmation by default`() throws {
    let switches = commands.flatMap { path, command in
      (command.flags?.flags ?? []).filter {
        ["force", "yes", "purge", "overwrite"].contains($0.name)
      }
      .map { (path: path, flag: $0) }
    }
    #expect(switches.count > 10)
    for (path, flag) in switches { #expect(["", "false"].contains(flag.defaultText), "\(path)") }
  }

  @Test func `a suggestion for another tool's command names a command that exists`() {
    for (name, advice) in CommandGroup.substitutes {
      #expect(Keelson.commands.find(name) == nil, "\(name)")
      for quoted in advice.split(byte: "'") where quoted.hasPrefix("keelson ") {
        let arguments = words(String(quoted)).dropFirst()
        let path = Keelson.commands.resolve(arguments)
        #expect(
          arguments.first == "help" || path.last?.flags != nil || path.count == arguments.count,
          "\(quoted)")
      }
    }
  }

  @Test(arguments: [
    ("statsu", #"did you mean "status"?"#), ("describe pod", "'kubectl describe'"),
    ("server", "'keelson init'"), ("store delete a", "'keelson store del'"),
    ("help compse", #"did you mean "compose"?"#), ("help store nothing", "--search store nothing"),
    ("completion", "bash, zsh or fish"), ("completion csh", "bash, zsh or fish"),
    ("version extra", #"unexpected argument "extra""#),
  ])
  func `a usage error exits with 2 and prints advice to standard error`(
    line: String, advice: String
  )
    async throws
  {
    let result = try await CommandResult(line)
    #expect(result.code == 2 && result.output == "")
    #expect(result.errors.contains(advice))
  }
}
