import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// Stops a host that is no longer part of its cluster. The host must not keep running, because its
/// pod addresses are reassigned to the next host that joins, and it no longer receives the
/// heartbeats of the API virtual IP's holder.
struct HostShutdown {
  let directory: ClusterDirectory
  let logger: Logger

  func start(because reason: String) throws {
    logger.error("stopping all cluster processes on this host", ["reason": reason])
    // Stop the pods without a grace period, because other hosts may already be replacing them.
    // `/proc/self/exe` refers to the running program even after its file is replaced.
    var down = ProcessSpecification(
      "/proc/self/exe", ["down", "--dir", directory.path, "--grace-period=0s"])
    down.descriptors = [nil, StandardStream.error.rawValue, StandardStream.error.rawValue]
    down.newSession = true
    _ = try Process.spawn(down)
  }

  /// Records the removal, so that `keelson up` does not start the host again.
  func recordRemoval(of host: Host) throws {
    var history = try HostMembershipHistory(in: directory)
    history.recordHosts(HostList(), removed: [host.uid])
    try history.save(in: directory)
  }
}
