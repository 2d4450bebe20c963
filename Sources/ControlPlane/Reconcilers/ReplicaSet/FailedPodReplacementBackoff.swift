import Base
import Objects

/// Delays the replacement of ReplicaSet pods that fail right after creation, such as those assigned
/// to a node under pressure. Otherwise they would fill the store as fast as the node rejects them.
///
/// The backoff is derived from the failed pods, so it survives a controller restart.
enum FailedPodReplacementBackoff {
  /// Only pods that were created within this time count.
  private static let windowSeconds: Int64 = 600
  private static let delaySecondsMax: Int64 = 60
  /// The backoff starts when every replica has failed this many times on average.
  private static let roundsMin = 3

  /// Returns the earliest time at which a pod may be created, or nil if one may be created now.
  static func earliestCreationTime(after pods: [StoredObject], replicas: Int, now: WallTime)
    -> WallTime?
  {
    let window = now.adding(seconds: -windowSeconds)...now.adding(seconds: delaySecondsMax)
    let creationTimes = pods.filter { $0.pod?.phase == .failed }.compactMap(\.meta.creationTime)
      .filter(window.contains)
    let rounds = creationTimes.count / max(replicas, 1)
    guard rounds >= roundsMin, let last = creationTimes.max() else { return nil }
    let end = last.adding(seconds: min(1 << min(rounds - roundsMin, 30), delaySecondsMax))
    return end > now ? end : nil
  }
}
