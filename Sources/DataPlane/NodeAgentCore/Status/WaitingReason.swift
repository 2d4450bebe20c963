/// Why a container or resize is waiting, as in the pod status: a one-word reason and a message.
public struct WaitingReason: Equatable, Sendable {
  public var reason: String
  public var message: String
}

extension WaitingReason {
  /// The kubelet's reason for a pod spec from which the node cannot create a container.
  init(_ error: PodError, of runtime: RuntimeClass) {
    self.init(reason: "CreateContainerConfigError", message: error.message(of: runtime))
  }
}
