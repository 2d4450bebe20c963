import APIServerCore
import Base
import CLICore
import ClusterCore
import ClusterHistory
import CommandKit
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux

/// Sends the requests of an `UndoClientStateMachine` with the user's credentials.
struct UndoClient {
  let query: HistoryQuery
  var options = UndoClientStateMachine.Options()
  let log: @Sendable (String) -> Void

  /// Requests the undo plan from the API server. If objects to restore are still terminating, waits
  /// for their deletion first.
  func prepareFirstPlan() async throws -> UndoPlan {
    var plan = try await requestPlan(after: nil, withForecast: true)
    if let first = plan.terminating.first { log("Waiting for a deletion to finish: \(first)") }
    let deadline = Machine.now() + options.timeout
    while let object = plan.terminating.first {
      guard Machine.now() < deadline else {
        throw CommandError(
          "nothing was changed, because a deletion has not finished: \(object)",
          advice: "find the cause with 'keelson why', and then run this command again")
      }
      try await query.client.loop.sleep(for: .milliseconds(250))
      plan = try await requestPlan(after: plan, withForecast: true)
    }
    return plan
  }

  /// Throws if the plan has conflicts, or a write that the user is not authorized for. Returns the
  /// updates and deletions that admission rejects in a dry run.
  func validatePlan(_ plan: UndoPlan) async throws -> [String] {
    if !options.isForced, let conflict = plan.conflicts.first {
      throw CommandError(
        CommandOutput.singleLine(
          "the undo would lose data or a later change: \(conflict); nothing was changed"),
        advice: "select fewer changes, or add --force to accept every conflict in the preview")
    }
    var rejections: [String] = []
    for step in plan.steps + plan.deferred {
      do {
        try await send(step, by: query.client, isDryRun: true)
      } catch {
        if error.status == 403, error.description.contains(bytes: "is forbidden: User \"") {
          throw CommandError("\(error); nothing was changed")
        }
        // Ignore rejected creations, because they can depend on an earlier step, such as the
        // creation of their namespace.
        if step.action != .create, [400, 403, 422].contains(error.status) {
          rejections.append("\(step.title): \(error)")
        }
      }
    }
    return rejections
  }

  /// Performs the undo, and returns a message for each change that was not reverted.
  func perform(_ approved: UndoPlan) async throws -> [String] {
    var run = UndoClientStateMachine(approved: approved, options: options, now: Machine.now())
    var (event, logged) = (UndoClientStateMachine.Event.planned(approved), Set<String>())
    defer {
      if run.hasWritten { log("To revert this undo, run: keelson undo --id \(approved.id)") }
    }
    while true {
      do {
        switch run.handle(event, now: Machine.now()) {
        case .write(let step, let userAgent):
          try await applyStep(step, as: userAgent)
          event = .written
        case .requestPlan(let delay, let reasons):
          if let reason = reasons.first, logged.insert(reason).inserted {
            log(CommandOutput.singleLine("Waiting for \(reason)"))
          }
          try await query.client.loop.sleep(for: delay)
          event = .planned(try await requestPlan(after: approved, withForecast: false))
        case .finish(let failures): return failures
        }
      } catch let failure as APIFailure {
        event = .failed(status: failure.status, message: failure.description)
      }
    }
  }

  private func requestPlan(after previous: UndoPlan?, withForecast: Bool) async throws -> UndoPlan {
    var query = query
    query.parameters.merge(previous?.continuation ?? [:]) { $1 }
    query.parameters["forecast"] = String(withForecast)
    guard let plan = UndoPlan(try await query.send(.undo)) else {
      throw CommandError(
        "the API server's plan is unreadable", advice: "use the cluster's version of keelson")
    }
    return plan
  }

  private func applyStep(_ step: UndoStep, as userAgent: String) async throws(APIFailure) {
    var client = query.client
    client.userAgent = userAgent
    try await send(step, by: client, isDryRun: false)
    log(CommandOutput.singleLine("\(step.title) \(step.action.rawValue)d"))
    guard let managers = step.managedFields else { return }
    do {
      try await client.patch(step.objectPath, merging: ["metadata": ["managedFields": managers]])
    } catch {
      log("Warning: the next server-side apply of it may need --force-conflicts: \(error)")
    }
  }

  private func send(_ step: UndoStep, by client: APIClient, isDryRun: Bool) async throws(APIFailure)
  {
    let (method, path): (Bytes, String) =
      switch step.action {
      case .create: ("POST", Files.directory(of: step.path))
      case .update: ("PUT", step.path)
      case .delete: ("DELETE", step.path)
      }
    // The options in the body of a DELETE replace those in the query.
    let body =
      isDryRun && step.action == .delete ? step.body.merging(["dryRun": ["All"]]) : step.body
    try await client.sendJSON(
      method, path + (isDryRun ? "?dryRun=All" : ""), sending: body, as: "application/json")
  }
}
