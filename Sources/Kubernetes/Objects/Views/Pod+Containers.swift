import JSON

extension CoreV1.PodSpec {
  /// The init containers, the containers and the ephemeral containers, in this order.
  public var allContainers: [CoreV1.Container] {
    initContainers + containers + ephemeralContainers.map { CoreV1.Container($0.json) }
  }

  /// The init containers that keep running beside the containers.
  public var sidecars: [CoreV1.Container] { initContainers.filter(\.isSidecar) }
}

extension CoreV1.Container {
  /// Whether an init container keeps running beside the containers.
  public var isSidecar: Bool { restartPolicy == "Always" }
}

extension CoreV1.PodStatus {
  /// The statuses of the init containers, the containers and the ephemeral containers.
  public var allContainerStatuses: [CoreV1.ContainerStatus] {
    initContainerStatuses + containerStatuses + ephemeralContainerStatuses
  }
}
