/// A pod as the API names it.
public struct PodName: Hashable, Sendable {
  public var namespace: String
  public var name: String
  public var uid: String

  public init(namespace: String, name: String, uid: String) {
    self.namespace = namespace
    self.name = name
    self.uid = uid
  }
}

/// Something that happened to a pod on its node, to become a core/v1 Event. Nothing depends on it,
/// so it may be lost.
public struct PodEventRecord: Hashable, Sendable {
  public var pod: PodName
  /// The container that it is about, as `spec.containers{web}`; empty for the whole pod.
  public var fieldPath: String
  public var isWarning: Bool
  public var reason: String
  public var message: String

  public init(pod: PodName, fieldPath: String, isWarning: Bool, reason: String, message: String) {
    self.pod = pod
    self.fieldPath = fieldPath
    self.isWarning = isWarning
    self.reason = reason
    self.message = message
  }
}

/// A notice before it is addressed: the parts of a pod that make one need not know the pod's name.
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

  func event(of pod: Pod) -> PodEventRecord {
    let lists = zip(
      PodSetup.containerLists, [pod.initContainers, pod.containers, pod.ephemeralContainers])
    let list = lists.first { $0.1.contains { $0.name == container } }?.0
    return PodEventRecord(
      pod: pod.apiName, fieldPath: list.map { "spec.\($0){\(container ?? "")}" } ?? "",
      isWarning: isWarning, reason: reason, message: message)
  }
}
