import Linux
public import NodeAgentCore

extension NodeDirectory {
  /// The troubles that `releaseHost` met.
  public struct Remains {
    /// A process, a mount or the like may be left, and only the node's folder says which.
    public var failures: [HostFailure] = []
    /// A pod's network did not let it go. Its links have ended with its namespace all the same.
    public var networkFailures: [HostFailure] = []
  }

  /// Gives back all that the node's pods hold of the host: processes, control groups, links, tables
  /// and mounts. Their files on disk stay, so the next agent goes on as after a reboot.
  ///
  /// Neither the agent nor a supervisor may run. One pod's failure does not keep the others from
  /// being released, and the call may be repeated.
  public func releaseHost() -> Remains {
    let network = PodNetwork(NetworkSettings(), nodeFolder: path)
    var remains = Remains()
    do throws(HostFailure) {
      for pod in try pods() { release(pod, from: network, noting: &remains) }
      try ExternalVolumes.detachAll(of: self)
      for volume in try volumes() { try volume.unmount() }
      try network.removeAll()
      try trying(to: "remove the nftables table for network policies") { () throws(Errno) in
        try PolicyKernel.removeTables(nodeFolder: path)
      }
      try ShutdownFiles(self).withdraw()
    } catch {
      remains.failures.append(error)
    }
    return remains
  }

  private func release(_ pod: PodDirectory, from network: PodNetwork, noting remains: inout Remains)
  {
    do throws(HostFailure) {
      try ContainerRemains.remove(pod)
      do throws(HostFailure) {
        try network.detach(pod)
      } catch {
        // A CNI plugin whose daemon was itself a pod would fail for ever.
        remains.networkFailures.append(HostFailure("pod \(pod.uid): \(error.message)"))
      }
      try VolumeDirectories(pod).unmount()
      try PodSandbox(pod).release()
    } catch {
      remains.failures.append(HostFailure("pod \(pod.uid): \(error.message)"))
    }
  }
}
