import Base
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

/// Formats a duration in seconds, such as `1.25`, right-aligned to `width`.
public func formatSeconds(_ duration: Duration, width: Int = 0) -> String {
  let hundredths = (duration.milliseconds + 5) / 10
  let fraction = hundredths % 100
  let text = "\(hundredths / 100).\(fraction < 10 ? "0" : "")\(fraction)"
  return String(repeating: " ", count: max(0, width - text.count)) + text
}

/// Formats a size, such as `12.3 MiB`.
public func formatMebibytes(_ bytes: UInt64) -> String {
  let tenths = (bytes * 10 + (1 << 19)) >> 20
  return "\(tenths / 10).\(tenths % 10) MiB"
}
