public import Base

/// Rate-limits a warning that remote clients can trigger.
public struct WarningLimiter: Sendable {
  private var periodStart: Instant?
  private var logged = 0
  private var suppressed = 0

  private static let period = Duration.seconds(60)
  private static let warningsPerPeriod = 5

  public init() {}

  /// Returns nil if the warning must not be logged. Otherwise returns the message, with the number
  /// of warnings that were suppressed since the last one.
  public mutating func messageToLog(_ message: String, at now: Instant) -> String? {
    if periodStart.map({ now - $0 >= Self.period }) ?? true { (periodStart, logged) = (now, 0) }
    guard logged < Self.warningsPerPeriod else {
      suppressed += 1
      return nil
    }
    logged += 1
    defer { suppressed = 0 }
    return suppressed == 0 ? message : "\(message) (\(suppressed) similar warnings suppressed)"
  }
}
