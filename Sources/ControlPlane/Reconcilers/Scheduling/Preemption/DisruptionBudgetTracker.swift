import Base
import Objects
import ReconcilerKit
import Registry

/// Tracks the cached PodDisruptionBudgets, and how much of them the current plan has used.
struct DisruptionBudgetTracker {
  private let view: ClusterView
  private var allowances: [StoreKey: Int64] = [:]
  /// The budgets that this scheduling round already updates. A second update would conflict.
  private var written: Set<StoreKey> = []

  init(_ view: ClusterView) {
    self.view = view
  }

  /// Returns the pods whose eviction would violate a budget, if they are evicted in this order.
  mutating func budgetViolatingPodKeys(among pods: [StoredObject]) -> Set<StoreKey> {
    var spent: [StoreKey: Int64] = [:]
    return Set(
      pods.filter { pod in
        do {
          guard let budget = try VoluntaryEviction.applicableBudget(on: pod, in: view) else {
            return false
          }
          spent[budget.stored.key, default: 0] += 1
          return spent[budget.stored.key, default: 0] > remainingDisruptions(of: budget)
        } catch {
          return true
        }
      }.map(\.key))
  }

  mutating func consumeBudget(on pod: StoredObject) {
    guard let budget = budget(of: pod) else { return }
    allowances[budget.stored.key] = remainingDisruptions(of: budget) - 1
  }

  /// Returns the step that evicts a pod and charges its budget, or nil if that must wait for the
  /// next plan. A forced eviction bypasses the budget.
  mutating func evictionStep(
    of pod: StoredObject, _ options: DeleteOptions, isForced: Bool, at now: WallTime
  ) -> WriteStep? {
    if let budget = budget(of: pod), !written.insert(budget.stored.key).inserted { return nil }
    do {
      return try VoluntaryEviction.step(evicting: pod, options, in: view, at: now)
    } catch {
      return isForced ? WriteStep([.delete(pod, options)]) : nil
    }
  }

  private func budget(of pod: StoredObject) -> DisruptionBudget? {
    try? VoluntaryEviction.applicableBudget(on: pod, in: view)
  }

  private mutating func remainingDisruptions(of budget: DisruptionBudget) -> Int64 {
    let remaining =
      allowances[budget.stored.key] ?? VoluntaryEviction.allowedEvictionCount(of: budget, in: view)
    allowances[budget.stored.key] = remaining
    return remaining
  }
}
