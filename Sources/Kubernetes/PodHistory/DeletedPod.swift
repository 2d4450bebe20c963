public import Base
public import Objects

/// Holds what a node keeps of a pod after the pod has left it.
public struct DeletedPod: Equatable, Sendable {
  public var namespace: String
  public var name: String
  public var uid: String
  /// Tells the pod's namespace from a later one of that name. It is empty where it is not known.
  public var namespaceUID = ""
  public var node = ""
  public var labels: [String: String] = [:]
  /// Names the pod's controller, as in `ReplicaSet/web-5d9c`. It is empty for a pod without one.
  public var owner = ""
  public var deletedAt: WallTime
  /// Says in a word why the cluster ended the pod, such as `Evicted`. It is empty if it did not.
  public var reason = ""
  public var message = ""
  /// Init containers come first.
  public var containers: [Container] = []
  /// The oldest comes first.
  public var events: [Event] = []

  public struct Container: Equatable, Sendable {
    public var name: String
    public var image: String
    /// This is the highest use in any attempt, or nil where none was measured.
    public var peak: Usage?
    /// These are the last two at most, the older one first.
    public var attempts: [Attempt] = []

    public init(name: String, image: String) {
      self.name = name
      self.image = image
    }
  }

  /// Describes one run of a container.
  public struct Attempt: Hashable, Sendable {
    /// Attempts count from 1.
    public var number: Int64
    public var exitCode: Int64
    public var reason: String
    public var message = ""
    public var startedAt: WallTime
    public var finishedAt: WallTime
    /// Holds the last lines of both output streams.
    public var log = ""

    public init(
      number: Int64, exitCode: Int64, reason: String, startedAt: WallTime, finishedAt: WallTime
    ) {
      self.number = number
      self.exitCode = exitCode
      self.reason = reason
      self.startedAt = startedAt
      self.finishedAt = finishedAt
    }
  }

  /// Stands for all occurrences of one event.
  public struct Event: Hashable, Sendable {
    public var isWarning: Bool
    public var reason: String
    public var message: String
    public var count: Int64 = 1
    public var lastSeen: WallTime

    public init(isWarning: Bool, reason: String, message: String, lastSeen: WallTime) {
      self.isWarning = isWarning
      self.reason = reason
      self.message = message
      self.lastSeen = lastSeen
    }

    func isDuplicate(_ other: Event) -> Bool { reason == other.reason && message == other.message }
  }

  public init(namespace: String, name: String, uid: String, deletedAt: WallTime) {
    self.namespace = namespace
    self.name = name
    self.uid = uid
    self.deletedAt = deletedAt
  }

  /// This is the pod as lists show it: without logs, termination messages and events.
  public var summary: DeletedPod {
    var summary = self
    summary.events = []
    for container in containers.indices {
      for attempt in containers[container].attempts.indices {
        summary.containers[container].attempts[attempt].log = ""
        summary.containers[container].attempts[attempt].message = ""
      }
    }
    return summary
  }

  /// Names the Deployment or CronJob behind the pod's controller, or else the controller itself.
  ///
  /// These objects may be gone too, so the name is derived: a Deployment names a ReplicaSet by the
  /// hash of its template, and a CronJob names a Job by the minutes since 1970.
  public var workload: String {
    guard let slash = owner.firstIndex(of: "/"), let dash = owner.lastIndex(of: "-"), slash < dash
    else { return owner }
    let (stem, suffix) = (owner[slash..<dash], String(owner[dash...].dropFirst()))
    switch owner[..<slash] {
    case "ReplicaSet" where suffix == labels["pod-template-hash"]: return "Deployment\(stem)"
    case "Job" where Int64(suffix).map(isRecent(minute:)) == true: return "CronJob\(stem)"
    default: return owner
    }
  }

  /// Adds those of the events that the pod does not have yet.
  public mutating func add(_ others: [Event]) {
    let new = others.filter { !events.contains(where: $0.isDuplicate) }
    events = (new + events).sorted { $0.lastSeen < $1.lastSeen }
  }

  /// A date such as 20260131 in a Job's name, read as minutes, lies many years back.
  private func isRecent(minute: Int64) -> Bool {
    let (last, year) = (deletedAt.milliseconds / 60_000, Int64(366 * 24 * 60))
    return (last - year...last + year).contains(minute)
  }
}
