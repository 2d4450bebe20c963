import ObjectRules
import Objects
import ReconcilerKit

/// Collects the changes since the last scheduling round that could make a pod schedulable.
struct RequeueTriggers {
  /// The nodes from which a pod was removed.
  private var freed: Set<String> = []
  /// The equivalence classes of the pods that were added or removed.
  private var podClasses: Set<PodEquivalenceClass> = []
  /// The pod groups in which another pod was bound.
  private(set) var grownGroups: Set<PodGroup.Name> = []
  /// The previous state of each changed node, or nil for a new node.
  private var formerNodes: [String: NodeState?] = [:]
  private var storageChanged = false
  private var claimQuotasChanged = false
  private var namespacesChanged = false
  private(set) var budgetsChanged = false

  var isEmpty: Bool {
    podClasses.isEmpty && formerNodes.isEmpty && !storageChanged && !namespacesChanged
      && !budgetsChanged && !claimQuotasChanged
  }

  mutating func record(old: StoredObject?, new: StoredObject?) {
    guard let key = (new ?? old)?.objectKey else { return }
    switch key.kind {
    case .pod:
      let (before, after) = (AssignedPod(bound: old), AssignedPod(bound: new))
      if old?.pod?.isReady ?? false != new?.pod?.isReady ?? false { budgetsChanged = true }
      if let before, let after, before.isEquivalent(after) { return }
      if let before { recordRemoval(of: before, from: before.node) }
      if let after { recordAddition(of: after) }
    case .node:
      let (before, after) = (old.flatMap(NodeState.init), new.flatMap(NodeState.init))
      if let before, let after, before.isEquivalentForFilters(after) { return }
      if formerNodes[key.name] == nil { formerNodes[key.name] = .some(before) }
    case .namespace: if old?.meta.labels != new?.meta.labels { namespacesChanged = true }
    case .podDisruptionBudget: budgetsChanged = true
    case .resourceQuota:
      // A quota can keep the scheduler from creating the claim for a pod's extended resources.
      let versions = [old, new].compactMap(\.self)
      if versions.contains(where: { QuotaStatusCalculator.appliesToKind($0, .resourceClaim) }) {
        claimQuotasChanged = true
      }
    default: storageChanged = true
    }
  }

  mutating func recordAddition(of assigned: AssignedPod) {
    podClasses.insert(assigned.podClass)
    if let group = assigned.group, !assigned.node.isEmpty { grownGroups.insert(group) }
  }

  mutating func recordRemoval(of assigned: AssignedPod, from node: String) {
    freed.insert(node)
    podClasses.insert(assigned.podClass)
    if assigned.pod.pod?.claims.isEmpty == false { storageChanged = true }
  }

  /// Returns whether the pod might fit now, or a node now rejects it for a different reason.
  func mayAffectScheduling(_ signature: PodSchedulingSignature, in snapshot: SchedulerSnapshot)
    -> Bool
  {
    let pod = signature.requirements
    let claimable = Set(snapshot.extendedResourceClasses.classNames(for: pod.requests).keys)
    let hasClaims = signature.claimOwnerUID != nil || !claimable.isEmpty
    if claimQuotasChanged, !claimable.isEmpty { return true }
    let hasInterPodTerms =
      signature.podClass.interPodTerms != nil || !snapshot.classesWithAffinity.isEmpty
    if (storageChanged && hasClaims) || (namespacesChanged && hasInterPodTerms) { return true }
    let topology = TopologyCounts(of: signature.podClass, namespaceLabels: snapshot.namespaceLabels)
    if podClasses.contains(where: topology.isAffected) { return true }
    let canPreempt = signature.mayPreempt && snapshot.hasPodWithPriority(below: signature.priority)
    for name in freed {
      guard let node = snapshot.node(named: name),
        NodePropertyFilters.firstFailure(of: pod, by: node) == nil
      else { continue }
      if canPreempt || ResourceFilters.fits(pod, on: node, claimable: claimable) { return true }
    }
    return formerNodes.contains { name, before in
      guard let before, let node = snapshot.node(named: name) else { return true }
      let failure = NodePropertyFilters.firstFailure(of: pod, by: node)
      // Node labels determine topology domains and the reachability of volumes.
      return failure != NodePropertyFilters.firstFailure(of: pod, by: before)
        || (failure == nil && !node.hasSameCapacity(of: before)) || hasInterPodTerms || hasClaims
    }
  }
}
