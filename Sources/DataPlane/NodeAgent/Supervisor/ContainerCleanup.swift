import Base
import Linux
public import NodeAgentCore

/// Removes what containers leave on their host: processes, control groups, root file systems and
/// runc's state. It blocks, needs only the pod's folder, and may be repeated from any point.
public enum ContainerCleanup {
  /// Removes those of all containers. No supervisor may hold the pod.
  public static func remove(_ pod: PodDirectory) throws(HostFailure) {
    let (boot, directories) = try trying(to: "inspect \(pod.path)") { () throws(Errno) in
      (try HostIdentity.bootID(), try AttemptDirectory.all(in: pod))
    }
    let processes = recordedProcesses(of: pod)
    for name in Set(directories.map(\.container)).union(processes.keys).sorted() {
      try remove(AttemptDirectory(pod: pod, container: name), process: processes[name], boot: boot)
    }
    try trying(to: "stop the pod's pause process") { () throws(Errno) in
      try pod.pause.terminate(boot: boot)
    }
    try ContainerCgroups(pod).removeAll()
  }

  /// Removes those of one attempt. `process` is its first one, where that is known.
  static func remove(
    _ directory: AttemptDirectory, process: ProcessIdentity?, boot: String
  ) throws(HostFailure) {
    if Files.exists(directory.runcRoot) {
      try RuncDriver.cleanUp(in: directory)
    } else {
      try HostProcessDriver.cleanUp(in: directory, process: process, boot: boot)
    }
    try trying(to: "remove \(directory.path)") { () throws(Errno) in
      try directory.stdinHolder.terminate(boot: boot)
      // A runc that was killed may have left its own program mounted there.
      try Mounts.removeTree(directory.path)
    }
  }

  private static func recordedProcesses(of pod: PodDirectory) -> [String: ProcessIdentity] {
    // A broken record must not keep the pod for ever: control groups name its processes too.
    (try? pod.readObservedState()?.containers.reduce(into: [:]) {
      $0[$1.name] = $1.running?.process
    }) ?? [:]
  }
}
