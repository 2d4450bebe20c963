import Base
import ClusterCore
import CommandKit
import Linux

/// Checks that prevent writes to the root file system while the intended file system is not
/// mounted.
enum MountChecks {
  /// Throws if /etc/fstab lists a file system that contains the path and is not mounted.
  static func requireMounted(_ path: String, for operation: String) throws {
    let table = FileSystemTable((try? Files.read("/etc/fstab").text) ?? "")
    let expected = try [path, resolvedDirectory(path)].flatMap(table.mountPoints(containing:))
    guard
      let missing = try expected.first(where: { try !Mounts.isMountPoint(resolvedDirectory($0)) })
    else { return }
    throw CommandError(
      "cannot \(operation) \(path): \(missing) is in /etc/fstab, but is not mounted",
      advice: "run 'mount \(missing.shellWord)'")
  }

  /// Returns the mount point that contains a path, which need not exist.
  static func mountPoint(of path: String) throws -> String {
    var names = try resolvedDirectory(path).split(byte: "/").map { "/" + $0 }
    while !names.isEmpty, !Mounts.isMountPoint(names.joined()) { names.removeLast() }
    return names.isEmpty ? "/" : names.joined()
  }
}

extension ClusterDirectory {
  /// Throws if the directory once had a cluster but no longer has one, so that a service manager
  /// creates a cluster only on a host that never had one. The service then waits, like a
  /// kubelet.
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
