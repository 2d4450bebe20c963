public import JSON
import KubeClientCore
import Objects

/// A service state that a command waits for, such as started, healthy or completed.
public struct ServiceWaitCondition: Sendable {
  /// The service's object name.
  public let service: String
  private let condition: ServiceDependency.Condition
  private let workload: JSONValue
  private let replicas: Int

  public enum Progress: Hashable, Sendable {
    case waiting(String)
    /// The service has reached the awaited state, which the text describes.
    case reached(String)
    case failed(String)

    public static let missingPod = waiting("no pod has been created")

    public var isFinal: Bool { if case .waiting = self { false } else { true } }
  }

  /// Creates a wait condition that considers only the pods of this version of the workload.
  public init(_ condition: ServiceDependency.Condition, of service: Service, workload: JSONValue) {
    (self.service, self.condition) = (service.objectName, condition)
    (self.workload, replicas) = (workload, service.replicas)
  }

  public init(_ condition: ServiceDependency.Condition, of existing: ServiceWorkload) {
    (service, self.condition) = (existing.objectReference.name, condition)
    (workload, replicas) = (existing.object, existing.replicas)
  }

  private var spec: AnyKind.WorkloadSpec { AnyKind.Workload(value: workload).spec }
  private var probe: CoreV1.Probe? { spec.template.spec.containers.first?.readinessProbe }
  private var hasCheck: Bool { probe != nil }

  /// The time for which the health check may fail.
  public var healthTimeout: Duration? {
    guard condition == .healthy, hasCheck else { return nil }
    return workload.annotation(ComposeMetadata.healthSeconds).flatMap { Int32($0) }.map {
      .seconds($0)
    }
  }

  /// The number of failed checks that make a container unhealthy, and the minimum time that they
  /// take.
  public var failureLimit: (count: Int64, time: Duration)? {
    guard let probe else { return nil }
    return healthTimeout.map {
      let checkSeconds = max(1, probe.failureThreshold) * max(1, probe.timeoutSeconds)
      let seconds = max(1, $0.components.seconds - checkSeconds)
      return (seconds / max(1, probe.periodSeconds) + 1, .seconds(seconds))
    }
  }

  public var stateName: String {
    switch condition {
    case .started: "started"
    case .healthy: hasCheck ? "healthy" : "running"
    case .completed: "completed"
    }
  }

  public func progress(_ containers: [Container]) -> Progress {
    let own = containers.filter {
      $0.service == service && $0.version == workload.label(ComposeMetadata.version)
        && !$0.isTerminating
    }
    if replicas == 0 { return .reached("scaled to 0") }
    let met = own.filter(isMetByContainer)
    if met.count >= replicas {
      let exited = condition == .healthy ? met.count(where: \.isFinished) : 0
      if exited == 0 { return .reached(stateName) }
      return .reached(
        exited == met.count ? "exited (0)" : "exited (0) in \(exited) of \(met.count) replicas")
    }
    let unmet = own.filter { !isMetByContainer($0) }
    for container in unmet {
      if case .stuck(let reason) = container.state { return .failed(reason) }
      if container.isPaused, condition != .completed {
        return .failed("the container is paused; run `keelson compose unpause` first")
      }
      let cannotBecomeHealthy =
        container.isBackingOff || container.isFinished && container.exitCode == 0
      if condition == .healthy, cannotBecomeHealthy { return .failed(container.statusText) }
    }
    let retries =
      workload.at("spec", "backoffLimitPerIndex").int64 ?? workload.at("spec", "backoffLimit").int64
    let finished = unmet.filter(\.isFinished)
    if let last = finished.last, finished.count > retries ?? .max {
      return .failed(last.statusText)
    }
    return unmet.first.map { .waiting($0.statusText) } ?? .missingPod
  }

  private func isMetByContainer(_ container: Container) -> Bool {
    guard !container.isPaused else { return false }
    return switch condition {
    // Ignore finished pods of a Deployment, which retains the pods that a node shutdown has
    // terminated.
    case .started:
      container.hasRun && !container.isSuspended && !(container.isFinished && spec.replicas != nil)
    case .completed: container.exitCode == 0
    case .healthy:
      container.state == .running(isReady: true)
        || container.isFinished && container.exitCode == 0 && !hasCheck && spec.replicas == nil
    }
  }
}
