public import JSON
import KubeClientCore
import Objects

extension ProjectTranslation {
  /// Returns errors for the published ports that a pod in another namespace uses. `pods` are the
  /// node's pods.
  public func portConflicts(with pods: [JSONValue]) -> [ComposeFinding] {
    var findings: [ComposeFinding] = []
    for pod in pods where !Container(pod: pod).isFinished {
      let pod = CoreV1.Pod(value: pod)
      guard let other = pod.metadata.namespace.nonEmpty, other != namespace else { continue }
      let usedPorts = pod.spec.containers.flatMap(\.ports).map(ComposePort.init(ofContainer:))
      findings += portConflicts(holder: "pod \(other)/\(pod.metadata.name)") {
        usedPorts.contains(where: $0.collides)
      }
    }
    return findings
  }

  public func portConflicts(holder: String, isInUse: (ComposePort) -> Bool) -> [ComposeFinding] {
    project.services.filter { $0.replicas > 0 }.flatMap { service in
      service.ports.compactMap { port in
        guard let number = port.published, isInUse(port) else { return nil }
        return service.field["ports"]?.error(
          "port \(number) is already in use by \(holder); choose another port")
      }
    }
  }
}
