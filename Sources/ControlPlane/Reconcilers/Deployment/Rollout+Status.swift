import Base
import JSON
import Objects
import ReconcilerKit

/// What a Deployment says of its rollout (apps/v1 DeploymentStatus).
extension Rollout {
  static let progressing = "Progressing"

  private struct Counts: Equatable {
    var replicas: Int64
    var updated: Int64
    var ready: Int64
    var available: Int64
    var unavailable: Int64
  }

  private var counts: Counts {
    let available = sets.reduce(0) { $0 + $1.status.available }
    return Counts(
      replicas: sets.reduce(0) { $0 + $1.status.replicas },
      updated: newSet?.status.replicas ?? 0, ready: sets.reduce(0) { $0 + $1.status.ready },
      available: available,
      unavailable: max(0, sets.reduce(0) { $0 + $1.replicas } - available))
  }

  private var lastCounts: Counts {
    Counts(
      replicas: max(0, status.replicas), updated: max(0, status.updatedReplicas),
      ready: max(0, status.readyReplicas), available: max(0, status.availableReplicas),
      unavailable: max(0, status.unavailableReplicas))
  }

  /// Every pod is of the newest template and available (deploymentutil.DeploymentComplete).
  var isComplete: Bool {
    let counts = counts
    return counts.updated == spec.replicas && counts.replicas == spec.replicas
      && counts.available == spec.replicas
  }

  /// The condition Progressing as it was written last.
  var progressingCondition: Condition? { status.conditions[Self.progressing] }

  /// Names the present rollout in messages.
  var subject: String { newSet.map { "ReplicaSet \"\($0.name)\"" } ?? "Deployment \"\(key.name)\"" }

  /// The status is of the present spec.
  var isObserved: Bool { status.observedGeneration == deployment.meta.generation }

  /// The status says that this very rollout has passed its deadline.
  var hasTimedOut: Bool {
    isObserved && progressingCondition?.reason == "ProgressDeadlineExceeded"
      && !reportsEarlierRollout
  }

  /// The condition still says how the rollout of another set ended.
  private var reportsEarlierRollout: Bool {
    ["NewReplicaSetAvailable", "ProgressDeadlineExceeded"].contains(progressingCondition?.reason)
      && progressingCondition?.message.hasPrefix(subject) != true
  }

  /// A condition to say before anything else: the rollout was paused or resumed, so that its time
  /// is not counted (checkPausedConditions).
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

  /// The newest set is there, and nothing has been said of the rollout yet. Kubernetes lets
  /// an earlier verdict stand when an old set comes back; a revert needs the deadline to run.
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

  // MARK: - The status

  enum StatusScope {
    /// The counts and whether enough is available: while nothing is rolled out.
    case counts
    /// How far the rollout is too.
    case rollout
    /// Another controller says how far the rollout is, and keeps its deadline.
    case replicaOverride
  }

  /// Returns the step that updates the status, if it is outdated, and the time until it expires.
  /// The revision of a new set is written in the same step, which saves a write.
  func statusUpdate(
    _ scope: StatusScope, condition: Condition? = nil, collisions: Int64? = nil,
    revision: Int64? = nil
  ) -> (step: Step?, lookAgain: Duration?) {
    let counts = counts
    var conditions = status.conditions
    if let condition { conditions.update(condition, at: now) }
    conditions.update(
      counts.available >= spec.availableMin
        ? .init(
          "Available", "True", "MinimumReplicasAvailable",
          "Deployment has minimum availability.")
        : .init(
          "Available", "False", "MinimumReplicasUnavailable",
          "Deployment does not have minimum availability."), at: now)
    var requeueAfter: Duration?
    if scope == .rollout {
      updateProgressing(counts, in: &conditions)
      updateReplicaFailure(in: &conditions)
      requeueAfter = [deadlineDelay(conditions), canary?.remaining].compactMap(\.self).min()
    } else if scope == .replicaOverride {
      let condition = replicaOverrideCondition
      conditions.update(
        condition, force: progressingCondition?.message != condition.message, at: now)
      updateReplicaFailure(in: &conditions)
    }
    var updated = AppsV1.Deployment(deployment)
    updated.status = status(counts, conditions, collisions)
    if let revision {
      updated.metadata.annotations[DeploymentAnnotation.revision] = String(revision)
    }
    let json = updated.json
    let step =
      deployment.isEquivalent(to: json) ? nil : Step([.updateStatus(from: deployment, to: json)])
    return (step, requeueAfter)
  }

  private func status(_ counts: Counts, _ conditions: [Condition], _ collisions: Int64?)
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

  /// The condition Progressing (deployment controller, syncRolloutStatus).
  private func updateProgressing(_ counts: Counts, in conditions: inout [Condition]) {
    guard let deadline = spec.progressDeadlineSeconds else {
      return conditions.remove(Self.progressing)
    }
    let current = conditions[Self.progressing]
    let reason = current?.reason
    if counts.replicas == counts.updated, reason == "NewReplicaSetAvailable" { return }
    let last = lastCounts
    // A canary that keeps crashing gets ready again and again, which must not put the deadline off.
    let hasMoreReadyPods =
      (counts.ready > last.ready || counts.available > last.available) && canary == nil
    if isComplete {
      conditions.update(
        .init(
          Self.progressing, "True", "NewReplicaSetAvailable",
          "\(subject) has successfully progressed."), at: now)
    } else if counts.updated > last.updated
      || counts.replicas - counts.updated < last.replicas - last.updated
      || hasMoreReadyPods
    {
      conditions.update(
        .init(Self.progressing, "True", "ReplicaSetUpdated", "\(subject) is progressing."),
        force: true, at: now)
    } else if let current, isPastDeadline(current, deadline) {
      conditions.update(
        .init(
          Self.progressing, "False", "ProgressDeadlineExceeded",
          "\(subject) has timed out progressing."), at: now)
    }
  }

  /// A set that cannot make its pods, the newest one before others (getReplicaFailures).
  private func updateReplicaFailure(in conditions: inout [Condition]) {
    let type = ReplicaSetReconciler.failureCondition
    let failures = ([newSet].compactMap { $0 } + sets).compactMap {
      AppsV1.ReplicaSet($0.object).status.conditions[type]
    }
    guard let failure = failures.first else { return conditions.remove(type) }
    conditions.update(.init(type, failure.status, failure.reason, failure.message), at: now)
  }

  /// The newest set could not be made.
  func createFailureCondition(of set: String, _ rejection: Rejection) -> Condition? {
    guard spec.progressDeadlineSeconds != nil else { return nil }
    return .init(
      Self.progressing, "False", "ReplicaSetCreateError",
      "Failed to create new replica set \"\(set)\": \(rejection.message)")
  }

  /// A copy of a ConfigMap or Secret could not be made.
  func copyFailureCondition(_ rejection: Rejection) -> Condition {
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

  /// When a rollout that stands still is to be called late.
  private func deadlineDelay(_ conditions: [Condition]) -> Duration? {
    guard let deadlineDelay = spec.progressDeadlineSeconds, !isComplete,
      let condition = conditions[Self.progressing],
      condition.reason != "ProgressDeadlineExceeded",
      let updated = condition.lastUpdateTime
    else { return nil }
    let passed = now.milliseconds - updated.milliseconds
    // A second more, because times are written in whole ones.
    return .milliseconds(max(1000, deadlineDelay * 1000 - passed + 1000))
  }
}
