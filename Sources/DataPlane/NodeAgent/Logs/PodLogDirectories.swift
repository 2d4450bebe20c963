import Base
import EventLoop
import Linux
public import NodeAgentCore

/// Chooses the location of each pod's container logs, and monitors `--pod-logs-dir`.
final class PodLogDirectories {
  /// Nil if logs are stored in the pod directories.
  private let directory: String?
  private let rotation: LogRotation
  private let logger: Logger
  private var isFull = false

  init(_ configuration: AgentConfiguration, logger: Logger) {
    self.logger = logger
    rotation = configuration.logRotation
    let chosen = configuration.podLogsDirectory ?? Self.defaultDirectory(configuration, logger)
    directory = chosen.isEmpty ? nil : chosen
    guard let directory else { return }
    do throws(Errno) {
      try PodLogFiles.makePublicDirectory(directory)
      try NodeDirectory(configuration.directory).removeOrphanedLogs(in: directory)
      try PodLogFiles.makePublicDirectory(PodLogFiles.linksDirectory)
    } catch {
      logger.warn(
        "failed to prepare \(directory) and \(PodLogFiles.linksDirectory); log collectors will not "
          + "find container logs unless both directories are writable", ["error": error])
    }
  }

  private static func defaultDirectory(_ configuration: AgentConfiguration, _ logger: Logger)
    -> String
  {
    guard configuration.runtime == .containers else { return "" }
    guard KubeletDirectory.isUsedByKubelet else { return PodLogFiles.defaultDirectory }
    logger.warn(
      "not using \(PodLogFiles.defaultDirectory), because a kubelet has run on this host and would "
        + "delete the logs of pods that it does not know; to use it, set --pod-logs-dir",
      ["found": KubeletDirectory.stateFile])
    return ""
  }

  /// Saves the pod's log settings if they have changed. A pod keeps its first location, so that
  /// its logs can be found and removed after `--pod-logs-dir` has changed.
  func saveLogSettings(_ pod: PodDirectory, _ spec: StoredPodSpec) {
    let saved = PodLogFiles(pod).settings
    var settings = saved
    settings.rotation = rotation
    // If the cluster directory was copied, the saved log location belongs to the original pod.
    if let owner = saved.location?.owner, owner != pod.path, Files.exists(owner) {
      settings.location = nil
    }
    if settings.location == nil, let directory {
      settings.location = PodLogSettings.Location(
        ofPod: spec.value, uid: pod.uid, in: directory, owner: pod.path)
    }
    guard settings != saved else { return }
    do throws(Errno) {
      try Files.replaceUnsynced(pod.logSettingsPath, with: settings.encoded)
    } catch {
      logger.warn("failed to save a pod's log settings", ["pod": pod.uid, "error": error])
    }
  }

  func warnIfDiskFull() {
    guard let directory, let space = try? Files.fileSystemSpace(directory) else { return }
    let wasFull = isFull
    isFull = space.availableBytes == 0
    guard isFull, !wasFull else { return }
    logger.warn(
      "the file system for container logs is full; free disk space, or the output of running "
        + "containers will be lost", ["path": directory])
  }
}

extension NodeDirectory {
  /// Removes the container logs of all pods of this node. The node must be stopped.
  public func removeContainerLogs() throws(HostOperationError) {
    let pods = try resolved.listPodDirectories()
    try mapErrnoToHostFailure(to: "remove the container logs of \(path)") { () throws(Errno) in
      for pod in pods { try PodLogFiles(pod).removeAllLogs() }
      for pod in try DeletedPodDirectory(of: self).pendingDirectories() {
        try PodLogFiles(pod).removeAllLogs()
      }
      // An unprivileged user might not be allowed to list the directory.
      try ignoringErrno(.accessDenied) { () throws(Errno) in
        try resolved.removeLogs(in: PodLogFiles.defaultDirectory) { _ in true }
      }
    }
  }

  /// Removes the logs of this node's pods that no longer exist and are not being archived.
  fileprivate func removeOrphanedLogs(in directory: String) throws(Errno) {
    let archived = Set(try DeletedPodDirectory(of: self).pendingPods().map(\.uid))
    try removeLogs(in: directory) { !Files.exists($0.path) && !archived.contains($0.uid) }
  }

  private func removeLogs(in directory: String, where isObsolete: (PodDirectory) -> Bool)
    throws(Errno)
  {
    for name in try PodLogFiles.listEntryNames(in: directory) {
      guard let owner = PodLogFiles.owningPodDirectory(of: "\(directory)/\(name)"),
        Files.directory(of: owner) == podsPath, isObsolete(PodDirectory(owner))
      else { continue }
      try PodLogFiles.removeLogDirectory(shared: "\(directory)/\(name)")
    }
  }
}
