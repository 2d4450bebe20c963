import Base
import JSON
import Objects

/// A StatefulSet or a DaemonSet whose present template is on record, with its pods at one moment.
struct SetSnapshot {
  let object: StoredObject
  let history: RevisionHistory
  /// The revision of the present template.
  let updateRevision: ControllerRevision
  let pods: [SetPod]
  let now: WallTime

  /// Fails while the history lacks the present template.
  init?(_ object: StoredObject, history: RevisionHistory, pods: [StoredObject], now: WallTime) {
    guard let updateRevision = history.updateRevision else { return nil }
    self.object = object
    self.history = history
    self.updateRevision = updateRevision
    self.now = now
    let upToDate = history.upToDate(among: Set(pods.lazy.map(\.revisionLabel)))
    let minReadySeconds = max(0, AnyKind.Workload(object).spec.minReadySeconds)
    self.pods = pods.map { pod in
      SetPod(
        object: pod, isUpdated: upToDate.contains(pod.revisionLabel),
        timeUntilAvailable: pod.pod?.timeUntilAvailable(minReadySeconds: minReadySeconds, now: now))
    }
  }
}

/// A pod as the StatefulSet or DaemonSet that controls it sees it.
struct SetPod {
  let object: StoredObject
  /// The pod has the set's present template.
  let isUpdated: Bool
  /// The rest of `minReadySeconds`, or nil if the pod is not ready.
  let timeUntilAvailable: Duration?

  var isTerminating: Bool { object.meta.isBeingDeleted }
  var isTerminal: Bool { object.pod?.isTerminal == true }
  var isReady: Bool { object.pod?.isReady == true && !isTerminal }
  var isAvailable: Bool { isReady && timeUntilAvailable == .zero }
  /// The pod is available and is going to stay.
  var isHealthy: Bool { isAvailable && !isTerminating }

  /// Returns the time since the pod was made, which is never negative.
  func age(at now: WallTime) -> Duration {
    .milliseconds(max(0, now.milliseconds - (object.meta.creationTime?.milliseconds ?? 0)))
  }
}
