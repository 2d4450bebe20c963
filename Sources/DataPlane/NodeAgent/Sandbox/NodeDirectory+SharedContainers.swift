import NodeAgentCore

extension NodeDirectory {
  /// Finds a running container by its `ContainerAnnotationOptions.sharedName`.
  func sharedContainer(named name: String, boot: String) throws(HostOperationError)
    -> (sandbox: Sandbox, pid: Int32)
  {
    for pod in try listPodDirectories().sorted(by: { $0.uid < $1.uid }) {
      // Another pod's damaged files must not prevent this container from starting.
      guard let desiredState = try? pod.readDesiredState(), let sandbox = desiredState.sandbox
      else { continue }
      for container in desiredState.containers
      where container.spec.oci?.options.sharedName == name && container.stop == nil {
        guard let process = try? pod.readObservedState()?[container.spec.name]?.running?.process,
          ProcessRunState(of: process, boot: boot) != .exited
        else { continue }
        return (sandbox, process.pid)
      }
    }
    throw HostOperationError(
      "cannot join the namespaces of \(name): it is not running on this node")
  }
}
