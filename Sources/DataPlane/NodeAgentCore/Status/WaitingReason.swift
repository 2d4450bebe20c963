/// Why something has to wait, as a pod's status tells it: in one word and in one sentence.
public struct WaitingReason: Equatable, Sendable {
  public var reason: String
  public var message: String
}

extension WaitingReason {
  /// The node cannot make a container of what the pod says; the reason is the kubelet's.
  init(_ error: PodError, of runtime: RuntimeClass) {
    self.init(reason: "CreateContainerConfigError", message: error.message(of: runtime))
  }
}
