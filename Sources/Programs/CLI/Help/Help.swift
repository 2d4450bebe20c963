import Base
import CLICore
import CommandKit
import Manual

/// `keelson help`, and `--help` directly after a command.
enum Help {
  static let summary = "Show help for a command, or a page of the manual."
  static let productSummary =
    "Keelson is a Kubernetes-compatible orchestrator with an etcd-compatible store, in one binary."

  private static let helpFlags = ["--help", "-h"]

  /// Returns the exit code, or nil if the arguments are not a request for help.
  static func run(ifRequestedBy arguments: [String]) -> Int32? {
    guard let first = arguments.first, first != "help", !helpFlags.contains(first) else {
      return run(Array(arguments.dropFirst()))
    }
    guard let last = arguments.last, helpFlags.contains(last) else { return nil }
    let path = Keelson.commands.resolve(arguments.dropLast())
    return path.count == arguments.count - 1 ? printCommandHelp(path) : nil
  }

  private static func run(_ arguments: [String]) -> Int32 {
    var flags = FlagSet(command: "keelson help", operands: "[COMMAND... | PAGE]")
    flags.declare("all", letter: "a", .boolean, help: "list every command and every manual page")
    flags.declare(
      "search", letter: "s", .text, help: "search the manual and the commands for these words")
    return runCommand(flags, arguments) { values in
      if values.isGiven("search") {
        return printSearchResults([values.text("search")] + values.operands)
      }
      if values.boolean("all") || values.operands == ["manual"] {
        printOutput(HelpIndex.complete, terminator: "")
      } else if values.operands.isEmpty {
        printOutput(HelpIndex.overview, terminator: "")
      } else {
        return printHelp(values.operands)
      }
      return 0
    }
  }

  /// Prints the help of a command, and then the page of the same name.
  private static func printHelp(_ words: [String]) -> Int32 {
    let path = Keelson.commands.resolve(words[...])
    let topic = words.joined(separator: "-").lowercased()
    let page = manualPages.first { $0.topic == topic || $0.aliases.contains(topic) }
    let isCommand = path.count == words.count
    guard isCommand || page != nil else { return reportUnknownTopic(words, topic: topic) }
    let code = isCommand ? printCommandHelp(path) : 0
    if let page { printOutput((isCommand ? "\n" : "") + page.text, terminator: "") }
    return code
  }

  private static func printCommandHelp(_ path: [Command]) -> Int32 {
    guard let command = path.last else { return 0 }
    // A command with subcommands prints its own summary.
    if case .arguments = command.syntax { printOutput(command.summary + "\n") }
    let names = path.map(\.name)
    let code = path[0].run(names.dropFirst() + ["--help"])
    if let examples = CommandExamples.byCommand[names.joined(separator: " ")] {
      let rows = examples.map { ["keelson " + $0.key, "# " + $0.value] }
      printOutput("\nExamples:\n" + TextTable.indented.text(rows), terminator: "")
    }
    return code
  }

  private static func reportUnknownTopic(_ words: [String], topic: String) -> Int32 {
    let names =
      Keelson.listedCommands.rows.map(\.name) + manualPages.flatMap { [$0.topic] + $0.aliases }
    let guess = SpellingSuggester.nearest(to: topic, among: names).map {
      "; did you mean \"\($0)\"?"
    }
    let phrase = words.joined(separator: " ")
    printError("no command or manual page is named \"\(phrase)\"\(guess ?? "")")
    printError(
      "Run 'keelson help --search \(phrase)' to search, or 'keelson help --all' for a list.")
    return 2
  }

  private static func printSearchResults(_ words: [String]) -> Int32 {
    let search = HelpSearch(words)
    guard !search.isEmpty else {
      printError("--search: expected a word, as in 'keelson help --search backup'")
      return 2
    }
    let pages = manualPages.map {
      HelpSearch.Document(name: $0.topic, aliases: $0.aliases, title: $0.title, text: $0.text)
    }
    let sections = [
      search.formatResults("Manual pages", pages) { "keelson help \($0)" },
      search.formatResults("Commands", searchDocuments(of: Keelson.listedCommands)) {
        "keelson \($0)"
      },
    ].compactMap { $0 }
    guard !sections.isEmpty else {
      let guess = search.correctedQuery(in: pages).map { "; did you mean \"\($0)\"?" } ?? ""
      printError("no manual page or command mentions \"\(words.joined(separator: " "))\"\(guess)")
      return 1
    }
    printOutput(sections.joined(separator: "\n"), terminator: "")
    return 0
  }

  private static func searchDocuments(of table: CommandTable, prefix: String = "") -> [HelpSearch
    .Document]
  {
    table.visibleRows.flatMap { command -> [HelpSearch.Document] in
      let name = prefix + command.name
      switch command.syntax {
      case .verbs(let table): return searchDocuments(of: table, prefix: name + " ")
      case .arguments(let flags, _):
        let examples = (CommandExamples.byCommand[name] ?? [:]).map {
          "keelson \($0.key) # \($0.value)"
        }
        let options = flags().flags.map { "--\($0.name): \($0.help)" }
        let text = (examples + options).joined(separator: "\n\n")
        return [.init(name: name, aliases: command.aliases, title: command.summary, text: text)]
      }
    }
  }
}
