import Linux
public import NodeAgentCore

extension NodeDirectory {
  public struct HostCleanupResult {
    /// Failures that may have left a process or mount. Finding it again needs the node's directory.
    public var failures: [HostOperationError] = []
    /// Failures to detach a pod's network. The pod's links were still removed with its namespace.
    public var networkFailures: [HostOperationError] = []
  }

  /// Releases all host resources of the node's pods: processes, cgroups, network links, nftables
  /// tables and mounts. Files on disk are kept, so the next agent continues as after a reboot.
  ///
  /// The agent and the supervisors must not be running. A failure for one pod does not affect the
  /// others, and the call is idempotent.
  public func releaseHostResources() -> HostCleanupResult {
    let network = PodNetwork(NetworkSettings(), nodeDirectory: path)
    var result = HostCleanupResult()
    do throws(HostOperationError) {
      for pod in try listPodDirectories() {
        releasePodResources(pod, from: network, recordingFailuresIn: &result)
      }
      try ExternalVolumeMounter.detachAll(of: self)
      for volume in try listLocalVolumes() { try volume.unmount() }
      try network.removeTablesAndRoutes()
      try mapErrnoToHostFailure(to: "remove the nftables table for network policies") {
        () throws(Errno) in
        try KernelPolicyTable.removeTables(nodeDirectory: path)
      }
      try NodeShutdownFiles(self).cancelRequest()
    } catch {
      result.failures.append(error)
    }
    return result
  }

  private func releasePodResources(
    _ pod: PodDirectory, from network: PodNetwork,
    recordingFailuresIn result: inout HostCleanupResult
  ) {
    do throws(HostOperationError) {
      try ContainerCleanup.removeAllContainers(pod)
      do throws(HostOperationError) {
        try network.detach(pod)
      } catch {
        // Continue anyway, because a CNI plugin whose daemon ran as a pod can no longer succeed.
        result.networkFailures.append(HostOperationError("pod \(pod.uid): \(error.message)"))
      }
      try VolumeDirectories(pod).unmountAll()
      try PodSandbox(pod).releaseNamespaces()
    } catch {
      result.failures.append(HostOperationError("pod \(pod.uid): \(error.message)"))
    }
  }
}
