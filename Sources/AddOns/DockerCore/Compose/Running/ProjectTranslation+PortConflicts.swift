public import JSON
import KubeClientCore
import Objects

extension ProjectTranslation {
  /// Returns errors for the published ports that a pod in another namespace uses. `pods` are the
  /// node's pods.
  public func portConflicts(with pods: [JSONValue]) -> [ComposeFinding] {
    var findings: [ComposeFinding] = []
    for object in pods where !Container(pod: object).isFinished {
      let pod = CoreV1.Pod(value: object)
      guard let other = pod.metadata.namespace.nonEmpty, other != namespace else { continue }
      let usedPorts = Container(pod: object).hostPorts(of: pod.spec.containers)
        .map(ComposePort.init(ofContainer:))
      findings += portConflicts(holder: "pod \(other)/\(pod.metadata.name)") {
        usedPorts.contains(where: $0.collides)
      }
    }
    return findings
  }

  public func portConflicts(holder: String, isInUse: (ComposePort) -> Bool) -> [ComposeFinding] {
    project.services.filter { $0.replicas > 0 }.flatMap { service in
      service.ports.compactMap { port in
        // The node skips the used ports of a range.
        guard !port.isRange, let number = port.published, isInUse(port)
        else { return nil }
        return service.field["ports"]?.error(
          "port \(number) is already in use by \(holder); choose another port")
      }
    }
  }
}
