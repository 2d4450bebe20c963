import Base

/// Where a pod's logs are, and which of them there are.
public struct PodLogPlace: Equatable, Sendable {
  public let uid: String
  /// The containers' names.
  public let containers: [String]
  /// Nil before the first container has run.
  public let record: ObservedPodState?
  /// Containers that have ended and will begin again: their last attempt is the previous one.
  public let restarting: Set<String>

  public init(
    uid: String, containers: [String], record: ObservedPodState?, restarting: Set<String> = []
  ) {
    self.uid = uid
    self.containers = containers
    self.record = record
    self.restarting = restarting
  }

  /// Why there is no log, in the kubelet's words (kubelet validateContainerLogStatus).
  public enum Refusal: Error, Hashable, Sendable {
    /// 404.
    case notFound(String)
    /// 400.
    case badRequest(String)
  }

  /// The attempt of a container whose log is asked for.
  public func attempt(
    _ container: String, previous: Bool, of pod: String
  ) throws(Refusal) -> Int {
    guard containers.contains(container) else {
      throw .notFound("container \"\(container)\" not found in pod \"\(pod)\"")
    }
    let known = record?[container]
    if previous {
      if let known, restarting.contains(container) { return known.attempt }
      guard let exit = known?.previous else {
        throw .badRequest(
          "previous terminated container \"\(container)\" in pod \"\(pod)\" not found")
      }
      return exit.attempt
    }
    guard let known else {
      throw .badRequest(
        "container \"\(container)\" in pod \"\(pod)\" is waiting to start: ContainerCreating")
    }
    return known.attempt
  }

  /// Whether more may be written to the attempt's log.
  public func isRunning(_ container: String, attempt: Int) -> Bool {
    guard case .running(let process)? = record?[container]?.state else { return false }
    return process.attempt == attempt
  }
}

extension AgentCore {
  /// The pod of that name; of several, as while one is replaced by its namesake, the one that is
  /// not on its way out. Nil where the node has none.
  public func logPlace(namespace: String, name: String) -> PodLogPlace? {
    var found: PodLogPlace?
    for uid in pods.keys.sorted() {
      guard let place = pods[uid]?.logPlace(namespace: namespace, name: name) else { continue }
      if found == nil || !place.isEnding { found = place.place }
    }
    return found
  }

  public func logPlace(uid: String) -> PodLogPlace? {
    pods[uid]?.logPlace
  }
}

extension AgentPod {
  var logPlace: PodLogPlace? {
    pod.map { pod in
      PodLogPlace(
        uid: uid, containers: pod.containerNames, record: record,
        restarting: restarting)
    }
  }

  /// As the pod's status tells it: these wait, and the end that they had is their last state.
  private var restarting: Set<String> {
    guard case .run(let pod) = desire, !PodStanding(orders: orders, record: record).isOver(pod)
    else { return [] }
    let names = (record?.containers ?? []).compactMap { container -> String? in
      guard case .exited(let exit) = container.state else { return nil }
      return pod.restartRules(of: container.name).restarts(after: exit) ? container.name : nil
    }
    return Set(names)
  }

  fileprivate func logPlace(
    namespace: String, name: String
  ) -> (place: PodLogPlace, isEnding: Bool)? {
    guard let pod, pod.namespace == namespace, pod.name == name, let place = logPlace else {
      return nil
    }
    return (place, pod.isDeleted || desired?.isGone == true)
  }
}
