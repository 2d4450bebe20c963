import Base
import Objects
import ReconcilerKit

/// Checks that every pod uses an existing immutable ConfigMap copy, and that during a rollout a
/// ReplicaSet grows beyond one pod only after one of its pods has been ready for the canary period.
struct CanaryChecker: HistoryChecker {
  static let name = "canary"
  /// The minimum canary period to accept: the scenario's four seconds, minus an allowance for
  /// timestamp rounding and clock skew.
  private static let canaryPeriod = Duration.seconds(2)
  /// For each ReplicaSet, when its first pod became ready.
  private var firstReady: [String: WallTime] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    let view = moment.view
    for pod in view.objects(.pod) where !pod.meta.isBeingDeleted {
      guard view.configMap(of: pod)?.immutable == true else {
        return "\(pod.meta.name) reads no immutable copy"
      }
      if pod.isAvailable, let set = pod.meta.controller?.uid, firstReady[set] == nil {
        firstReady[set] = pod.pod?.readySince
      }
    }
    for change in moment.changes where change.kind == .replicaSet {
      guard let set = change.new, set.specReplicas ?? 0 > max(1, change.old?.specReplicas ?? 0),
        view.objects(.replicaSet).count(where: { $0.specReplicas ?? 0 > 0 }) > 1
      else { continue }
      let readyMilliseconds =
        firstReady[set.meta.uid].map { moment.at.wall.milliseconds - $0.milliseconds } ?? 0
      if readyMilliseconds < Self.canaryPeriod.milliseconds {
        return "\(set.meta.name) grows after \(readyMilliseconds) ms of trial"
      }
    }
    return nil
  }

}

extension ClusterView {
  /// Returns the ConfigMap of a pod's first volume.
  func configMap(of pod: StoredObject) -> CoreV1.ConfigMap? {
    let name = CoreV1.Pod(pod).spec.volumes.first?.configMap?.name
    return name.flatMap { self[ObjectKey(.configMap, namespace: pod.meta.namespace, name: $0)] }
      .map(CoreV1.ConfigMap.init)
  }
}
