import Base
import Objects

/// A Job's failures since its last success, which delay its next pod.
///
/// As in Kubernetes, they are held in the leader's memory, because failed pods may be deleted. A
/// new leader may start a pod sooner, but the failure count is in the store, so the backoff limit
/// still applies.
struct JobBackoff: Sendable {
  /// The Job's uid, so that a new Job with the same name starts without failures.
  let jobUID: String
  private var lastSuccess = WallTime(milliseconds: .min)
  /// The latest failures, sorted by time.
  private var failures: [(uid: String, time: WallTime)] = []

  /// The delay after one failure, after two, and so on.
  private static let delaySeconds: [Int64] = [10, 20, 40, 80, 160, 320, 600]

  init(jobUID: String) { self.jobUID = jobUID }

  /// The earliest time at which the next pod may start, or nil if there are no failures.
  var retryTime: WallTime? {
    failures.last.map { Self.retryTime(after: Int64(failures.count), lastAt: $0.time) }
  }

  /// `failures` must be at least 1.
  static func retryTime(after failures: Int64, lastAt time: WallTime) -> WallTime {
    time.adding(seconds: delaySeconds[min(Int(failures), delaySeconds.count) - 1])
  }

  /// Records the pods that have an outcome. A pod may be passed more than once.
  mutating func recordFinishedPods(_ pods: [JobPod], now: WallTime) {
    let known = failures.map(\.uid)
    for pod in pods where pod.outcome != nil && !known.contains(pod.uid) {
      // A node's clock may be ahead.
      let time = min(pod.endTime ?? now, now)
      if pod.hasFailed {
        failures.append((pod.uid, time))
      } else {
        lastSuccess = max(lastSuccess, time)
      }
    }
    failures = failures.filter { $0.time >= lastSuccess }.sorted { $0.time < $1.time }
      .suffix(Self.delaySeconds.count)
  }
}
