import Base
import Objects

/// Checks that a pod is evicted only after its node's heartbeat was missing for the pod's
/// toleration period. A node that is slow, or returns in time, keeps its pods.
struct EvictionChecker: HistoryChecker {
  static let name = "eviction"

  private struct HeartbeatGap {
    let from: Instant
    var until: Instant?
  }

  private var absences: [String: [HeartbeatGap]] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    for change in moment.changes {
      guard case .heartbeat(let node) = change.key else { continue }
      if change.new == nil {
        absences[node, default: []].append(HeartbeatGap(from: moment.at, until: nil))
      } else if let last = absences[node]?.indices.last, absences[node]?[last].until == nil {
        absences[node]?[last].until = moment.at
      }
    }
    guard let evicted = moment.deletedPod(withEvent: "TaintManagerEviction"),
      let node = evicted.pod?.node
    else { return nil }
    let tolerated = Duration.seconds(Self.toleratedSeconds(evicted))
    let wasAbsentLongEnough = (absences[node] ?? []).contains { absence in
      // Allow two seconds, because the clocks of processes differ, and a watch may report the end
      // of a heartbeat early or late.
      (absence.until ?? moment.at) - absence.from >= tolerated - .seconds(2)
    }
    guard !wasAbsentLongEnough else { return nil }
    return "\(evicted.meta.name) is evicted from \(node), which was not gone for \(tolerated)"
  }

  private static func toleratedSeconds(_ pod: StoredObject) -> Int64 {
    let tolerations = CoreV1.Pod(pod).spec.tolerations
    return tolerations.first { $0.key == "node.kubernetes.io/unreachable" }?.tolerationSeconds ?? 0
  }
}
