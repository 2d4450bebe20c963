import Base
import Netlink

/// Decides by which orders the kernel is kept in step with one `PolicyTable`.
///
///     withoutTable <--remove / synchronize--> current --a failure, or drift--> unknown
///           ^----------------remove-----------------^--------synchronize---------/
struct TableWriter: Sendable {
  var table: PolicyTable
  /// The kernel has refused the whole table for this reason.
  private(set) var failure: String?
  private var kernel = KernelState.withoutTable
  /// The last order has failed or found drift, so the next one writes the whole table.
  private var isRetrying = false

  private enum KernelState {
    /// The next order is due at `retry`, or with nil at once.
    case unknown(retry: Instant?)
    case withoutTable
    case current(checkDue: Instant)
  }

  private static let checkInterval = Duration.seconds(10)
  private static let retryDelay = Duration.seconds(1)

  init(family: IPFamily) {
    table = PolicyTable(family: family)
  }

  /// At this time there is an order even if the table has not changed.
  var nextDue: Instant? {
    switch kernel {
    case .unknown(let retry): retry
    case .withoutTable: nil
    case .current(let checkDue): checkDue
    }
  }

  /// The last order has neither succeeded nor failed for good, and another follows at once.
  var isRetryPending: Bool { if case .unknown(retry: nil) = kernel { true } else { false } }

  /// Makes the next order one that assumes nothing about the kernel.
  mutating func invalidateKernelState() { kernel = .unknown(retry: nil) }

  mutating func nextCommand(now: Instant) -> PolicyCore.Command? {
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
    _ outcome: PolicyCore.Outcome, now: Instant, _ effects: inout [PolicyCore.Effect]
  ) {
    switch outcome {
    case .current: (failure, isRetrying) = (nil, false)
    case .failed(let reason) where isRetrying:
      if reason != failure {
        let text = "failed to apply network policies; retrying"
        effects.append(.log(LogMessage(isWarning: true, text: text, fields: [["reason", reason]])))
      }
      (failure, kernel) = (reason, .unknown(retry: now + Self.retryDelay))
    // Most likely somebody has removed what a change builds on, which needs no pause.
    case .failed, .mayHaveDrifted:
      isRetrying = true
      invalidateKernelState()
    }
  }
}
