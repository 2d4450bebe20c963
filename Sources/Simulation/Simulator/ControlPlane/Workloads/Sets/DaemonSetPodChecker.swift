import Base
import Objects
import ReconcilerKit

/// Checks that a node has one daemon pod, or two during a surge, and that an update disrupts one
/// node at a time. Pods deleted by a fault or the user do not count, since the controller observes
/// those late.
struct DaemonSetPodChecker: HistoryChecker {
  static let name = "daemon"

  let surges: Bool
  /// The nodes whose pod the update deleted and that have had no ready pod since.
  var unavailableNodes: Set<String> = []

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    // A tainted node gets no new pod, so the update does not wait for that node.
    unavailableNodes = unavailableNodes.filter {
      moment.view[ObjectKey(.node, name: $0)]?.node?.taints.isEmpty == true
    }
    guard let change = moment.changes.first(where: { $0.kind == .pod }),
      let node = (change.new ?? change.old)?.pod?.requirements.pinnedNode
    else { return nil }
    let present = moment.view.objects(.pod).filter {
      surges ? $0.isActive : $0.pod?.isTerminal == false
    }
    let byNode = Dictionary(grouping: present) { $0.pod?.requirements.pinnedNode }
    let nodePods = byNode[node] ?? []
    guard nodePods.count <= (surges ? 2 : 1) else { return "\(node) has \(nodePods.count) daemons" }
    if nodePods.contains(where: \.isServing) {
      unavailableNodes.remove(node)
      let isSecondSurge = change.created != nil && byNode.count { $0.value.count > 1 } > 1
      return isSecondSurge ? "\(node) gets a second daemon while another node has two" : nil
    }
    guard moment.deletedPod(withEvent: "SuccessfulDelete")?.isServing == true else { return nil }
    unavailableNodes.insert(node)
    return unavailableNodes.count > (surges ? 0 : 1)
      ? "the update has taken \(unavailableNodes.sorted()) down" : nil
  }
}
