public import Objects
public import ReconcilerKit

/// Finds a node for each pod that has none.
///
/// Many pods are placed in one plan, each bind its own Txn: what the plan has placed counts when it
/// places the next, and the plan after it begins only when the informers have these binds. A bind
/// compares the pod and the Node as they were read. A Node changes only when something about it
/// does (its heartbeat is a key of its own), so no pod lands on a node that was cordoned, tainted
/// or deleted since; Kubernetes does not exclude that.
///
/// A pod whose claims wait for it is placed twice. First its claims get volumes, or the name of the
/// node that is to make them; once they are bound, so is the pod.
public struct Scheduler: Reconciler {
  public var name: String { configuration.electionName }
  public let fieldManager = "kube-scheduler"
  public let electsLeader = true
  public let eventSource = "default-scheduler"
  public let collections: [Collection]
  let configuration: SchedulerConfiguration

  /// The name by which pods ask for the default profile.
  public static let schedulerName = "default-scheduler"
  /// On a pod that fits nowhere: what each node said, as JSON.
  public static let verdictsAnnotation = "keelson.dev/scheduling-verdicts"
  private static let optionalKinds: [Kind] = [
    .persistentVolume, .persistentVolumeClaim, .storageClass, .podDisruptionBudget, .csiDriver,
    .csiNode, .csiStorageCapacity, .deviceClass, .resourceClaim, .resourceSlice,
  ]

  /// `kinds`: those that the cluster can have objects of.
  public init(_ configuration: SchedulerConfiguration = .init(), kinds: [Kind] = Kind.all) {
    self.configuration = configuration
    let optional = Self.optionalKinds.filter(kinds.contains)
    collections = ([.pod, .node, .namespace] + optional).map(Collection.objects)
  }

  /// Asks for a plan after any change that could help some pod. The index knows which ones.
  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard !view.pods(onNode: "").isEmpty else { return [] }
    if [old, new].contains(where: { $0.map(isWaiting) ?? false }) { return [.everything] }
    var changes = ClusterChanges()
    changes.record(old: old, new: new)
    return changes.isEmpty ? [] : [.everything]
  }

  public func makeIndex(of view: ClusterView) -> (any ViewIndex)? {
    SchedulerIndex(for: self, of: view)
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard key == .everything else { return .nothing }
    let hasIndex = context.index != nil
    var index = context.index.take() as? SchedulerIndex ?? SchedulerIndex(for: self, of: view)
    let plan = index.plan(in: view, context: &context)
    if hasIndex { context.index = index }
    return plan
  }

  func isWaiting(_ pod: StoredObject) -> Bool {
    guard let info = pod.pod, info.node.isEmpty, !info.isGated, !info.isTerminal else {
      return false
    }
    return configuration.profiles[pod.schedulerName] != nil && !pod.meta.isBeingDeleted
      && !pod.meta.uid.isEmpty
  }
}
