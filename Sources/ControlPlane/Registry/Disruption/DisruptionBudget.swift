public import Base
import JSON
public import Objects
public import ReconcilerKit

/// A PodDisruptionBudget, with the status that its reconciler computes and evictions consume.
public struct DisruptionBudget: Sendable {
  public let stored: StoredObject
  public let spec: PolicyV1.PodDisruptionBudgetSpec
  /// Initially the stored status. `update` writes it.
  public var status: PolicyV1.PodDisruptionBudgetStatus
  private let selector: LabelSelector

  private static let conditionType = "DisruptionAllowed"

  public init(_ stored: StoredObject) {
    self.stored = stored
    let budget = PolicyV1.PodDisruptionBudget(stored)
    (spec, status) = (budget.spec, budget.status)
    selector = LabelSelector(spec.selector)
  }

  /// Finds the budgets that select any of these pods, which must be in one namespace.
  public static func budgetsCovering(_ pods: [StoredObject], in view: ClusterView)
    -> [DisruptionBudget]
  {
    guard let namespace = pods.first?.objectKey?.namespace else { return [] }
    let budgets = Set(pods.map(\.meta.labels)).flatMap {
      view.objects(.podDisruptionBudget, in: namespace, selecting: $0)
    }
    return Set(budgets).sorted { $0.meta.name < $1.meta.name }.map(Self.init)
  }

  public static func isHealthy(_ pod: StoredObject) -> Bool {
    !pod.meta.isBeingDeleted && pod.pod?.isReady == true
  }

  public func pods(in view: ClusterView) -> [StoredObject] {
    view.objects(.pod, in: stored.meta.namespace, matching: selector)
  }

  public var update: WriteIntent {
    var updated = PolicyV1.PodDisruptionBudget(stored)
    updated.status = status
    return .updateStatus(from: stored, to: updated.json)
  }

  public var condition: Condition? { status.conditions[Self.conditionType] }

  public mutating func setAllowedDisruptions(_ count: Int64, at now: WallTime) {
    setAllowedCountAndCondition(
      count, reason: count > 0 ? "SufficientPods" : "InsufficientPods", message: "", at: now)
  }

  /// Allows no eviction, because the pods cannot be counted.
  public mutating func markSyncFailed(_ message: String, at now: WallTime) {
    setAllowedCountAndCondition(0, reason: "SyncFailed", message: message, at: now)
  }

  private mutating func setAllowedCountAndCondition(
    _ count: Int64, reason: String, message: String, at now: WallTime
  ) {
    var condition = Condition(Self.conditionType, count > 0 ? "True" : "False", reason, message)
    condition.observedGeneration = status.observedGeneration
    status.disruptionsAllowed = count
    status.conditions.set(condition, at: now)
  }
}
