import Base
import JSON
import Objects

/// A StatefulSet or a DaemonSet whose present template is on record, with its pods at one moment.
struct RevisedSet {
  let object: StoredObject
  let history: RevisionHistory
  /// The revision of the present template.
  let head: ControllerRevision
  let pods: [SetPod]
  let now: WallTime

  /// Fails while the history lacks the present template.
  init?(_ object: StoredObject, history: RevisionHistory, pods: [StoredObject], now: WallTime) {
    guard let head = history.head else { return nil }
    self.object = object
    self.history = history
    self.head = head
    self.now = now
    let upToDate = history.upToDate(among: Set(pods.lazy.map(\.revisionLabel)))
    let minReadySeconds = max(0, AnyKind.Workload(object).spec.minReadySeconds)
    self.pods = pods.map { pod in
      SetPod(
        object: pod, isUpdated: upToDate.contains(pod.revisionLabel),
        untilAvailable: pod.pod?.untilAvailable(minReadySeconds: minReadySeconds, now: now))
    }
  }
}

/// A pod as the StatefulSet or DaemonSet that controls it sees it.
struct SetPod {
  let object: StoredObject
  /// The pod has the set's present template.
  let isUpdated: Bool
  /// The rest of `minReadySeconds`, or nil if the pod is not ready.
  let untilAvailable: Duration?

  var isLeaving: Bool { object.meta.isBeingDeleted }
  var hasEnded: Bool { object.pod?.hasEnded == true }
  var isReady: Bool { object.pod?.isReady == true && !hasEnded }
  var isAvailable: Bool { isReady && untilAvailable == .zero }
  /// The pod is available and is going to stay.
  var isHealthy: Bool { isAvailable && !isLeaving }

  /// Returns the time since the pod was made, which is never negative.
  func age(at now: WallTime) -> Duration {
    .milliseconds(max(0, now.milliseconds - (object.meta.creationTime?.milliseconds ?? 0)))
  }
}
