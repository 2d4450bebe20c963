public import JSON

extension Translation {
  /// Returns errors for the published ports that a pod in another namespace uses. `pods` are the
  /// node's pods.
  public func portConflicts(with pods: [JSONValue]) -> [ComposeFinding] {
    var findings: [ComposeFinding] = []
    for pod in pods where !Container(pod: pod).isFinished {
      guard let other = pod["metadata"]?["namespace"]?.string, other != namespace else { continue }
      let containers = pod["spec"]?["containers"]?.array ?? []
      let usedPorts = containers.flatMap { $0["ports"]?.array ?? [] }.map(
        ComposePort.init(ofContainer:))
      findings += portConflicts(holder: "pod \(other)/\(Container(pod: pod).pod)") {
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
