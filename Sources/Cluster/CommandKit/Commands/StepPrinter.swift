import Base
import ClusterCore
import Linux

/// Prints each completed step of a long-running command, with the elapsed time.
public struct StepPrinter {
  private let startTime = Machine.now()

  public init() {}

  public var elapsed: Duration { Machine.now() - startTime }

  public func printStep(_ step: String, _ detail: String) {
    let padding = String(repeating: " ", count: max(1, 22 - step.count))
    printOutput("\(formatSeconds(elapsed, width: 7)) s  \(step)\(padding)\(detail)")
  }

  public func printHeading(_ text: String) {
    printOutput("\n\(text)")
  }
}
