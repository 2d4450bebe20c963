import Base
import JSON
import Objects
import ReconcilerKit

/// Checks that every pod reads an immutable copy that exists, and that no set grows beyond one pod
/// beside another before a pod of its own was ready some time ago.
struct CanaryChecker: HistoryChecker {
  static let name = "canary"
  /// The story's four seconds, less the rounding of a pod's times and the difference of clocks.
  private static let canaryPeriod = Duration.seconds(2)
  /// By ReplicaSet: since when its first ready pod said that it was.
  private var firstReady: [String: WallTime] = [:]

  mutating func check(_ moment: ObservedRevision) -> String? {
    let view = moment.view
    for pod in view.objects(.pod) where !pod.meta.isBeingDeleted {
      guard view.configMap(of: pod)?.json["immutable"] == true else {
        return "\(pod.meta.name) reads no immutable copy"
      }
      if pod.isAvailable, let set = pod.meta.controller?.uid, firstReady[set] == nil {
        firstReady[set] = pod.pod?.readySince
      }
    }
    for change in moment.changes where change.kind == .replicaSet {
      guard let set = change.new, Self.size(set) > max(1, Self.size(change.old)),
        view.objects(.replicaSet).count(where: { Self.size($0) > 0 }) > 1
      else { continue }
      let readyMilliseconds =
        firstReady[set.meta.uid].map { moment.at.wall.milliseconds - $0.milliseconds } ?? 0
      if readyMilliseconds < Self.canaryPeriod.milliseconds {
        return "\(set.meta.name) grows after \(readyMilliseconds) ms of trial"
      }
    }
    return nil
  }

  private static func size(_ set: StoredObject?) -> Int64 {
    set?.json["spec"]?["replicas"]?.int64 ?? 0
  }
}

extension ClusterView {
  /// Returns the ConfigMap of a pod's first volume.
  func configMap(of pod: StoredObject) -> StoredObject? {
    let name = pod.json["spec"]?["volumes"]?[0]?["configMap"]?["name"]?.string
    return name.flatMap { self[ObjectKey(.configMap, namespace: pod.meta.namespace, name: $0)] }
  }
}
