import Base
import JSON
public import Objects
public import ReconcilerKit
import Registry
import Schemas

/// Maintains the status of each PodDisruptionBudget, whose allowed disruptions `VoluntaryEviction`
/// consumes.
public struct DisruptionReconciler: Reconciler {
  public let name = "disruption"
  public let eventSource = "controllermanager"
  public let batchesChanges = true
  public let collections: [KeyCollection]

  /// The time after which a pod in `disruptedPods` that was not deleted counts as healthy again.
  private static let deletionTimeout = Duration.seconds(120)

  public init(kinds: [Kind] = Kind.all) {
    let definitions = kinds.filter { $0 == .customResourceDefinition }
    collections = .collections([.podDisruptionBudget, .pod] + WorkloadScale.kinds + definitions)
  }

  // MARK: - Watched changes

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == .podDisruptionBudget { return [.object(key)] }
    if key.kind == .customResourceDefinition {
      // The CRD's scale subresource may have been added, removed or changed.
      guard old?.meta.generation != new?.meta.generation,
        let kind = view.types[definition: key.name]?.storageKind
      else { return [] }
      return view.objects(kind).flatMap { affectedKeys(old: nil, new: $0, in: view) }
    }
    guard view.count(of: .podDisruptionBudget, in: key.namespace) > 0 else { return [] }
    let isSame = old?.meta.uid == new?.meta.uid && old?.meta.controller == new?.meta.controller
    var pods: [StoredObject] = []
    if key.kind == .pod {
      let isEquivalent =
        isSame && old?.meta.labels == new?.meta.labels && old?.pod?.isReady == new?.pod?.isReady
        && old?.meta.isBeingDeleted == new?.meta.isBeingDeleted
      if !isEquivalent { pods = [old, new].compactMap { $0 } }
    } else if WorkloadScale.kinds.contains(key.kind) || key.kind.isCustom,
      !isSame || desiredReplicas(of: old, in: view) != desiredReplicas(of: new, in: view)
    {
      let dependents = [old, new].compactMap { $0 }.flatMap { view.dependents(of: $0.meta.uid) }
      pods = (dependents + dependents.flatMap { view.dependents(of: $0.meta.uid) })
        .filter { $0.objectKey?.kind == .pod }
    }
    return DisruptionBudget.budgetsCovering(pods, in: view).map { .key($0.stored.key) }
  }

  private func desiredReplicas(of workload: StoredObject?, in view: ClusterView) -> Int64? {
    guard let workload else { return nil }
    return try? WorkloadScale(of: workload, in: view).replicas
  }

  // MARK: - Planning

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.object(let key)) = key, key.kind == .podDisruptionBudget,
      let stored = view[key]
    else { return .nothing }
    var budget = DisruptionBudget(stored)
    // Wait until the cache has caught up. Pod states from before an eviction would give back the
    // allowed disruption that the eviction consumed, and a cache from before the budget's creation
    // might contain no pods.
    let wasChangedByOthers =
      budget.status.disruptedPods?.isEmpty == false
      || budget.status.observedGeneration != stored.meta.generation
    if wasChangedByOthers, view.syncedRevision < stored.modRevision {
      return .waiting(for: stored.modRevision)
    }
    let pods = budget.pods(in: view)
    let timeout = Self.pruneDisruptedPods(of: &budget, pods: pods, now: context.now)
    let event: PlannedEvent?
    do throws(BudgetPodCounts.UnknownScaleError) {
      let counts = try BudgetPodCounts(spec: budget.spec, pods: pods, in: view)
      Self.updateStatus(pods, against: counts, into: &budget, context)
      event = Self.statusEvent(on: stored, pods: pods, counts)
    } catch {
      guard view.syncedRevision >= error.revision else { return .waiting(for: error.revision) }
      budget.markSyncFailed(error.message, at: context.now)
      event = PlannedEvent.warning(
        stored, "CalculateExpectedPodCountFailed",
        "Failed to calculate the number of expected pods: \(error.message)")
    }
    let isChanged = budget.status != PolicyV1.PodDisruptionBudget(stored).status
    return ReconcilePlan(
      isChanged ? [WriteStep([budget.update], event: event)] : [], requeueAfter: timeout)
  }

  /// Removes the entries of `disruptedPods` whose deletion has happened or timed out. Returns the
  /// time until the next timeout.
  private static func pruneDisruptedPods(
    of budget: inout DisruptionBudget, pods: [StoredObject], now: WallTime
  ) -> Duration? {
    guard let listed = budget.status.disruptedPods else { return nil }
    var remaining = JSONObject()
    var waits: [Duration] = []
    // A pod that is newer than its `disruptedPods` entry is a different pod with the same name, as
    // happens with StatefulSets.
    for pod in pods where !pod.meta.isBeingDeleted && pod.createRevision < budget.stored.modRevision
    {
      guard let time = listed[pod.meta.name]?.string.flatMap(WallTime.init(rfc3339:)),
        time >= pod.meta.creationTime ?? time
      else { continue }
      let wait = deletionTimeout - .milliseconds(max(0, now.milliseconds - time.milliseconds))
      guard wait > .zero else { continue }
      remaining[pod.meta.name] = listed[pod.meta.name]
      waits.append(wait)
    }
    budget.status.disruptedPods = remaining.isEmpty ? nil : remaining
    return waits.min()
  }

  private static func updateStatus(
    _ pods: [StoredObject], against counts: BudgetPodCounts, into budget: inout DisruptionBudget,
    _ context: PlanContext
  ) {
    let disrupted = budget.status.disruptedPods
    let healthy = pods.count { pod in
      if context.plantedBug.is(.evictedPodsHealthy) { return pod.pod?.isReady == true }
      return DisruptionBudget.isHealthy(pod) && disrupted?[pod.meta.name]?.string == nil
    }
    budget.status.observedGeneration = budget.stored.meta.generation
    budget.status.currentHealthy = Int64(healthy)
    budget.status.desiredHealthy = counts.desired
    budget.status.expectedPods = counts.expected
    budget.setAllowedDisruptions(
      counts.expected > 0 ? max(0, Int64(healthy) - counts.desired) : 0, at: context.now)
  }

  private static func statusEvent(
    on budget: StoredObject, pods: [StoredObject], _ counts: BudgetPodCounts
  ) -> PlannedEvent? {
    if pods.isEmpty {
      return .normal(budget, "NoPods", "No matching pods found")
    }
    guard counts.hasUnmanagedPods else { return nil }
    return .warning(
      budget, "UnmanagedPods",
      "Pods selected by this PodDisruptionBudget (selector: \(selectorText(of: budget))) "
        + "were found to be unmanaged. As a result, the status of the PDB cannot be calculated "
        + "correctly, which may result in undefined behavior. To account for these pods please set "
        + "\".spec.minAvailable\" field of the PDB to an integer value.")
  }

  /// Formats the selector as in Kubernetes' events.
  private static func selectorText(of budget: StoredObject) -> String {
    let selector = PolicyV1.PodDisruptionBudget(budget).spec.selector ?? .empty
    let labels = selector.matchLabels.entries.sorted(by: <).map { "\($0.name): \($0.value)," }
    let expressions = selector.matchExpressions.map {
      "LabelSelectorRequirement{Key:\($0.key),Operator:\($0.operator),"
        + "Values:[\($0.values.joined(separator: " "))],},"
    }
    return "&LabelSelector{MatchLabels:map[string]string{\(labels.joined())},"
      + "MatchExpressions:[]LabelSelectorRequirement{\(expressions.joined())},}"
  }
}
