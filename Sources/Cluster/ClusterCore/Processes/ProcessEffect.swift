public enum ProcessEffect: Sendable {
  /// Sets `processes` for these names, and `isSupervised`.
  case read([String])
  /// Like `read` for the supervisor and the rows, but with their arguments and programs.
  case inspect(ProcessTable)
  /// Sets `isAlive`.
  case find(HostProcess)
  /// Sets `remainingProcesses` to the processes that are handing their sockets over to these.
  case readPredecessors([String])
  /// Sets `remainingProcesses` to the pod supervisors of these nodes.
  case readPods([String])
  /// Sets `remainingProcesses` to those of the processes that have a thread that is not stopped.
  case readUnpaused([HostProcess])
  /// Throws if the sockets of the process cannot be passed to another one.
  case checkHandover(HostProcess)
  case signal(HostProcess, Signal)
  /// Sends SIGTERM, and SIGKILL after the grace period. Sets `killedCount`.
  case terminate([HostProcess], grace: Duration)
  case startSupervisor(arguments: [String])
  /// Makes this process the supervisor, and sets `isSupervised`. While a command shares the lock,
  /// this process only shares it too. Throws if another supervisor has it.
  case lockSupervisor
  /// Throws if the supervisor that this task started has exited.
  case checkSupervisor
  /// Starts `keelson down`, which also stops the calling process.
  case startShutdown
  /// Sets `build` from an executable.
  case readBuild(program: String)
  /// Throws if a process is too old to run with this binary.
  case checkVersions(ClusterPlan)
  /// Throws if the process lacks a capability that containers need.
  case checkCapabilities(HostProcess)
  /// Warns about the components that run as root although they should not.
  case checkPrivileges
  /// Saves the executable of the first process, and the table with which to roll back to it.
  case savePreviousVersion(of: HostProcess, ProcessTable)
  /// Sets `sidecars` to the plan of the sidecars that have left anything on the host.
  case findSidecars(ClusterPlan)
  /// Stops the pods that are left, and removes their mounts, links and cgroups.
  case releaseNodes([String])
  /// Asks the nodes' agents to stop their pods gracefully, and to keep the Pod objects.
  case requestPodShutdown([String], graceSeconds: Int, drains: Bool)
  /// Sets `podShutdown`.
  case readPodShutdown(node: String)
  case cancelPodShutdown([String])

  public enum Signal: Sendable { case terminate, kill, hangUp }
}

/// The effects that use the supervisor's own processes and sockets.
public enum SupervisorEffect: Sendable {
  case writeHeartbeat
  case serveStatus
  case restoreKeyOwnership
  case restoreEgress
  case rotateLogs
  case startBackup
  case updateFirewall
  /// Updates the API servers' copies of files, and sets `delay` if there are any.
  case updateFileCopies
  /// Runs a round of network tests, and sets `delay`.
  case testPodNetwork
}
