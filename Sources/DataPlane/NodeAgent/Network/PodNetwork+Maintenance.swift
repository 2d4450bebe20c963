import Base
import Linux
import NodeAgentCore

/// The CNI operations STATUS, GC and CHECK. They may run in parallel with any other call.
extension PodNetwork {
  struct MaintenanceResult: Sendable {
    var failures: [HostOperationError] = []
    /// A warning for each pod that failed CHECK.
    var warnings: [PodEventRecord] = []
  }

  /// The directory whose lock serializes GC (exclusive) with ADD and DEL (shared). The nodes of
  /// `keelson up` share one, because plugins store the state of all these nodes in one place.
  var lockDirectory: String {
    let parent = Files.directory(of: nodePath)
    return parent.split(byte: "/").last == "nodes" ? parent : nodePath
  }

  /// Returns the reason why the CNI plugins cannot set up a pod, or nil if they can.
  func readinessProblem() -> String? {
    do throws(HostOperationError) {
      if let chain = try CNIPlugins.readConfiguredChain(settings) {
        try CNIPlugins(chain: chain).runStatusCommand()
      }
      return nil
    } catch {
      return error.message
    }
  }

  func runMaintenance() -> MaintenanceResult {
    var outcome = MaintenanceResult()
    do throws(HostOperationError) {
      outcome.failures = try collectGarbage()
    } catch {
      outcome.failures = [error]
    }
    do throws(HostOperationError) {
      for pod in try NodeDirectory(nodePath).listPodDirectories() {
        if let warning = runCNICheck(PodSandbox(pod)) { outcome.warnings.append(warning) }
      }
    } catch {
      outcome.failures.append(error)
    }
    return outcome
  }

  private func collectGarbage() throws(HostOperationError) -> [HostOperationError] {
    guard let chain = try CNIPlugins.readConfiguredChain(settings), chain.allows(.collectGarbage)
    else { return [] }
    return try withDirectoryLock(lockDirectory) { () throws(HostOperationError) in
      CNIPlugins(chain: chain).collectGarbage(keeping: try attachedSandboxIDs())
    }
  }

  private func attachedSandboxIDs() throws(HostOperationError) -> [String] {
    let root = lockDirectory
    let nodes =
      root == nodePath ? [nodePath] : try HostFileOperations.list(root).map { root + "/" + $0 }
    var ids: [String] = []
    for node in nodes {
      for sandbox in try NodeDirectory(node).listPodDirectories().map(PodSandbox.init) {
        if let attachment = try sandbox.readNetworkAttachment() {
          if attachment.chain != nil { ids.append(attachment.sandboxID) }
        } else if Files.exists(sandbox.resultPath) {
          throw HostOperationError("skipped GC, because \(sandbox.attachmentPath) is unreadable")
        }
      }
    }
    return ids.sorted()
  }

  private func runCNICheck(_ sandbox: PodSandbox) -> PodEventRecord? {
    guard let attachment = try? sandbox.readNetworkAttachment(), let chain = attachment.chain,
      chain.allows(.check)
    else { return nil }
    do throws(HostOperationError) {
      try withDirectoryLock(sandbox.path) { () throws(HostOperationError) in
        guard try sandbox.readNetworkAttachment() == attachment,
          let result = try sandbox.readNetworkResult(),
          let namespace = try sandbox.networkNamespacePath(ofSandbox: attachment.sandboxID)
        else { return }
        try CNIPlugins(chain: chain, attachment: attachment, namespace: namespace).runCheckCommand(
          result)
      }
      return nil
    } catch {
      // The pod may have been deleted in the meantime.
      guard Files.exists(sandbox.resultPath) else { return nil }
      return PodEventRecord(
        pod: attachment.pod, fieldPath: "", isWarning: true, reason: "NetworkCheckFailed",
        message: "\(error.message); if the pod has no connectivity, recreate it")
    }
  }
}
