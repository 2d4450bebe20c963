import JSON
import Objects

/// Checks the write cost of starting a pod. From creation to Running, the writes to all its keys
/// and Events may take at most 8 revisions and 4 times the size of the final pod object. Applies
/// only without faults, and only if the pod does not wait for a node.
struct PodWriteBudgetChecker: HistoryChecker {
  static let name = "budget"
  static let revisionsMax = 8
  static let bytesFactorMax = 4

  private struct WriteCost {
    var revisions = 0
    var bytes = 0
  }

  /// The costs of the pods that are not running yet.
  private var costs: [String: WriteCost] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    var spent: [String: Int] = [:]
    for change in moment.changes {
      guard let uid = Self.podUID(of: change) else { continue }
      if change.kind == .pod, change.created != nil { costs[uid] = WriteCost() }
      spent[uid, default: 0] += change.bytes
    }
    for (uid, bytes) in spent where costs[uid] != nil {
      costs[uid]?.revisions += 1
      costs[uid]?.bytes += bytes
    }
    for change in moment.changes {
      guard change.kind == .pod, let pod = change.new ?? change.old else { continue }
      if !pod.isActive || Self.isUnschedulable(pod) { costs[pod.meta.uid] = nil }
      guard pod.pod?.phase == .running, let cost = costs.removeValue(forKey: pod.meta.uid) else {
        continue
      }
      let bytesMax = Self.bytesFactorMax * change.bytes
      if cost.revisions > Self.revisionsMax || cost.bytes > bytesMax {
        return "\(pod.meta.name) took \(cost.revisions) revisions and \(cost.bytes) bytes to run, "
          + "being of \(change.bytes)"
      }
    }
    return nil
  }

  private static func isUnschedulable(_ pod: StoredObject) -> Bool {
    CoreV1.Pod(pod).status.conditions.contains { $0.reason == "Unschedulable" }
  }

  private static func podUID(of change: ObservedRevision.Change) -> String? {
    guard let object = change.new ?? change.old else { return nil }
    switch change.key {
    case .desiredPod(_, let uid), .actualPod(_, let uid): return uid
    case .object(let key) where key.kind == .pod: return object.meta.uid
    case .object(let key) where key.kind == .event:
      let subject = CoreV1.Event(object).involvedObject
      return subject.kind == "Pod" ? subject.uid : nil
    case .object, .grant, .actualNode, .heartbeat, .candidate, .policy, .balancer, .allocation,
      .actualProxy, .actualBalancer, .desiredIngress, .actualIngress,
      .desiredVolume, .actualVolume, .record, .drain:
      return nil
    }
  }
}
