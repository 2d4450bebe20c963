import Base

/// The recent recommendations and scaling changes of one autoscaler, held in the leader's memory.
struct ScalingHistory: Sendable {
  /// Each replica count with the last time at which it was recommended.
  private var recommendations: [(time: WallTime, replicas: Int64)]
  private var changes: [(time: WallTime, by: Int64)] = []

  /// The longest policy period that validation allows.
  private static let periodMax = Duration.seconds(1800)

  /// Starts a history with the current replica count as a recommendation, because earlier ones are
  /// unknown. A new leader therefore waits a full stabilization window before it scales down.
  init(replicas: Int64, at now: WallTime) {
    recommendations = [(now, replicas)]
  }

  /// Records a recommendation, and returns the replica count after stabilization.
  mutating func stabilizeRecommendation(
    _ replicas: Int64, from current: Int64, by spec: AutoscalerSpec, at now: WallTime
  ) -> Int64 {
    func recentRecommendations(_ window: Duration) -> [Int64] {
      recommendations.filter { $0.time.isWithin(window, before: now) }.map(\.replicas)
    }
    let lowest = recentRecommendations(spec.up.window).reduce(replicas, min)
    let highest = recentRecommendations(spec.down.window).reduce(replicas, max)
    let longest = max(spec.up.window, spec.down.window)
    recommendations.removeAll { $0.replicas == replicas || !$0.time.isWithin(longest, before: now) }
    recommendations.append((now, replicas))
    return spec.hasBehavior ? min(max(current, lowest), highest) : highest
  }

  mutating func record(change: Int64, at now: WallTime) {
    changes.removeAll { !$0.time.isWithin(Self.periodMax, before: now) }
    changes.append((now, change))
  }

  /// Returns the range of replica counts that the scaling rate limits allow now.
  func allowedReplicaRange(from current: Int64, by spec: AutoscalerSpec, at now: WallTime)
    -> ClosedRange<Int64>
  {
    guard spec.hasBehavior else { return 0...max(2 * current, 4) }
    func replicasAgo(_ period: Duration) -> Int64 {
      let change = changes.filter { $0.time.isWithin(period, before: now) }.map(\.by).reduce(0, +)
      return Int64(Int32(clamping: max(0, current - change)))
    }
    let fewer = spec.down.allowedReplicaChange(.down, from: current, replicasAgo: replicasAgo)
    let more = spec.up.allowedReplicaChange(.up, from: current, replicasAgo: replicasAgo)
    return (current - fewer)...(current + more)
  }
}

extension WallTime {
  func distance(to later: WallTime) -> Duration { .milliseconds(later.milliseconds - milliseconds) }

  /// Whether the time is within `span` of `now`. Both directions count, because the clock may be
  /// set back.
  func isWithin(_ span: Duration, before now: WallTime) -> Bool {
    max(distance(to: now), now.distance(to: self)) < span
  }
}
