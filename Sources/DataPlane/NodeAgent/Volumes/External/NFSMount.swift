import Base
import Linux
import NodeAgentCore

/// The mount point of an NFS export. Every call blocks, and can be repeated.
struct NFSMount {
  let path: String

  static func checkHostSupport() throws(HostOperationError) {
    _ = try VolumeHostProgram("mount.nfs")
  }

  func mount(_ export: String, options: [String], isReadOnly: Bool) throws(HostOperationError) {
    if Mounts.isMountPoint(path) { return }
    try HostFileOperations.makeDirectories(path, mode: 0o750)
    // mount.nfs would retry for two minutes. The agent reports each failure and retries itself.
    // With `bg` it would return before the export is mounted.
    let all = ["retry=0"] + options + ["fg"] + (isReadOnly ? ["ro"] : [])
    try VolumeHostProgram("mount").run(
      ["-t", "nfs", "-o", all.joined(separator: ","), "--source", export, "--target", path],
      timeout: .seconds(60))
    guard Mounts.isMountPoint(path) else {
      throw HostOperationError("mount did not mount \(export)")
    }
  }

  /// Writes cached data back and unmounts the export. If the server is down, the mount is only
  /// detached, and the kernel writes the data when the server is back.
  func unmount() throws(HostOperationError) {
    guard Mounts.isMountPoint(path) else { return }
    let umount = try VolumeHostProgram("umount")
    // These options keep umount from accessing the export.
    let arguments = ["--no-canonicalize", "--internal-only", path]
    if (try? umount.run(arguments, timeout: .seconds(30))) == nil, Mounts.isMountPoint(path) {
      try umount.run(["--lazy"] + arguments, timeout: .seconds(30))
    }
  }
}
