import Base
import Netlink

/// Chooses the commands that keep the kernel in sync with one `PolicyTable`.
///
///     withoutTable <--remove / synchronize--> current --a failure, or drift--> unknown
///           ^----------------remove-----------------^--------synchronize---------/
struct PolicyTableWriter: Sendable {
  var table: PolicyTable
  /// The reason that the kernel rejected the complete table, if it did.
  private(set) var failure: String?
  private var kernel = KernelState.withoutTable
  /// Whether the last command failed or found drift, so that the next one writes the complete
  /// table.
  private var isRetrying = false

  private enum KernelState {
    /// The next command is due at `retry`, or immediately if that is nil.
    case unknown(retry: Instant?)
    case withoutTable
    case current(checkDue: Instant)
  }

  private static let checkInterval = Duration.seconds(10)
  private static let retryDelay = Duration.seconds(1)

  init(family: IPFamily) {
    table = PolicyTable(family: family)
  }

  /// The time at which a command is due even if the table has not changed.
  var nextDue: Instant? {
    switch kernel {
    case .unknown(let retry): retry
    case .withoutTable: nil
    case .current(let checkDue): checkDue
    }
  }

  /// Whether the last command failed or found drift and is retried immediately, so that its outcome
  /// is not final.
  var isRetryPending: Bool { if case .unknown(retry: nil) = kernel { true } else { false } }

  mutating func invalidateKernelState() { kernel = .unknown(retry: nil) }

  mutating func nextCommand(now: Instant) -> PolicyCore.KernelCommand? {
    let changes = table.takeChanges()
    switch kernel {
    case .unknown(let retry?) where retry > now: return nil
    case .withoutTable where table.isEmpty: return nil
    case .current(let checkDue) where !table.isEmpty:
      if !changes.isEmpty { return .apply(changes) }
      guard checkDue <= now else { return nil }
      kernel = .current(checkDue: now + Self.checkInterval)
      return .check
    case .unknown, .withoutTable, .current:
      kernel = table.isEmpty ? .withoutTable : .current(checkDue: now + Self.checkInterval)
      return table.isEmpty ? .remove : .synchronize(table.layout, elements: table.elements)
    }
  }

  mutating func handle(
    _ outcome: PolicyCore.KernelCommandOutcome, now: Instant, _ effects: inout [PolicyCore.Effect]
  ) {
    switch outcome {
    case .current: (failure, isRetrying) = (nil, false)
    case .failed(let reason) where isRetrying:
      if reason != failure {
        let text = "failed to apply network policies; retrying"
        effects.append(.log(LogMessage(isWarning: true, text: text, fields: [["reason", reason]])))
      }
      (failure, kernel) = (reason, .unknown(retry: now + Self.retryDelay))
    // Another program has probably removed something that the change depends on, so retry
    // immediately.
    case .failed, .mayHaveDrifted:
      isRetrying = true
      invalidateKernelState()
    }
  }
}
