public import Base
import ClusterCore
import Linux

/// Prompts for confirmation on the terminal, and throws unless the user agrees. `operation` and
/// `effect` form a sentence, such as "the restore" and "stops the pods".
public func requireConfirmation(_ operation: String, which effect: String, flag: String = "--yes")
  throws
{
  guard StandardStream.input.isTerminal else {
    throw CommandError(
      "confirmation required: \(operation) \(effect)", advice: "to continue, use \(flag)")
  }
  guard isConfirmedByUser("\(operation) \(effect)") else {
    throw CommandError("\(operation) was canceled; nothing was changed")
  }
}

extension FlagSet {
  public mutating func declareConfirmationFlag() {
    declare("yes", letter: "y", .boolean, help: "destroy data without asking for confirmation")
  }
}

extension FlagValues {
  /// Lists the volumes, backups and keys that `operation` would destroy, and throws unless the user
  /// agrees on the terminal or with `--yes`. Call it before anything is changed.
  public func confirmDestruction(of losses: [String], by operation: String) throws {
    guard !losses.isEmpty, !boolean("yes") else { return }
    printError("These cannot be recovered once they are deleted:")
    for loss in losses { printError("  " + loss) }
    try requireConfirmation(operation, which: "permanently deletes what is listed above")
  }
}

/// Prints a warning, and returns whether the user at the terminal wants to continue.
private func isConfirmedByUser(_ warning: String) -> Bool {
  write(escapingControlCharacters("Warning: \(warning).\nContinue? [y/N] "), to: .error)
  return ["y", "yes"].contains(readLine()?.lowercased())
}
