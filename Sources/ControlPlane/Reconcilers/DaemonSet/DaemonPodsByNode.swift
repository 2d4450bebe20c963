import Base
import JSON
import Objects
import ReconcilerKit

/// The pods of a DaemonSet, grouped by node.
struct DaemonPodsByNode {
  /// The nodes that have a pod or should have one, sorted by name.
  private(set) var nodes: [NodePods] = []
  /// Unbound pods whose target node does not exist. Bound ones are left to `PodGarbageCollector`.
  let podsForMissingNodes: [(node: String, pod: WorkloadSetPod)]

  struct NodePods {
    let node: StoredObject
    let eligibility: DaemonPodTemplate.NodeEligibility
    /// The node's pods: bound pods first, then by age, oldest first.
    let pods: [WorkloadSetPod]

    var active: [WorkloadSetPod] { pods.filter(\.object.isActivePod) }
    var lastTerminalPod: WorkloadSetPod? { pods.last(where: \.isTerminal) }
  }

  init(_ pods: [WorkloadSetPod], template: DaemonPodTemplate, in view: ClusterView) {
    // A deleted pod in a terminal phase only remains because of a finalizer, and must not block its
    // node.
    let present = pods.filter { !($0.isTerminal && $0.isTerminating) }
    var byNode = Dictionary(grouping: present, by: \.targetNode)
    for node in view.objects(.node) {
      let eligibility = template.eligibility(of: node)
      let pods = byNode.removeValue(forKey: node.meta.name) ?? []
      guard eligibility == .eligible || !pods.isEmpty else { continue }
      nodes.append(
        NodePods(node: node, eligibility: eligibility, pods: pods.sorted { $0.rank < $1.rank }))
    }
    podsForMissingNodes = byNode.keys.compactMap { $0 }.sorted().flatMap { node in
      (byNode[node] ?? []).filter { !$0.isBound }.map { (node, $0) }
    }
  }

  var desired: Int64 { Int64(nodes.count { $0.eligibility == .eligible }) }

  /// Returns the set's status (apps/v1 DaemonSetStatus). Only the first pod of each node counts.
  func status(of set: StoredObject) -> JSONObject {
    let pods = nodes.compactMap { $0.eligibility == .eligible ? $0.pods.first : nil }
    let available = Int64(pods.count(where: \.isAvailable))
    let desired = desired
    var status = AppsV1.DaemonSet(set).status
    status.currentNumberScheduled = Int64(pods.count)
    status.numberMisscheduled = Int64(nodes.count) - desired
    status.desiredNumberScheduled = desired
    status.numberReady = Int64(pods.count(where: \.isReady))
    status.updatedNumberScheduled = Int64(pods.count(where: \.isUpdated))
    status.numberAvailable = available
    status.numberUnavailable = desired - available
    return status.json
  }
}

extension WorkloadSetPod {
  fileprivate var isBound: Bool { object.pod?.node.isEmpty == false }
  fileprivate var targetNode: String? {
    isBound ? object.pod?.node : object.pod?.requirements.pinnedNode
  }
  fileprivate var rank: (Int, Int64) { (isBound ? 0 : 1, object.createRevision) }
}
