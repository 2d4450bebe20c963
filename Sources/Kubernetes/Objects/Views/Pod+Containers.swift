import JSON

extension CoreV1.PodSpec {
  /// The init containers, the containers and the ephemeral containers, in this order.
  public var allContainers: [CoreV1.Container] {
    initContainers + containers + ephemeralContainers.map { CoreV1.Container($0.json) }
  }

  public var sidecars: [CoreV1.Container] { initContainers.filter(\.isSidecar) }
}

extension CoreV1.Container {
  public var isSidecar: Bool { restartPolicy == "Always" }
}

extension CoreV1.PodStatus {
  public var allContainerStatuses: [CoreV1.ContainerStatus] {
    initContainerStatuses + containerStatuses + ephemeralContainerStatuses
  }
}
