public import Base
import JSON
public import Objects
public import ReconcilerKit

/// Deletes a pod if its disruption budget allows it. Implements `pods/NAME/eviction`.
///
/// The budget and the pod change in one transaction, so two evictions never use the same
/// disruption. The budget's status may be stale, so the transaction also compares the pods that
/// must stay healthy.
public enum VoluntaryEviction {
  public enum Failure: Error, Hashable, Sendable {
    case severalBudgets
    /// The reconciler has not seen the budget's newest spec.
    case unprocessed(budget: String)
    /// The reconciler cannot count the budget's pods, for the given reason.
    case uncounted(budget: String, reason: String)
    /// Too many evictions have not been observed by the reconciler yet.
    case backlog(budget: String)
    case exhausted(budget: String, desired: Int64, healthy: Int64)
  }

  private static let disruptedPodsMax = 2000
  /// A transaction has at most 128 compares. Further pods are counted, but not compared.
  private static let comparedPodsMax = 100

  public static func step(
    evicting pod: StoredObject, _ options: DeleteOptions = DeleteOptions(), in view: ClusterView,
    at now: WallTime
  ) throws(Failure) -> WriteStep {
    var options = options
    if options.disruption == nil {
      options.disruption = PodDisruptionReason(
        reason: "EvictionByEvictionAPI", message: "Eviction API: evicting")
    }
    let deletion = WriteIntent.delete(pod, options)
    guard var budget = try applicableBudget(on: pod, in: view) else { return WriteStep([deletion]) }
    try checkStatusAllowsEviction(of: budget)
    let allowed = budget.status.disruptionsAllowed
    let desired = max(0, budget.status.desiredHealthy)
    let healthy = budget.pods(in: view).filter(DisruptionBudget.isHealthy)
    let remaining = healthy.filter { $0.key != pod.key }
    guard allowed > 0, remaining.count >= desired else {
      throw .exhausted(
        budget: budget.stored.meta.name, desired: desired,
        healthy: min(Int64(healthy.count), budget.status.currentHealthy))
    }
    budget.setAllowedDisruptions(allowed - 1, at: now)
    var disrupted = budget.status.disruptedPods ?? JSONObject()
    disrupted[pod.meta.name] = .string(now.rfc3339)
    budget.status.disruptedPods = disrupted
    let compared = remaining.prefix(min(Int(desired), comparedPodsMax))
    return WriteStep([budget.update, deletion], guards: compared.map(StepPrecondition.unchanged))
  }

  /// Returns how many consecutive evictions the budget allows now.
  public static func allowedEvictionCount(of budget: DisruptionBudget, in view: ClusterView)
    -> Int64
  {
    guard (try? checkStatusAllowsEviction(of: budget)) != nil else { return 0 }
    let healthy = Int64(budget.pods(in: view).count(where: DisruptionBudget.isHealthy))
    return max(
      0, min(budget.status.disruptionsAllowed, healthy - max(0, budget.status.desiredHealthy)))
  }

  /// Returns the budget that an eviction is charged to, or nil if evicting the pod is no
  /// disruption.
  public static func applicableBudget(
    on pod: StoredObject, in view: ClusterView
  ) throws(Failure) -> DisruptionBudget? {
    guard let info = pod.pod, !info.isTerminal, info.phase != .pending, !pod.meta.isBeingDeleted
    else { return nil }
    let budgets = DisruptionBudget.budgetsCovering([pod], in: view)
    guard let budget = budgets.first else { return nil }
    guard budgets.count == 1 else { throw .severalBudgets }
    if info.isReady { return budget }
    let desired = max(0, budget.status.desiredHealthy)
    let isMet = desired > 0 && budget.status.currentHealthy >= desired
    return isMet || budget.spec.unhealthyPodEvictionPolicy == "AlwaysAllow" ? nil : budget
  }

  private static func checkStatusAllowsEviction(of budget: DisruptionBudget) throws(Failure) {
    let name = budget.stored.meta.name
    if budget.status.observedGeneration < budget.stored.meta.generation {
      throw .unprocessed(budget: name)
    }
    if budget.status.disruptedPods?.count ?? 0 > disruptedPodsMax {
      throw .backlog(budget: name)
    }
    if let condition = budget.condition, condition.reason == "SyncFailed" {
      throw .uncounted(budget: name, reason: condition.message)
    }
  }
}
