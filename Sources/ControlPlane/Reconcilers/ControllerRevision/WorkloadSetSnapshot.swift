import Base
import JSON
import Objects

/// A snapshot of a StatefulSet or DaemonSet and its pods, whose current template is recorded as a
/// revision.
struct WorkloadSetSnapshot {
  let object: StoredObject
  let history: RevisionHistory
  let updateRevision: ControllerRevision
  let pods: [WorkloadSetPod]
  let now: WallTime

  /// Returns nil if the history does not contain the current template yet.
  init?(_ object: StoredObject, history: RevisionHistory, pods: [StoredObject], now: WallTime) {
    guard let updateRevision = history.updateRevision else { return nil }
    self.object = object
    self.history = history
    self.updateRevision = updateRevision
    self.now = now
    let upToDate = history.upToDateRevisionLabels(among: Set(pods.lazy.map(\.revisionLabel)))
    let minReadySeconds = max(0, AnyKind.Workload(object).spec.minReadySeconds)
    self.pods = pods.map { pod in
      WorkloadSetPod(
        object: pod, isUpdated: upToDate.contains(pod.revisionLabel),
        timeUntilAvailable: pod.pod?.timeUntilAvailable(minReadySeconds: minReadySeconds, now: now))
    }
  }
}

/// A pod of a StatefulSet or DaemonSet, with its rollout state.
struct WorkloadSetPod {
  let object: StoredObject
  let isUpdated: Bool
  /// The remaining part of `minReadySeconds`, or nil if the pod is not ready.
  let timeUntilAvailable: Duration?

  var isTerminating: Bool { object.meta.isBeingDeleted }
  var isTerminal: Bool { object.pod?.isTerminal == true }
  var isReady: Bool { object.pod?.isReady == true && !isTerminal }
  var isAvailable: Bool { isReady && timeUntilAvailable == .zero }
  var isHealthy: Bool { isAvailable && !isTerminating }

  /// Returns the time since the pod was created. Never negative.
  func age(at now: WallTime) -> Duration {
    .milliseconds(max(0, now.milliseconds - (object.meta.creationTime?.milliseconds ?? 0)))
  }
}
