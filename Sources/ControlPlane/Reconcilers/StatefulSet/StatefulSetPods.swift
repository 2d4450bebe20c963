import Base
import JSON
import Objects

/// The pods of a StatefulSet by ordinal, with its desired ordinals and revisions.
struct StatefulSetPods {
  let set: WorkloadSetSnapshot
  let spec: AppsV1.StatefulSetSpec
  /// The settings of the rolling update, or nil if the strategy is `OnDelete`.
  let rollingUpdate: AppsV1.RollingUpdateStatefulSetStrategy?
  let desiredOrdinals: Range<Int64>
  /// Pods below this ordinal stay at the `current` revision.
  let partitionOrdinal: Int64
  /// The revision that was last rolled out to all pods, or else the first one.
  let current: ControllerRevision
  let pods: [Int64: WorkloadSetPod]

  init(_ set: WorkloadSetSnapshot) {
    self.set = set
    spec = AppsV1.StatefulSet(set.object).spec
    let strategy = spec.updateStrategy
    rollingUpdate = strategy.type == "OnDelete" ? nil : strategy.rollingUpdate ?? .empty
    let start = spec.ordinals?.start.asCount ?? 0
    desiredOrdinals = start..<start + (spec.replicas?.asCount ?? 1)
    partitionOrdinal = start + (rollingUpdate?.partition?.asCount ?? 0)
    let label = AppsV1.StatefulSet(set.object).status.currentRevision
    current = (label.isEmpty ? set.history.restored : set.history[label]) ?? set.updateRevision
    pods = set.pods.reduce(into: [:]) { pods, pod in
      if let name = OrdinalName(pod.object.meta.name) { pods[name.ordinal] = pod }
    }
  }

  /// The pods in the order in which they are updated and removed.
  var descending: [(ordinal: Int64, pod: WorkloadSetPod)] {
    pods.map { ($0.key, $0.value) }.sorted { $0.0 > $1.0 }
  }

  func identity(_ ordinal: Int64) -> StatefulPodIdentity {
    StatefulPodIdentity(set: set.object, ordinal: ordinal)
  }

  /// Returns the ordinals whose pod has never been ready and belongs to a broken, outdated
  /// revision. Kubernetes waits for such a pod forever (kubernetes/kubernetes#67250).
  ///
  /// A revision counts as broken if its rollout was abandoned, or if none of its pods was ever
  /// ready. A pod that merely starts slowly in a working revision is thus not replaced.
  func ordinalsStuckOnBrokenRevision() -> Set<Int64> {
    guard rollingUpdate != nil else { return [] }
    let candidates = pods.filter {
      $0.key >= partitionOrdinal && !$0.value.isUpdated && $0.value.wasNeverReady
    }
    guard !candidates.isEmpty else { return [] }
    let hasBeenReady = set.pods.contains { hasCurrentRevision($0) && !$0.wasNeverReady }
    return Set(candidates.filter { !hasCurrentRevision($0.value) || !hasBeenReady }.keys)
  }

  private func hasCurrentRevision(_ pod: WorkloadSetPod) -> Bool {
    pod.object.revisionLabel == current.label
  }

  var status: JSONObject {
    let active = set.pods.filter { !$0.isTerminating }
    let ready = set.pods.count(where: \.isReady)
    let updated = active.count(where: \.isUpdated)
    let isRolledOut = [set.pods.count, ready, updated].allSatisfy { $0 == desiredOrdinals.count }
    var status = AppsV1.StatefulSet(set.object).status
    status.replicas = Int64(set.pods.count)
    status.readyReplicas = Int64(ready)
    status.availableReplicas = Int64(set.pods.count(where: \.isAvailable))
    status.currentReplicas = Int64(isRolledOut ? updated : active.count(where: hasCurrentRevision))
    status.updatedReplicas = Int64(updated)
    status.currentRevision = isRolledOut ? set.updateRevision.label : current.label
    status.updateRevision = set.updateRevision.label
    status.collisionCount = status.collisionCount ?? 0
    return status.json
  }
}

extension WorkloadSetPod {
  /// Whether the Ready condition has been false since the pod started.
  fileprivate var wasNeverReady: Bool {
    guard let info = object.pod, !info.isReady else { return false }
    guard let changed = info.readySince else { return true }
    let start = CoreV1.Pod(object).status.startTime
    return start.map { changed <= $0 } ?? (info.phase == .pending)
  }
}
