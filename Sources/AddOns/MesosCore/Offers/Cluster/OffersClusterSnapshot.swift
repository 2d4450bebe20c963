import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects

/// The cluster objects that one reconciliation uses. The objects of each kind are indexed by name.
struct OffersClusterSnapshot {
  private(set) var records: [String: FrameworkInfo] = [:]
  private(set) var reservations: [String: ObservedPod] = [:]
  private(set) var taskPods: [String: ObservedPod] = [:]
  /// The nodes that accept pods without tolerations.
  private(set) var openNodes: [String: (meta: ObjectMeta, facts: NodeSummary)] = [:]
  /// The total resources of all nodes that are schedulable or have tasks. The frameworks' shares
  /// are fractions of this total.
  private(set) var pool = OfferResources.zero
  private let cache: ControllerCache

  init(_ cache: ControllerCache) {
    self.cache = cache
    for record in cache.objects(of: .records).compactMap(\.object) {
      records[ObjectMeta(of: record).name] = FrameworkInfo(recordData: record["data"] ?? .null)
    }
    for pod in pods(in: OffersObjectNames.ownNamespace) where pod.framework != nil {
      reservations[pod.meta.name] = pod
    }
    for pod in pods(in: OffersObjectNames.taskNamespace) where pod.framework != nil {
      taskPods[pod.meta.name] = pod
    }
    let busy = Set(taskPods.values.map(\.info.node))
    for node in cache.objects(of: .nodes).compactMap(\.object) {
      let (meta, info) = (ObjectMeta(of: node), NodeSummary(node))
      let isTainted = info.taints.contains { $0.effect != .preferNoSchedule }
      let isOpen = info.isReady && !info.isUnschedulable && !isTainted
      if isOpen { openNodes[meta.name] = (meta, info) }
      if isOpen || busy.contains(meta.name) { pool += OfferResources(info.allocatable) }
    }
  }

  var ownNamespaceUID: JSONValue {
    cache.object(of: .namespaces, named: OffersObjectNames.ownNamespace)?["metadata"]?["uid"]
      ?? .null
  }

  func pods(in namespace: String? = nil) -> [ObservedPod] {
    cache.objects(of: .pods, in: namespace).compactMap(\.object).map(ObservedPod.init)
  }
}
