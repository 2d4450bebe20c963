import Base
import Objects

/// The backoff for daemon pods that keep failing on a node.
///
/// Each pod has an annotation with the number of earlier failures, so the backoff survives a
/// controller restart. The first failed pod is replaced immediately. After that, the interval
/// between creations starts at one second and doubles each time.
struct DaemonPodFailureBackoff {
  private static let annotation = "keelson.dev/failed-predecessors"
  private static let delayMax = Duration.seconds(15 * 60)

  /// The time until the replacement is due. Zero or negative if it is due now.
  let wait: Duration
  /// The annotations that pass the failure count to the replacement pod.
  let annotations: [String: String]

  init(after pod: WorkloadSetPod, now: WallTime) {
    let age = pod.age(at: now)
    // A new template or a long-running pod resets the count.
    let isRepeatedFailure = pod.isUpdated && age < Self.delayMax * 2
    let recorded = pod.object.meta.annotations[Self.annotation].flatMap { UInt32($0) } ?? 0
    let failures = isRepeatedFailure ? Int(recorded) : 0
    wait = failures == 0 ? .zero : min(.seconds(1 << min(failures - 1, 30)), Self.delayMax) - age
    annotations = [Self.annotation: "\(failures + 1)"]
  }
}
