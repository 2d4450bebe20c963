public import JSON

/// The progress of a service's tasks towards its spec.
public struct ServiceConvergence: Sendable {
  public let outcome: Outcome
  /// The progress lines for the user, including the reasons why tasks are blocked.
  public let lines: [String]

  public enum Outcome: Hashable, Sendable {
    case inProgress, converged
    /// The cluster has rolled the update back.
    case reverted
    case failing(task: String, reason: String)
  }

  public init(of service: SwarmService, pods: [JSONValue]) {
    let tasks = SwarmTask.tasks(of: service, among: pods).filter {
      !$0.hasTerminated && !$0.isTerminating
    }
    let current = tasks.filter { $0.version == SwarmService.version(of: service.object) }
    let readyCount = current.count(where: \.isReady)
    lines =
      ["overall progress: \(readyCount) out of \(service.desiredCount) tasks"]
      + current.compactMap { task in task.error.map { "\(task.name): \($0)" } }
    if service.isReverted {
      outcome = .reverted
    } else if let task = current.first(where: { $0.failure != nil }), let reason = task.failure {
      outcome = .failing(task: task.name, reason: reason)
    } else {
      let isComplete = readyCount == service.desiredCount && tasks.count == readyCount
      outcome = service.isRolledOut && isComplete ? .converged : .inProgress
    }
  }
}
