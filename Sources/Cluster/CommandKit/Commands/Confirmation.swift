import Base
import Linux

/// Prompts for confirmation on the terminal, and throws unless the user agrees. The arguments form
/// a sentence, such as "the restore" and "stops the pods".
public func confirm(_ operation: String, which effect: String, flag: String = "--yes") throws {
  guard StandardStream.input.isTerminal else {
    throw CommandError(
      "confirmation required: \(operation) \(effect)", advice: "to continue, use \(flag)")
  }
  write(escaped("Warning: \(operation) \(effect).\nContinue? [y/N] "), to: .error)
  guard ["y", "yes"].contains(readLine()?.lowercased()) else {
    throw CommandError("\(operation) was canceled; nothing was changed")
  }
}
