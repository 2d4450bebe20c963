import Base
import CommandKit

extension Command {
  static let completion = Command(
    "completion", summary: "Print a shell completion script for bash, zsh or fish.",
    operands: .words(CompletionScript.allCases.map(\.rawValue))
  ) {
    FlagSet(command: "keelson completion", operands: "bash|zsh|fish")
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard values.operands.count == 1, let script = CompletionScript(rawValue: values.operands[0])
      else {
        printError("specify one shell: bash, zsh or fish")
        return 2
      }
      printOutput(script.text)
      return 0
    }
  }

  /// The completion scripts call this command with the words of the line, the last of which is
  /// incomplete. It prints one candidate on each line, with a tab before its description. Exit code
  /// 3 tells the shell to complete a file name.
  static let complete: Command = Command("__complete", summary: "") {
    FlagSet(command: "keelson __complete")
  } run: { _, words in
    let typed = words.last ?? ""
    switch WordCompletion(after: words.dropLast(), typed: typed, in: Keelson.listedCommands) {
    case .file: return 3
    case .candidates(let candidates):
      for candidate in candidates where candidate.word.hasPrefix(typed) {
        printOutput(candidate.line)
      }
    case .cluster(let names):
      for name in names.fetchCompletions() { printOutput(name) }
    }
    return 0
  }
}
