import Base
import Objects

/// Spaces out the pods of a ReplicaSet that fail as soon as they are made, such as those that name
/// a node under pressure. Without it they would fill the store as fast as the node rejects them.
///
/// The failed pods are the only record, so the back-off survives a restart of the controller.
enum ReplacementBackoff {
  /// Only pods that were made within this time count.
  private static let windowSeconds: Int64 = 600
  private static let delaySecondsMax: Int64 = 60
  /// The back-off begins when every replica has failed so often on average.
  private static let roundsMin = 3

  /// Returns the time before which no pod is to be made, or nil if one may be made now.
  static func end(after pods: [StoredObject], replicas: Int, now: WallTime) -> WallTime? {
    let window = now.adding(seconds: -windowSeconds)...now.adding(seconds: delaySecondsMax)
    let creationTimes = pods.filter { $0.pod?.phase == .failed }.compactMap(\.meta.creationTime)
      .filter(window.contains)
    let rounds = creationTimes.count / max(replicas, 1)
    guard rounds >= roundsMin, let last = creationTimes.max() else { return nil }
    let end = last.adding(seconds: min(1 << min(rounds - roundsMin, 30), delaySecondsMax))
    return end > now ? end : nil
  }
}
