import Base
import Objects

/// The pod counts for a workload's status.
struct PodCounts: Equatable {
  /// Pods that are neither terminal nor terminating.
  var active = 0
  var ready = 0
  /// Pods that have been ready for `minReadySeconds`.
  var available = 0
  /// The time until the next ready pod becomes available, or nil if there is none.
  var nextAvailable: Duration?

  init(of pods: [StoredObject], minReadySeconds: Int64, now: WallTime) {
    for object in pods {
      guard let pod = object.pod, object.isActivePod else { continue }
      active += 1
      guard pod.isReady else { continue }
      ready += 1
      guard let wait = pod.timeUntilAvailable(minReadySeconds: minReadySeconds, now: now) else {
        continue
      }
      if wait == .zero {
        available += 1
      } else {
        nextAvailable = min(nextAvailable ?? wait, wait)
      }
    }
  }
}

extension StoredObject {
  /// Whether this is a pod that is neither terminal nor terminating (controller.IsPodActive).
  var isActivePod: Bool { pod?.isTerminal == false && !meta.isBeingDeleted }
}

extension PodSummary {
  /// Returns how much longer a pod must stay ready to be available (podutil.IsPodAvailable). Zero
  /// if it is available, and nil if it is not ready or its ready time is unknown.
  func timeUntilAvailable(minReadySeconds: Int64, now: WallTime) -> Duration? {
    guard isReady else { return nil }
    guard minReadySeconds > 0 else { return .zero }
    guard let readySince else { return nil }
    let (since, overflow) = now.milliseconds.subtractingReportingOverflow(readySince.milliseconds)
    // Timestamps are untrusted. A pod whose ready time overflows never becomes available.
    guard !overflow else { return nil }
    return .milliseconds(max(0, min(minReadySeconds, Int64(Int32.max)) * 1000 - since))
  }
}
