import Base
import Objects

/// Checks each replica change of an autoscaled workload: it respects the bounds and the rate limit,
/// the autoscaler's status reports it, and no scale-down occurs within the stabilization window
/// after a scale-up.
struct ScalingChecker: HistoryChecker {
  static let name = "scaling"

  struct Limits {
    let replicas: ClosedRange<Int64>
    let stepUp: Int64
    let windowSeconds: Int64
  }

  let target: ObjectKey
  let limits: Limits
  var peak: Int64 = 0
  var lastScaleUp: WallTime?

  /// Status times have one-second precision, and process clocks differ by up to half a second.
  private static let slackSeconds: Int64 = 2

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    guard let change = moment.changes.first(where: { $0.key == .object(target) }),
      let old = change.old?.specReplicas, let new = change.new?.specReplicas, old != new
    else { return nil }
    let summary = "\(target.name) went from \(old) to \(new) replicas"
    let status = moment.changes.first { $0.kind == .horizontalPodAutoscaler }?.new.map {
      AutoscalingV2.HorizontalPodAutoscaler($0).status
    }
    guard status?.desiredReplicas == new, let time = status?.lastScaleTime
    else { return "\(summary), and no autoscaler says so" }
    guard limits.replicas.contains(new) else { return "\(summary), outside of \(limits.replicas)" }
    peak = max(peak, old)
    guard new <= peak + limits.stepUp else { return "\(summary), faster than its policy allows" }
    if new > old { lastScaleUp = time }
    guard new < old, let lastScaleUp else { return nil }
    let seconds = (time.milliseconds - lastScaleUp.milliseconds) / 1000
    return seconds < limits.windowSeconds - Self.slackSeconds
      ? "\(summary) \(seconds) s after it grew, within its window of \(limits.windowSeconds) s"
      : nil
  }
}
