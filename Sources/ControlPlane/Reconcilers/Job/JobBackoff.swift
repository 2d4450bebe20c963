import Base
import Objects

/// A Job's failures since its last success, which delay its next pod.
///
/// They are kept in the leader's memory, as in Kubernetes, because failed pods may be gone. A new
/// leader starts a pod sooner; the limit of failures is in the store and holds all the same.
struct JobBackoff: Sendable {
  /// The Job's uid: another Job of the same name starts afresh.
  let jobUID: String
  private var lastSuccess = WallTime(milliseconds: .min)
  /// The latest ones, in the order of their times.
  private var failures: [(uid: String, time: WallTime)] = []

  /// The delay after one failure, after two, and so on.
  private static let delaySeconds: [Int64] = [10, 20, 40, 80, 160, 320, 600]

  init(jobUID: String) { self.jobUID = jobUID }

  /// The time before which no pod starts; nil where nothing has failed.
  var retryTime: WallTime? {
    failures.last.map { Self.retryTime(after: Int64(failures.count), lastAt: $0.time) }
  }

  /// `failures` is one or more.
  static func retryTime(after failures: Int64, lastAt time: WallTime) -> WallTime {
    time.adding(seconds: delaySeconds[min(Int(failures), delaySeconds.count) - 1])
  }

  /// Takes note of the pods that have an outcome. A pod may be shown more than once.
  mutating func observe(_ pods: [JobPod], now: WallTime) {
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
