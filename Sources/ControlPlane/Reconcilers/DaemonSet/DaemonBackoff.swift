import Base
import Objects

/// Spaces out the daemons of a node on which they keep failing.
///
/// Each pod carries the number of failures before it, so the back-off survives a restart of the
/// controller. The first failure is mended at once; then a second passes from one pod's creation
/// to the next one's, and twice as long each time.
struct DaemonBackoff {
  private static let annotation = "keelson.dev/failed-predecessors"
  private static let delayMax = Duration.seconds(15 * 60)

  /// The time until the successor is due. It is zero or less if the successor is due now.
  let wait: Duration
  /// The annotations that pass the count on to the successor.
  let annotations: [String: String]

  init(after pod: SetPod, now: WallTime) {
    let age = pod.age(at: now)
    // A new template, or a pod that lasted, starts afresh.
    let isRepeatedFailure = pod.isUpdated && age < Self.delayMax * 2
    let recorded = pod.object.meta.annotations[Self.annotation].flatMap { UInt32($0) } ?? 0
    let failures = isRepeatedFailure ? Int(recorded) : 0
    wait = failures == 0 ? .zero : min(.seconds(1 << min(failures - 1, 30)), Self.delayMax) - age
    annotations = [Self.annotation: "\(failures + 1)"]
  }
}
