import Base
import JSON
import Objects
import ReconcilerKit

/// The pods of a DaemonSet, node by node.
struct DaemonCensus {
  /// The nodes that have a pod or are to have one, in the order of their names.
  private(set) var sites: [Site] = []
  /// Pods that wait for a node which does not exist. Bound ones are left to `PodGarbage`.
  let strays: [(node: String, pod: SetPod)]

  struct Site {
    let node: StoredObject
    let fitness: DaemonTemplate.Fitness
    /// Bound pods come first, and among those the oldest.
    let pods: [SetPod]

    /// The pods that have neither ended nor are leaving.
    var active: [SetPod] { pods.filter(\.object.isActivePod) }
    var lastEnded: SetPod? { pods.last(where: \.hasEnded) }
  }

  init(_ pods: [SetPod], template: DaemonTemplate, in view: ClusterView) {
    // A deleted pod that has ended is held only by a finalizer, and must not block its node.
    let present = pods.filter { !($0.hasEnded && $0.isLeaving) }
    var byNode = Dictionary(grouping: present, by: \.targetNode)
    for node in view.objects(.node) {
      let fitness = template.fitness(of: node)
      let pods = byNode.removeValue(forKey: node.meta.name) ?? []
      guard fitness == .fit || !pods.isEmpty else { continue }
      sites.append(Site(node: node, fitness: fitness, pods: pods.sorted { $0.rank < $1.rank }))
    }
    strays = byNode.keys.compactMap { $0 }.sorted().flatMap { node in
      (byNode[node] ?? []).filter { !$0.isBound }.map { (node, $0) }
    }
  }

  /// The number of nodes that are to have a pod.
  var desired: Int64 { Int64(sites.count { $0.fitness == .fit }) }

  /// Returns the set's status (apps/v1 DaemonSetStatus). The first pod of a node speaks for it.
  func status(of set: StoredObject) -> JSONObject {
    let pods = sites.compactMap { $0.fitness == .fit ? $0.pods.first : nil }
    let available = Int64(pods.count(where: \.isAvailable))
    let desired = desired
    var status = AppsV1.DaemonSet(set).status
    status.currentNumberScheduled = Int64(pods.count)
    status.numberMisscheduled = Int64(sites.count) - desired
    status.desiredNumberScheduled = desired
    status.numberReady = Int64(pods.count(where: \.isReady))
    status.updatedNumberScheduled = Int64(pods.count(where: \.isUpdated))
    status.numberAvailable = available
    status.numberUnavailable = desired - available
    return status.json
  }
}

extension SetPod {
  fileprivate var isBound: Bool { object.pod?.node.isEmpty == false }
  fileprivate var targetNode: String? {
    isBound ? object.pod?.node : object.pod?.demands.pinnedNode
  }
  fileprivate var rank: (Int, Int64) { (isBound ? 0 : 1, object.createRevision) }
}
