import Base
import ClusterCore
import CommandKit
import Linux

/// Prints how many bytes a long operation has processed, every two seconds.
struct BackupProgress {
  private let step: String
  let steps: StepPrinter?
  private let totalBytes: UInt64?
  private(set) var bytes: UInt64 = 0
  private var printed = Machine.now()

  init(_ step: String, steps: StepPrinter?, totalBytes: UInt64? = nil) {
    (self.step, self.steps, self.totalBytes) = (step, steps, totalBytes)
  }

  mutating func addProcessedBytes(_ count: Int) {
    bytes += UInt64(count)
    guard Machine.now() - printed >= .seconds(2) else { return }
    printed = Machine.now()
    steps?.printStep(
      step, formatMebibytes(bytes) + (totalBytes.map { " of " + formatMebibytes($0) } ?? ""))
  }
}
