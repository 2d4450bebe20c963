public import Base
import JSON
import Objects
public import PodHistory

extension DeletedPod {
  /// Summarizes the files of a pod that was removed from its node. `log` returns the last lines of
  /// a container attempt. Returns nil if the pod's spec cannot be read.
  public init?(
    _ stored: StoredPod, history: PodHistory, deletedAt: WallTime, log: (String, Int) -> Bytes
  ) {
    guard let pod = try? JSONValue(parsing: stored.spec.value).object else { return nil }
    let (meta, origin) = (ObjectMeta(of: pod), pod["origin"])
    self.init(namespace: meta.namespace, name: meta.name, uid: stored.uid, deletedAt: deletedAt)
    labels = meta.labels
    namespaceUID = origin?["namespaceUID"]?.string ?? ""
    owner = origin?["owner"]?.string ?? ""
    reason = stored.desiredState?.failure?.reason ?? origin?["reason"]?.string ?? ""
    message = stored.desiredState?.failure?.message ?? origin?["message"]?.string ?? ""
    events = history.events

    let observedState = stored.observedState ?? ObservedPodState()
    var history = history
    history.add(observedState)
    let logCount = observedState.containers.flatMap(\.exits).count
    containers = CoreV1.Pod(pod).spec.allContainers.map { spec in
      let name = spec.name
      var container = Container(name: name, image: spec.image)
      container.peak = history.peaks[name]
      container.attempts = (observedState[name]?.exits ?? []).map { exit in
        Attempt(exit, log: LogTail.text(of: log(name, exit.attempt), logCount: logCount))
      }
      return container
    }
  }
}

extension DeletedPod.Attempt {
  fileprivate init(_ exit: ContainerExit, log: String) {
    self.init(
      number: Int64(exit.attempt), exitCode: Int64(exit.code), reason: exit.reason.rawValue,
      startedAt: exit.startedAt, finishedAt: exit.finishedAt)
    message = exit.message
    self.log = log
  }
}

extension PodHistory {
  public mutating func add(_ event: PodEventRecord, at time: WallTime) {
    add(
      DeletedPod.Event(
        isWarning: event.isWarning, reason: event.reason,
        message: EventSeries.truncatedMessage(event.message), lastSeen: time))
  }

  /// Updates the peak usage from exited attempts, which sampling may have missed.
  public mutating func add(_ observedState: ObservedPodState) {
    for container in observedState.containers {
      for exit in container.exits {
        guard let used = exit.resourceUsage else { continue }
        add(used.meanCPUAndPeakMemory(overMilliseconds: exit.ranMilliseconds), of: container.name)
      }
    }
  }
}

extension ObservedContainerState {
  /// The known exits, oldest first.
  fileprivate var exits: [ContainerExit] {
    let earlier = previous.map { [$0] } ?? []
    guard case .exited(let last) = state else { return earlier }
    return earlier + [last]
  }
}
