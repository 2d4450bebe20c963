import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects

/// The objects that one decision looks at, each kind by name.
struct ClusterObjects {
  private(set) var records: [String: FrameworkInfo] = [:]
  private(set) var reservations: [String: ObservedPod] = [:]
  private(set) var taskPods: [String: ObservedPod] = [:]
  /// These nodes take pods that tolerate nothing.
  private(set) var openNodes: [String: (meta: ObjectMeta, facts: NodeFacts)] = [:]
  /// Shares are fractions of this sum over all nodes that are open or have tasks.
  private(set) var pool = Resources.zero
  private let cache: ObjectCache

  init(_ cache: ObjectCache) {
    self.cache = cache
    for record in cache.objects(of: .records).compactMap(\.object) {
      records[ObjectMeta(of: record).name] = FrameworkInfo(recordData: record["data"] ?? .null)
    }
    for pod in pods(in: OfferNames.ownNamespace) where pod.framework != nil {
      reservations[pod.meta.name] = pod
    }
    for pod in pods(in: OfferNames.taskNamespace) where pod.framework != nil {
      taskPods[pod.meta.name] = pod
    }
    let busy = Set(taskPods.values.map(\.facts.node))
    for node in cache.objects(of: .nodes).compactMap(\.object) {
      let (meta, facts) = (ObjectMeta(of: node), NodeFacts(node))
      let isTainted = facts.taints.contains { $0.effect != .preferNoSchedule }
      let isOpen = facts.isReady && !facts.isUnschedulable && !isTainted
      if isOpen { openNodes[meta.name] = (meta, facts) }
      if isOpen || busy.contains(meta.name) { pool += Resources(facts.allocatable) }
    }
  }

  var ownNamespaceUID: JSONValue {
    cache.object(of: .namespaces, named: OfferNames.ownNamespace)?["metadata"]?["uid"] ?? .null
  }

  func pods(in namespace: String? = nil) -> [ObservedPod] {
    cache.objects(of: .pods, in: namespace).compactMap(\.object).map(ObservedPod.init)
  }
}
