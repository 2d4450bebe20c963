import Base
import Linux
public import NodeAgentCore

/// Removes what containers leave on the host: processes, cgroups, root file systems and runc's
/// state. It blocks, needs only the pod's directory, and is idempotent.
public enum ContainerCleanup {
  /// Cleans up all containers of a pod. No supervisor may hold the pod's lock.
  public static func removeAllContainers(_ pod: PodDirectory) throws(HostOperationError) {
    let (boot, directories) = try mapErrnoToHostFailure(to: "inspect \(pod.path)") {
      () throws(Errno) in
      (try HostBootIdentity.bootID(), try ContainerAttemptDirectory.listDirectories(in: pod))
    }
    let processes = recordedProcesses(of: pod)
    for name in Set(directories.map(\.container)).union(processes.keys).sorted() {
      try removeAttempt(
        ContainerAttemptDirectory(pod: pod, container: name), process: processes[name], boot: boot)
    }
    try mapErrnoToHostFailure(to: "stop the pod's pause process") { () throws(Errno) in
      try pod.pause.terminate(boot: boot)
    }
    try ContainerCgroups(pod).removeAll()
  }

  /// `process` is the attempt's main process, if known.
  static func removeAttempt(
    _ directory: ContainerAttemptDirectory, process: ProcessIdentity?, boot: String
  ) throws(HostOperationError) {
    if Files.exists(directory.runcRoot) {
      try RuncDriver.cleanUp(in: directory)
    } else {
      try HostProcessDriver.cleanUp(in: directory, process: process, boot: boot)
    }
    try mapErrnoToHostFailure(to: "remove \(directory.path)") { () throws(Errno) in
      try directory.stdinHolder.terminate(boot: boot)
      // A killed runc may have left its own executable mounted there.
      try Mounts.removeTree(directory.path)
    }
  }

  private static func recordedProcesses(of pod: PodDirectory) -> [String: ProcessIdentity] {
    // A corrupt state file must not block the pod forever. The cgroups also list its processes.
    (try? pod.readObservedState()?.containers.reduce(into: [:]) {
      $0[$1.name] = $1.running?.process
    }) ?? [:]
  }
}
