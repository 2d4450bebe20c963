import Objects

/// Collects the changes since the last plan that could help a pod which fits nowhere.
struct ClusterChanges {
  /// The nodes that a pod has left.
  private var freed: Set<String> = []
  /// The cohorts of the pods that came or went.
  private var cohorts: Set<Cohort> = []
  /// The groups of which a further pod has a node.
  private(set) var grownGroups: Set<PodGroup.Name> = []
  /// The nodes that have changed, as they were before; nil for a new one.
  private var formerNodes: [String: NodeState?] = [:]
  private var concernsStorage = false
  private var concernsNamespaces = false
  private(set) var concernsBudgets = false

  var isEmpty: Bool {
    cohorts.isEmpty && formerNodes.isEmpty && !concernsStorage && !concernsNamespaces
      && !concernsBudgets
  }

  mutating func note(old: StoredObject?, new: StoredObject?) {
    guard let key = (new ?? old)?.objectKey else { return }
    switch key.kind {
    case .pod:
      let (before, after) = (AssignedPod(bound: old), AssignedPod(bound: new))
      if old?.pod?.isReady ?? false != new?.pod?.isReady ?? false { concernsBudgets = true }
      if let before, let after, before.isAlike(after) { return }
      if let before { noteDeparture(of: before, from: before.node) }
      if let after { noteArrival(of: after) }
    case .node:
      let (before, after) = (old.flatMap(NodeState.init), new.flatMap(NodeState.init))
      if let before, let after, before.filtersAlike(after) { return }
      if formerNodes[key.name] == nil { formerNodes[key.name] = .some(before) }
    case .namespace: if old?.meta.labels != new?.meta.labels { concernsNamespaces = true }
    case .podDisruptionBudget: concernsBudgets = true
    default: concernsStorage = true
    }
  }

  mutating func noteArrival(of resident: AssignedPod) {
    cohorts.insert(resident.cohort)
    if let group = resident.group, !resident.node.isEmpty { grownGroups.insert(group) }
  }

  mutating func noteDeparture(of resident: AssignedPod, from node: String) {
    freed.insert(node)
    cohorts.insert(resident.cohort)
    if resident.pod.pod?.claims.isEmpty == false { concernsStorage = true }
  }

  /// Tells whether the pod might fit now, or whether a node refuses it for another reason.
  func mayHelp(_ applicant: PodSignature, in snapshot: ClusterSnapshot) -> Bool {
    let (pod, hasClaims) = (applicant.demands, applicant.claimant != nil)
    let minds = applicant.cohort.neighbours != nil || !snapshot.minding.isEmpty
    if (concernsStorage && hasClaims) || (concernsNamespaces && minds) { return true }
    let around = Neighbourhood(of: applicant.cohort, namespaceLabels: snapshot.namespaceLabels)
    if cohorts.contains(where: around.isBound) { return true }
    let outranks = applicant.mayPreempt && snapshot.hasPod(below: applicant.priority)
    for name in freed {
      guard let node = snapshot.node(named: name), StandingFilters.refusal(of: pod, by: node) == nil
      else { continue }
      if outranks || MomentaryFilters.fits(pod, on: node) { return true }
    }
    return formerNodes.contains { name, before in
      guard let before, let node = snapshot.node(named: name) else { return true }
      let refusal = StandingFilters.refusal(of: pod, by: node)
      // Labels make the domains of neighbours, and the places of volumes.
      return refusal != StandingFilters.refusal(of: pod, by: before)
        || (refusal == nil && !node.hasRoom(of: before)) || minds || hasClaims
    }
  }
}
