/// Identifies a pod in the API.
public struct PodIdentity: Hashable, Sendable {
  public var namespace: String
  public var name: String
  public var uid: String

  public init(namespace: String, name: String, uid: String) {
    self.namespace = namespace
    self.name = name
    self.uid = uid
  }
}

/// An event about a pod, to be written as a core/v1 Event. Delivery is best effort.
public struct PodEventRecord: Hashable, Sendable {
  public var pod: PodIdentity
  /// The container that the event refers to, such as `spec.containers{web}`; empty for the pod.
  public var fieldPath: String
  public var isWarning: Bool
  public var reason: String
  public var message: String

  public init(pod: PodIdentity, fieldPath: String, isWarning: Bool, reason: String, message: String)
  {
    self.pod = pod
    self.fieldPath = fieldPath
    self.isWarning = isWarning
    self.reason = reason
    self.message = message
  }
}

/// An event without its pod, so that the code that creates it does not need the pod's name.
struct EventMessage: Equatable, Sendable {
  let isWarning: Bool
  let reason: String
  let message: String
  let container: String?

  static func normal(_ reason: String, _ message: String, container: String? = nil) -> EventMessage
  {
    EventMessage(isWarning: false, reason: reason, message: message, container: container)
  }

  static func warning(_ reason: String, _ message: String, container: String? = nil) -> EventMessage
  {
    EventMessage(isWarning: true, reason: reason, message: message, container: container)
  }

  func eventRecord(of pod: Pod) -> PodEventRecord {
    let lists = zip(
      OCIPodConfiguration.containerLists,
      [pod.initContainers, pod.containers, pod.ephemeralContainers])
    let list = lists.first { $0.1.contains { $0.name == container } }?.0
    return PodEventRecord(
      pod: pod.apiName, fieldPath: list.map { "spec.\($0){\(container ?? "")}" } ?? "",
      isWarning: isWarning, reason: reason, message: message)
  }
}
