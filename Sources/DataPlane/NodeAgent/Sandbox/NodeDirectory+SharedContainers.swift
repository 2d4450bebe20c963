import NodeAgentCore

extension NodeDirectory {
  /// Finds a running container by its `ContainerOptions.sharedName`.
  func sharedContainer(named name: String, boot: String) throws(HostFailure)
    -> (sandbox: Sandbox, pid: Int32)
  {
    for pod in try pods().sorted(by: { $0.uid < $1.uid }) {
      // Another pod's damaged files must not prevent this container from starting.
      guard let orders = try? pod.orders(), let sandbox = orders.sandbox else { continue }
      for order in orders.containers
      where order.spec.oci?.options.sharedName == name && order.stop == nil {
        guard let process = try? pod.record()?[order.spec.name]?.running?.process,
          ProcessSight(of: process, boot: boot) != .gone
        else { continue }
        return (sandbox, process.pid)
      }
    }
    throw HostFailure("cannot join the namespaces of \(name): it is not running on this node")
  }
}
