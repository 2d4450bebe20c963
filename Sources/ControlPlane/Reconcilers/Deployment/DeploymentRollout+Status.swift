import Base
import JSON
import Objects
import ReconcilerKit

/// Computes a Deployment's status (apps/v1 DeploymentStatus).
extension DeploymentRollout {
  static let progressing = "Progressing"

  private struct ReplicaCounts: Equatable {
    var replicas: Int64
    var updated: Int64
    var ready: Int64
    var available: Int64
    var unavailable: Int64
  }

  private var counts: ReplicaCounts {
    let available = sets.reduce(0) { $0 + $1.status.available }
    return ReplicaCounts(
      replicas: sets.reduce(0) { $0 + $1.status.replicas },
      updated: newSet?.status.replicas ?? 0, ready: sets.reduce(0) { $0 + $1.status.ready },
      available: available,
      unavailable: max(0, sets.reduce(0) { $0 + $1.replicas } - available))
  }

  private var lastCounts: ReplicaCounts {
    ReplicaCounts(
      replicas: max(0, status.replicas), updated: max(0, status.updatedReplicas),
      ready: max(0, status.readyReplicas), available: max(0, status.availableReplicas),
      unavailable: max(0, status.unavailableReplicas))
  }

  /// Whether every pod has the newest template and is available
  /// (deploymentutil.DeploymentComplete).
  var isComplete: Bool {
    let counts = counts
    return counts.updated == spec.replicas && counts.replicas == spec.replicas
      && counts.available == spec.replicas
  }

  var progressingCondition: Condition? { status.conditions[Self.progressing] }

  /// The name of the current rollout in messages.
  var subject: String { newSet.map { "ReplicaSet \"\($0.name)\"" } ?? "Deployment \"\(key.name)\"" }

  var isObserved: Bool { status.observedGeneration == deployment.meta.generation }

  /// Whether the status reports that the current rollout exceeded its progress deadline.
  var hasTimedOut: Bool {
    isObserved && progressingCondition?.reason == "ProgressDeadlineExceeded"
      && !reportsEarlierRollout
  }

  /// Whether the condition still reports the result of another set's rollout.
  private var reportsEarlierRollout: Bool {
    ["NewReplicaSetAvailable", "ProgressDeadlineExceeded"].contains(progressingCondition?.reason)
      && progressingCondition?.message.hasPrefix(subject) != true
  }

  /// The condition to write first if the rollout was paused or resumed, so that paused time does
  /// not count toward the deadline (checkPausedConditions).
  var pauseCondition: Condition? {
    guard spec.progressDeadlineSeconds != nil else { return nil }
    let reason = progressingCondition?.reason
    if reason == "ProgressDeadlineExceeded" { return nil }
    if spec.isPaused, reason != "DeploymentPaused" {
      return .init(Self.progressing, "Unknown", "DeploymentPaused", "Deployment is paused")
    }
    if !spec.isPaused, reason == "DeploymentPaused" || reason == Self.replicaOverrideReason {
      return .init(Self.progressing, "Unknown", "DeploymentResumed", "Deployment is resumed")
    }
    return nil
  }

  /// The condition to write if the newest set exists but its rollout has not been reported yet.
  /// Kubernetes keeps the earlier result when an old set is reused, but an automatic rollback needs
  /// the deadline to restart.
  var foundReplicaSetCondition: Condition? {
    guard spec.progressDeadlineSeconds != nil, let newSet,
      progressingCondition == nil || spec.options.revertsOnFailure && reportsEarlierRollout
    else { return nil }
    return .init(
      Self.progressing, "True", "FoundNewReplicaSet", "Found new replica set \"\(newSet.name)\"")
  }

  func createdReplicaSetCondition(_ set: ObjectKey) -> Condition? {
    guard spec.progressDeadlineSeconds != nil else { return nil }
    return .init(
      Self.progressing, "True", "NewReplicaSetCreated", "Created new replica set \"\(set.name)\"")
  }

  // MARK: - Status

  enum StatusUpdateScope {
    /// Only the replica counts and the Available condition, while no rollout is in progress.
    case counts
    /// The replica counts, the Available condition and the progress of the rollout.
    case rollout
    /// Another controller reports the progress and enforces the deadline.
    case replicaOverride
  }

  /// Returns the step that updates an outdated status, and the time until the status must be
  /// checked again. A new ReplicaSet's revision is written in the same step, which saves a write.
  func statusUpdate(
    _ scope: StatusUpdateScope, condition: Condition? = nil, collisions: Int64? = nil,
    revision: Int64? = nil
  ) -> (step: WriteStep?, lookAgain: Duration?) {
    let counts = counts
    var conditions = status.conditions
    if let condition { conditions.update(condition, at: now) }
    let (availability, reason, message) =
      counts.available >= spec.availableMin
      ? ("True", "MinimumReplicasAvailable", "Deployment has minimum availability.")
      : ("False", "MinimumReplicasUnavailable", "Deployment does not have minimum availability.")
    conditions.update(.init("Available", availability, reason, message), at: now)
    var requeueAfter: Duration?
    if scope == .rollout {
      updateProgressingCondition(counts, in: &conditions)
      updateReplicaFailure(in: &conditions)
      requeueAfter = [timeUntilProgressDeadline(conditions), canary?.remaining].compactMap(\.self)
        .min()
    } else if scope == .replicaOverride {
      let condition = replicaOverrideCondition
      conditions.update(
        condition, force: progressingCondition?.message != condition.message, at: now)
      updateReplicaFailure(in: &conditions)
    }
    var updated = AppsV1.Deployment(deployment)
    updated.status = makeStatus(counts, conditions, collisions)
    if let revision {
      updated.metadata.annotations[DeploymentAnnotation.revision] = String(revision)
    }
    return (.statusUpdate(of: deployment, to: updated.json), requeueAfter)
  }

  private func makeStatus(_ counts: ReplicaCounts, _ conditions: [Condition], _ collisions: Int64?)
    -> AppsV1.DeploymentStatus
  {
    var status = status
    status.observedGeneration = deployment.meta.generation
    status.replicas = counts.replicas
    status.updatedReplicas = counts.updated
    status.readyReplicas = counts.ready
    status.terminatingReplicas = sets.reduce(0) {
      $0 + (AppsV1.ReplicaSet($1.object).status.terminatingReplicas?.asCount ?? 0)
    }
    status.availableReplicas = counts.available
    status.unavailableReplicas = counts.unavailable
    status.conditions = conditions
    if let collisions { status.collisionCount = collisions }
    return status
  }

  /// Updates the Progressing condition (deployment controller, syncRolloutStatus).
  private func updateProgressingCondition(_ counts: ReplicaCounts, in conditions: inout [Condition])
  {
    guard let deadline = spec.progressDeadlineSeconds else {
      return conditions.remove(Self.progressing)
    }
    let current = conditions[Self.progressing]
    let reason = current?.reason
    if counts.replicas == counts.updated, reason == "NewReplicaSetAvailable" { return }
    let last = lastCounts
    // A crashing canary becomes ready repeatedly, which must not extend the deadline.
    let hasMoreReadyPods =
      (counts.ready > last.ready || counts.available > last.available) && canary == nil
    func update(_ status: String, _ reason: String, _ text: String, force: Bool = false) {
      conditions.update(
        .init(Self.progressing, status, reason, "\(subject) \(text)"), force: force, at: now)
    }
    if isComplete {
      update("True", "NewReplicaSetAvailable", "has successfully progressed.")
    } else if counts.updated > last.updated
      || counts.replicas - counts.updated < last.replicas - last.updated || hasMoreReadyPods
    {
      update("True", "ReplicaSetUpdated", "is progressing.", force: true)
    } else if let current, isPastDeadline(current, deadline) {
      update("False", "ProgressDeadlineExceeded", "has timed out progressing.")
    }
  }

  /// Copies the ReplicaFailure condition from a set, preferring the newest (getReplicaFailures).
  private func updateReplicaFailure(in conditions: inout [Condition]) {
    let type = ReplicaSetReconciler.failureCondition
    let failures = ([newSet].compactMap { $0 } + sets).compactMap {
      AppsV1.ReplicaSet($0.object).status.conditions[type]
    }
    guard let failure = failures.first else { return conditions.remove(type) }
    conditions.update(.init(type, failure.status, failure.reason, failure.message), at: now)
  }

  func creationFailureCondition(of set: String, _ rejection: WriteRejection) -> Condition? {
    guard spec.progressDeadlineSeconds != nil else { return nil }
    return .init(
      Self.progressing, "False", "ReplicaSetCreateError",
      "Failed to create new replica set \"\(set)\": \(rejection.message)")
  }

  func configCopyFailureCondition(_ rejection: WriteRejection) -> Condition {
    .init(
      Self.progressing, "False", "ConfigurationCopyError",
      "Failed to create an immutable copy of a ConfigMap or Secret: \(rejection.message)")
  }

  private func isPastDeadline(_ condition: Condition, _ deadlineSeconds: Int64) -> Bool {
    switch condition.reason {
    case "NewReplicaSetAvailable": return false
    case "ProgressDeadlineExceeded": return true
    default:
      guard let updated = condition.lastUpdateTime else { return false }
      return now.milliseconds - updated.milliseconds > deadlineSeconds * 1000
    }
  }

  /// Returns the time until a stalled rollout exceeds its progress deadline.
  private func timeUntilProgressDeadline(_ conditions: [Condition]) -> Duration? {
    guard let deadlineDelay = spec.progressDeadlineSeconds, !isComplete,
      let condition = conditions[Self.progressing], condition.reason != "ProgressDeadlineExceeded",
      let updated = condition.lastUpdateTime
    else { return nil }
    let passed = now.milliseconds - updated.milliseconds
    // Adds one second, because timestamps are stored in whole seconds.
    return .milliseconds(max(1000, deadlineDelay * 1000 - passed + 1000))
  }
}
