import Linux
public import NodeAgentCore

extension NodeDirectory {
  /// The troubles that `releaseHost` met.
  public struct ReleaseResult {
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
  public func releaseHost() -> ReleaseResult {
    let network = PodNetwork(NetworkSettings(), nodeDirectory: path)
    var result = ReleaseResult()
    do throws(HostFailure) {
      for pod in try pods() { release(pod, from: network, recordingFailuresIn: &result) }
      try ExternalVolumes.detachAll(of: self)
      for volume in try volumes() { try volume.unmount() }
      try network.removeAll()
      try trying(to: "remove the nftables table for network policies") { () throws(Errno) in
        try KernelPolicyTable.removeTables(nodeDirectory: path)
      }
      try ShutdownFiles(self).cancel()
    } catch {
      result.failures.append(error)
    }
    return result
  }

  private func release(
    _ pod: PodDirectory, from network: PodNetwork, recordingFailuresIn result: inout ReleaseResult
  ) {
    do throws(HostFailure) {
      try ContainerCleanup.remove(pod)
      do throws(HostFailure) {
        try network.detach(pod)
      } catch {
        // A CNI plugin whose daemon was itself a pod would fail for ever.
        result.networkFailures.append(HostFailure("pod \(pod.uid): \(error.message)"))
      }
      try VolumeDirectories(pod).unmount()
      try PodSandbox(pod).release()
    } catch {
      result.failures.append(HostFailure("pod \(pod.uid): \(error.message)"))
    }
  }
}
