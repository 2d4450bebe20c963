import Base

/// The information needed to find a pod's container logs.
public struct PodLogInfo: Equatable, Sendable {
  public let uid: String
  public let containers: [String]
  /// Nil before the first container has run.
  public let observedState: ObservedPodState?
  /// The containers that have exited and will restart. `previous` selects their last attempt.
  public let restarting: Set<String>

  public init(
    uid: String, containers: [String], observedState: ObservedPodState?,
    restarting: Set<String> = []
  ) {
    self.uid = uid
    self.containers = containers
    self.observedState = observedState
    self.restarting = restarting
  }

  /// Why there is no log, with the kubelet's messages (validateContainerLogStatus).
  public enum LookupError: Error, Hashable, Sendable {
    /// Reported with the HTTP status 404.
    case notFound(String)
    /// Reported with the HTTP status 400.
    case badRequest(String)
  }

  public func resolveAttempt(
    _ container: String, previous: Bool, of pod: String
  ) throws(LookupError) -> Int {
    guard containers.contains(container) else {
      throw .notFound("container \"\(container)\" not found in pod \"\(pod)\"")
    }
    let observed = observedState?[container]
    if previous {
      if let observed, restarting.contains(container) { return observed.attempt }
      guard let exit = observed?.previous else {
        throw .badRequest(
          "previous terminated container \"\(container)\" in pod \"\(pod)\" not found")
      }
      return exit.attempt
    }
    guard let observed else {
      throw .badRequest(
        "container \"\(container)\" in pod \"\(pod)\" is waiting to start: ContainerCreating")
    }
    return observed.attempt
  }

  /// Whether more may be written to the attempt's log.
  public func isRunning(_ container: String, attempt: Int) -> Bool {
    guard case .running(let process)? = observedState?[container]?.state else { return false }
    return process.attempt == attempt
  }
}

extension AgentCore {
  /// Returns the log information of the pod with this name, if the node has one. If there are
  /// several, as during a replacement, it prefers one that is not terminating.
  public func logInfo(namespace: String, name: String) -> PodLogInfo? {
    let named = podUIDs.compactMap { pods[$0] }.filter {
      $0.pod?.namespace == namespace && $0.pod?.name == name
    }
    let active = named.last { $0.pod?.isDeleted == false && $0.storedSpec?.isKeyDeleted != true }
    return (active ?? named.first)?.logInfo
  }

  public func logInfo(uid: String) -> PodLogInfo? { pods[uid]?.logInfo }
}

extension AgentPod {
  var logInfo: PodLogInfo? {
    pod.map { pod in
      PodLogInfo(
        uid: uid, containers: pod.containerNames, observedState: observedState,
        restarting: restarting)
    }
  }

  /// The containers that wait to restart. As in the pod status, their exit is their last state.
  private var restarting: Set<String> {
    guard case .run(let pod) = intent, !containerPhases.isFinished(pod) else { return [] }
    let names = (observedState?.containers ?? []).compactMap { container -> String? in
      guard case .exited(let exit) = container.state else { return nil }
      return pod.restartRules(of: container.name).shouldRestart(after: exit) ? container.name : nil
    }
    return Set(names)
  }

}
