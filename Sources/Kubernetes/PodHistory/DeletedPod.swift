public import Base
public import Objects

/// The record that a node retains of a deleted pod. The API serves it as the resource `gonepods`.
public struct DeletedPod: Equatable, Sendable {
  public var namespace: String
  public var name: String
  public var uid: String
  /// The UID that distinguishes the pod's namespace from a later one with the same name. Empty if
  /// unknown.
  public var namespaceUID = ""
  public var node = ""
  public var labels: [String: String] = [:]
  /// The pod's controller, such as `ReplicaSet/web-5d9c`. Empty if it has none.
  public var owner = ""
  public var deletedAt: WallTime
  /// The reason that the cluster terminated the pod, such as `Evicted`. Empty if it did not.
  public var reason = ""
  public var message = ""
  /// The containers, init containers first.
  public var containers: [Container] = []
  /// The events, oldest first.
  public var events: [Event] = []

  public struct Container: Equatable, Sendable {
    public var name: String
    public var image: String
    /// The peak usage across all attempts, or nil if none was measured.
    public var peak: ResourceUsage?
    /// At most the last two attempts, oldest first.
    public var attempts: [Attempt] = []

    public init(name: String, image: String) {
      self.name = name
      self.image = image
    }
  }

  /// One run of a container.
  public struct Attempt: Hashable, Sendable {
    /// The attempt number, starting at 1.
    public var number: Int64
    public var exitCode: Int64
    public var reason: String
    public var message = ""
    public var startedAt: WallTime
    public var finishedAt: WallTime
    /// The last lines of both output streams.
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

  /// An event, aggregated over all its occurrences.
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

  /// The pod as lists show it: without logs, termination messages and events.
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

  /// The Deployment or CronJob that owns the pod's controller, or otherwise the controller itself.
  ///
  /// These objects may also be deleted, so the name is derived: a Deployment names a ReplicaSet by
  /// the hash of its template, and a CronJob names a Job by the minutes since 1970.
  public var workload: String {
    guard let slash = owner.firstIndex(of: "/"), let dash = owner.lastIndex(of: "-"), slash < dash
    else { return owner }
    let (stem, suffix) = (owner[slash..<dash], String(owner[dash...].dropFirst()))
    switch owner[..<slash] {
    case "ReplicaSet" where suffix == labels["pod-template-hash"]: return "Deployment\(stem)"
    case "Job" where Int64(suffix).map(isWithinYearOfDeletion(minute:)) == true:
      return "CronJob\(stem)"
    default: return owner
    }
  }

  public mutating func mergeEvents(_ others: [Event]) {
    let new = others.filter { !events.contains(where: $0.isDuplicate) }
    events = (new + events).sorted { $0.lastSeen < $1.lastSeen }
  }

  /// Whether a time in minutes since 1970 is within a year of the pod's deletion. This
  /// distinguishes a CronJob's suffix from a date such as 20260131, which as minutes is many years
  /// in the past.
  private func isWithinYearOfDeletion(minute: Int64) -> Bool {
    let (last, year) = (deletedAt.milliseconds / 60_000, Int64(366 * 24 * 60))
    return (last - year...last + year).contains(minute)
  }
}
