import Base
import ClusterCore
import CommandKit
import Linux

/// Ensures that a service manager creates a cluster only on a host that never had one.
extension ClusterDirectory {

  /// Throws if the directory once had a cluster but no longer has one. The service then waits, as a
  /// kubelet does.
  func requireClusterAtBoot() throws {
    guard !Files.exists(clusterFile) else { return }
    try MountChecks.requireMounted(path, for: "create a cluster in")
    guard Files.exists(clusterCreatedMarker) else { return }
    throw CommandError(
      "\(path) no longer contains this host's cluster, and the service does not create a new one",
      advice: "mount the disk that has the directory, or run 'keelson join', 'keelson restore', "
        + "'keelson init' or 'keelson up'")
  }
}
