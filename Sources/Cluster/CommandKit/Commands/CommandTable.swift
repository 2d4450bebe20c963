import Base

/// Chooses a subcommand by its name.
public struct CommandTable: Sendable {
  /// As the user types it: `keelson store`.
  let program: String
  let summary: String
  public let rows: [Command]
  /// The manual's pages, which `help` lists below the commands and prints by their topics.
  public let pages: [ManualPage]
  /// This command is meant where the arguments name none.
  let defaultVerb: String?
  /// These say what to run in place of commands that users know from another tool.
  let substitutes: [String: String]

  public init(
    program: String, summary: String, rows: [Command], pages: [ManualPage] = [],
    defaultVerb: String? = nil, substitutes: [String: String] = [:]
  ) {
    self.program = program
    self.summary = summary
    self.rows = rows
    self.pages = pages
    self.defaultVerb = defaultVerb
    self.substitutes = substitutes
  }

  /// Exit codes: 0 for help, 2 where no such command exists, else the command's own.
  public func run(_ arguments: [String]) -> Int32 {
    let asksForHelp = ["--help", "-h"].contains(arguments.first)
    if arguments.first?.hasPrefix("-") != false, !asksForHelp, let row = defaultVerb.flatMap(find) {
      return row.run(arguments)
    }
    guard let name = arguments.first else {
      say(usage, terminator: "")
      return 0
    }
    let rest = Array(arguments.dropFirst())
    if let row = find(name) { return row.run(rest) }
    switch name {
    case "help", "--help", "-h": return help(on: rest.first)
    default:
      let names = rows.flatMap { [$0.name] + $0.aliases }
      let guess = Spelling.nearest(to: name, among: names).map { "; did you mean \"\($0)\"?" }
      let hint = substitutes[name].map { "; use \($0)" } ?? guess ?? ""
      complain("unknown command \"\(name)\" for \"\(program)\"\(hint)")
      complain("Run '\(program) help' for the list.")
      return 2
    }
  }

  /// A command's flags, then the page of that name; the list where nothing was asked for.
  private func help(on topic: String?) -> Int32 {
    let row = topic.flatMap(find)
    let page = pages.first { $0.topic == topic }
    if row == nil, page == nil {
      if let topic { complain("\(program) has no help on \"\(topic)\"") }
      say(usage, terminator: "")
      return topic == nil ? 0 : 2
    }
    let code = row?.run(["--help"]) ?? 0
    if let page { say((row == nil ? "" : "\n") + page.text, terminator: "") }
    return code
  }

  public func find(_ name: String) -> Command? {
    rows.first { $0.name == name || $0.aliases.contains(name) }
  }

  private var usage: String {
    let commands = rows.filter { !$0.isHidden }.map { row in
      let aliases = row.aliases.isEmpty ? "" : " (also: \(row.aliases.joined(separator: ", ")))"
      return (row.name, row.summary + aliases)
    }
    var text = "\(summary)\n\nUsage: \(program) <command> [flags]\n\n"
    text += Self.list("Commands", commands)
    text += "\n'\(program) <command> --help' tells a command's flags.\n"
    if !pages.isEmpty {
      text += "\n" + Self.list("Manual", pages.map { ($0.topic, $0.title) })
      text += "\n'\(program) help <page>' prints a page of the manual.\n"
    }
    return text
  }

  private static func list(_ title: String, _ entries: [(name: String, text: String)]) -> String {
    "\(title):\n" + TextTable.indented.text(entries.map { [$0.name, $0.text] })
  }
}
