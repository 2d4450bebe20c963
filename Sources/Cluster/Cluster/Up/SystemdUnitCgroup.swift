import Base
import CommandKit
import Linux

/// The cgroup of the systemd unit that runs this `keelson up`.
enum SystemdUnitCgroup {
  private static let root = "/sys/fs/cgroup"

  /// Moves the processes of a cluster that was started from a login session into the unit's cgroup.
  /// Otherwise, at a reboot, systemd would stop them with that session before the unit stops the
  /// pods.
  static func adoptProcesses(clusterOf supervisor: Int32) {
    guard let unitCgroup = cgroupPath(of: "self"), unitCgroup.hasSuffix(bytes: ".service"),
      let loginCgroup = cgroupPath(of: "\(supervisor)"), loginCgroup != unitCgroup,
      let members = try? Files.read("\(root)\(loginCgroup)/cgroup.procs").text
    else { return }
    for pid in members.split(byte: "\n") {
      let program = (try? Files.linkTarget("/proc/\(pid)/exe"))?.split(byte: "/").last ?? ""
      guard ["keelson", "haproxy", "bird"].contains(where: { program.hasPrefix($0) }) else {
        continue
      }
      // The process may have exited.
      try? Files.open("\(root)\(unitCgroup)/cgroup.procs", .write).write(Bytes(String(pid)))
    }
  }

  /// Returns nil without cgroup v2.
  private static func cgroupPath(of process: String) -> String? {
    try? Files.read("/proc/\(process)/cgroup").value(after: "0::")
  }
}
