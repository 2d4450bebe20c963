public import JSON
import KubeClientCore

/// A state of a service that `up` waits for.
public struct Goal: Sendable {
  public let service: Service
  private let condition: Dependency.Condition
  private let version: String?

  public enum Progress: Hashable, Sendable {
    case waiting(String)
    case reached
    case failed(String)
  }

  /// Only pods of this version of the workload count.
  public init(_ condition: Dependency.Condition, of service: Service, workload: JSONValue) {
    self.service = service
    self.condition = condition
    version = workload.label(Mark.version)
  }

  /// A health check bounds the wait for health by its own times.
  public var patience: Duration? {
    condition == .healthy ? service.healthCheck.map { .seconds($0.patienceSeconds) } : nil
  }

  public var word: String {
    switch condition {
    case .started: "started"
    case .healthy: "healthy"
    case .completed: "completed"
    }
  }

  public func progress(_ containers: [Container]) -> Progress {
    let own = containers.filter {
      $0.service == service.objectName && $0.version == version && !$0.isLeaving
    }
    if own.count(where: meets) >= service.replicas { return .reached }
    let behind = own.filter { !meets($0) }
    for container in behind {
      if case .stuck(let reason) = container.state { return .failed(reason) }
    }
    let ended = behind.filter(\.isFinished)
    if let last = ended.last, ended.count > service.retries ?? .max {
      return .failed(last.statusText)
    }
    return .waiting(behind.first?.statusText ?? "it has no pod")
  }

  private func meets(_ container: Container) -> Bool {
    switch condition {
    case .started: container.hasRun
    case .completed: container.state == .exited(code: 0)
    case .healthy:
      container.state == .running(isReady: true)
        || container.isFinished && container.state == .exited(code: 0) && service.healthCheck == nil
    }
  }
}
