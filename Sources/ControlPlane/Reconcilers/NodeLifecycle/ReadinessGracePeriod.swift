import Base
import JSON
import Objects
import ReconcilerKit

/// The time for which the pods of an unreachable node stay ready.
///
/// When nodes lose their connection to the store, their pods keep serving. Marking these pods as
/// not ready would remove every endpoint of their Services.
enum ReadinessGracePeriod {
  /// The grace period for an ordinary node failure. Heartbeats that stop together expire up to one
  /// renewal interval apart, so only after this time is it known whether one node is affected or
  /// most of them.
  private static let detectionSeconds: Int64 = 4
  /// The grace period after most nodes were unreachable. Agents reconnect at different times after
  /// a partition, because of their backoff.
  private static let reconnectSeconds: Int64 = 20
  /// The grace period while most nodes are unreachable. It is limited because those nodes may
  /// really be down, in which case the remaining ones must eventually get the traffic.
  private static let disruptionSeconds: Int64 = 300

  /// Returns when the pods of `node` become not ready, unless the cluster changes before then.
  static func endTime(for node: StoredObject, in view: ClusterView, now: WallTime) -> WallTime {
    let unreachableSince = lastReadyTransitionTime(of: node) ?? WallTime(milliseconds: 0)
    // A node has this taint only while most nodes are reachable.
    let taint = node.node?.taints.first {
      $0.key == "node.kubernetes.io/unreachable" && $0.effect == .noExecute
    }
    if let tainted = taint?.timeAdded {
      let followsDisruption = tainted > unreachableSince.adding(seconds: detectionSeconds)
      return tainted.adding(seconds: followsDisruption ? reconnectSeconds : detectionSeconds)
    }
    let othersReadySince = view.objects(.node)
      .filter { $0.node?.isReady == true && !NodeLiveness.isKnownUnresponsive($0, in: view) }
      .compactMap(lastReadyTransitionTime(of:)).min()
    return max(unreachableSince, othersReadySince ?? now).adding(seconds: disruptionSeconds)
  }

  private static func lastReadyTransitionTime(of node: StoredObject) -> WallTime? {
    NodeLiveness.readyCondition(of: node)?.lastTransitionTime
  }
}
