import Base
import CommandKit
import Linux

/// Ensures that a service manager creates a cluster only on a host that never had one.
extension ClusterDirectory {
  /// The path of the file that records that this host has had a cluster. It is next to the cluster
  /// directory, so that it survives a reset and the loss of that directory's disk.
  private var clusterCreatedMarker: String { path + ".used" }

  func setClusterCreatedMarker(_ isUsed: Bool) {
    let text = "This file keeps the keelson service from creating a new cluster in \(path).\n"
    // Ignore errors, because a non-root user may not be able to write to the parent directory.
    try? isUsed
      ? Files.update(clusterCreatedMarker, to: Bytes(text)) : Files.removeTree(clusterCreatedMarker)
  }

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
