public import Base

/// Decides what the client of an undo does next, after the user has approved the first plan.
///
///     plan --> write its steps --> request a plan --> ... --> wait until all is ready --> finish
public struct UndoClientStateMachine: Sendable {
  public enum Event: Sendable {
    case planned(UndoPlan)
    case written
    /// The last request has failed. The status is nil if there was no response.
    case failed(status: Int?, message: String)
  }

  public enum Effect: Equatable, Sendable {
    case write(UndoStep, userAgent: String)
    case requestPlan(after: Duration, waitingFor: [String])
    /// The undo has succeeded only if there are no failures.
    case finish(failures: [String])
  }

  public struct Options: Sendable {
    public var isForced = false
    public var waitsUntilReady = true
    /// How long to retry and to wait, after the last successful write.
    public var timeout = Duration.seconds(120)

    public init() {}
  }

  private struct Request: Hashable {
    let path: String
    let action: UndoStep.Action
  }

  public private(set) var hasWritten = false
  private let approved: UndoPlan
  private let options: Options
  private var plan: UndoPlan
  /// The number of times that each request may still be sent. This ensures that only writes shown
  /// in the preview are made, and that a write is not repeated if a webhook changes it.
  private var allowed: [Request: Int] = [:]
  /// The steps of the current plan that are left. The first one has been sent.
  private var queue: ArraySlice<UndoStep> = []
  /// The failures of the current plan's steps. `isTemporary` is true if a later retry may fix any
  /// of them.
  private var failures: [String] = []
  private var isTemporary = false
  private var outdated: Set<String> = []
  /// The number of plans that were requested since the last successful write.
  private var attempts = 0
  private var deadline: Instant

  /// Admission can reject a write until a controller has acted, for example on a new quota.
  private static let attemptsMax = 6
  private static let ownerUpdatesMax = 3

  public init(approved: UndoPlan, options: Options, now: Instant) {
    (self.approved, plan, self.options) = (approved, approved, options)
    deadline = now + options.timeout
    for step in approved.steps + approved.deferred {
      allowed[Request(path: step.path, action: step.action), default: 0] += 1
      // Also allow an update, because a controller may create the object first, as happens with the
      // default service account.
      if step.action == .create {
        allowed[Request(path: step.path, action: .update)] = 1
      }
    }
  }

  /// Returns the client's next action. The first event must be the approved plan.
  public mutating func handle(_ event: Event, now: Instant) -> Effect {
    switch (event, queue.popFirst()) {
    case (.planned(let next), _):
      plan = next
      return nextEffect(now: now)
    case (.written, let step?):
      allowed[Request(path: step.path, action: step.action), default: 0] -= 1
      (hasWritten, attempts, deadline) = (true, 0, now + options.timeout)
    case (.failed(let status, let message), let step?):
      failures.append("\(step.title): \(message)")
      isTemporary = isTemporary || Self.isTemporary(status)
      // Request a new plan immediately, so that the steps stay in order. For example, a service
      // account must be restored before its pods.
      let isOutdated = status == 409 && outdated.insert(step.path).inserted
      if isOutdated || status == nil || step.isPrerequisite, !queue.isEmpty {
        failures.append("the objects after it; run the command again to continue")
        queue = []
      }
    case (.failed(let status, let message), nil) where now >= deadline || !Self.isTemporary(status):
      return finishEffect(failures + ["the result could not be checked: \(message)"])
    case (_, nil): break
    }
    return nextWrite()
  }

  private static func isTemporary(_ status: Int?) -> Bool {
    status.map { $0 >= 500 || $0 == 409 || $0 == 429 } ?? true
  }

  private mutating func nextEffect(now: Instant) -> Effect {
    let steps = plan.steps.filter {
      let extra = $0.changesOnlyOwners ? Self.ownerUpdatesMax : 0
      return allowed[Request(path: $0.path, action: $0.action), default: 0] + extra > 0
    }
    let missing = plan.steps.first {
      $0.action == .create && $0.isPrerequisite
        && allowed[Request(path: $0.path, action: .create)] == nil
    }
    if let missing {
      return finishEffect([
        "\(missing.title): it was deleted after the preview; run the command again"
      ])
    }
    guard steps.isEmpty else {
      guard options.isForced || plan.conflicts.isEmpty else { return finishEffect(plan.conflicts) }
      if !failures.isEmpty, now >= deadline || !isTemporary && attempts >= Self.attemptsMax {
        return finishEffect(failures)
      }
      (queue, failures, isTemporary) = (steps[...], [], false)
      return nextWrite()
    }
    failures = []
    let changed = plan.steps.map { "\($0.title): a webhook or another client has changed it again" }
    let waiting =
      plan.deferred.map { "\($0.title): it is updated only after its claim is bound" }
      + (options.waitsUntilReady ? plan.unready : [])
    let canImprove = plan.problems.allSatisfy { hasWritten && approved.problems.contains($0) }
    guard changed.isEmpty, !waiting.isEmpty, canImprove, now < deadline else {
      return finishEffect(changed + waiting)
    }
    return requestPlan(waitingFor: waiting)
  }

  private mutating func nextWrite() -> Effect {
    guard let step = queue.first else {
      return requestPlan(waitingFor: isTemporary ? failures : [])
    }
    let isLast = queue.count == 1 && failures.isEmpty && plan.deferred.isEmpty
    return .write(step, userAgent: plan.clientName + (isLast ? "" : "+"))
  }

  private mutating func requestPlan(waitingFor reasons: [String]) -> Effect {
    defer { attempts += 1 }
    let delay: Duration = attempts == 0 ? .zero : .milliseconds(min(50 << min(attempts, 5), 1000))
    return .requestPlan(after: delay, waitingFor: attempts < 3 ? [] : reasons)
  }

  private func finishEffect(_ failures: [String]) -> Effect {
    .finish(
      failures: approved.problems + plan.problems.filter { !approved.problems.contains($0) }
        + failures)
  }
}
