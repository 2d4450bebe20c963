import Base
import CommandKit
import Manual

/// The lists of commands and manual pages.
enum HelpIndex {
  /// The output of `keelson help`. It must fit in 50 lines.
  static var overview: String {
    var lines = TextTable.indented.lines(CommandGroup.all.flatMap(\.common).map(\.listEntry))[...]
    var text = heading
    for group in CommandGroup.all {
      text += "\n\(group.title):\n" + lines.prefix(group.common.count).map { $0 + "\n" }.joined()
      lines = lines.dropFirst(group.common.count)
      guard !group.others.isEmpty else { continue }
      let names = group.others.map(\.name).joined(separator: ", ")
      text += "  \(group.common.isEmpty ? "" : "More: ")\(names)\n"
    }
    return text + "\nManual chapters:\n  \(chapters.map(\.topic).joined(separator: ", "))\n\n"
      + TextTable.plain.text([
        ["keelson help getting-started", "Start here."],
        ["keelson help COMMAND|PAGE", Help.summary],
        ["keelson help --search WORD", "Search the manual and the commands."],
        ["keelson help --all", "List every command and every manual page."],
      ])
  }

  /// The output of `keelson help --all`.
  static var complete: String {
    let manual = chapters.map { first in
      formatSection(
        "Manual, \(first.chapter)",
        manualPages.filter { $0.chapter == first.chapter }.map { [$0.topic, $0.title] })
    }
    return heading + formatSection("Commands", Keelson.listedCommands.rows.map(\.listEntry))
      + formatSection("Internal commands", CommandGroup.internalCommands.map(\.listEntry))
      + manual.joined()
  }

  private static let heading = "\(Help.productSummary)\n\nUsage: keelson <command> [flags]\n"

  private static var chapters: [ManualPage] {
    var seen: Set<String> = []
    return manualPages.filter { seen.insert($0.chapter).inserted }
  }

  private static func formatSection(_ title: String, _ rows: [[String]]) -> String {
    "\n\(title):\n" + TextTable.indented.text(rows)
  }
}
