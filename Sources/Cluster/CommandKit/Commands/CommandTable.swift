import Base

/// A list of subcommands, which selects one by name and runs it.
public struct CommandTable: Sendable {
  /// The words that select this table, such as `keelson store`.
  public let program: String
  let summary: String
  public let rows: [Command]
  /// The subcommand that runs if the arguments name none.
  let defaultVerb: String?
  /// The equivalent commands to suggest for the command names of other tools.
  let substitutes: [String: String]

  public init(
    program: String, summary: String, rows: [Command], defaultVerb: String? = nil,
    substitutes: [String: String] = [:]
  ) {
    self.program = program
    self.summary = summary
    self.rows = rows
    self.defaultVerb = defaultVerb
    self.substitutes = substitutes
  }

  /// Returns the command's exit code, 0 for help, or 2 if there is no such command.
  public func run(_ arguments: [String]) -> Int32 {
    let isHelp = ["--help", "-h"].contains(arguments.first)
    if arguments.first?.hasPrefix("-") != false, !isHelp, let row = defaultVerb.flatMap(find) {
      return row.run(arguments)
    }
    let (name, rest) = (arguments.first ?? "help", Array(arguments.dropFirst()))
    if let row = find(name) { return row.run(rest) }
    guard isHelp || name == "help" else { return reportUnknownCommand(name) }
    guard let topic = rest.first else {
      printOutput(usage, terminator: "")
      return 0
    }
    return find(topic)?.run(rest.dropFirst() + ["--help"]) ?? reportUnknownCommand(topic)
  }

  /// The rows without the internal commands, whose names start with two underscores.
  public var visibleRows: [Command] { rows.filter { !$0.name.hasPrefix("__") } }

  public func find(_ name: String) -> Command? {
    rows.first { $0.name == name || $0.aliases.contains(name) }
  }

  /// The commands that the first words name, such as `store` and `get` for `store get KEY`.
  public func resolve(_ words: ArraySlice<String>) -> [Command] {
    guard let command = words.first.flatMap(find) else { return [] }
    guard case .verbs(let table) = command.syntax else { return [command] }
    return [command] + table.resolve(words.dropFirst())
  }

  private func reportUnknownCommand(_ name: String) -> Int32 {
    let names = visibleRows.flatMap { [$0.name] + $0.aliases }
    let guess = SpellingSuggester.nearest(to: name, among: names).map {
      "; did you mean \"\($0)\"?"
    }
    let hint = substitutes[name].map { "; use \($0)" } ?? guess ?? ""
    printError("unknown command \"\(name)\" for \"\(program)\"\(hint)")
    printError("Run '\(program) help' to list the commands.")
    return 2
  }

  private var usage: String {
    "\(summary)\n\nUsage: \(program) <command> [flags]\n\nCommands:\n"
      + TextTable.indented.text(visibleRows.map(\.listEntry))
      + "\nRun '\(program) <command> --help' for more information about a command.\n"
  }
}
