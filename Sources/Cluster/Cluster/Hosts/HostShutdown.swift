import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// Stops a host that is no longer part of its cluster. It must not keep running, because its pod
/// addresses go to the next host that joins, and it no longer learns who has the API virtual IP.
struct HostShutdown {
  let directory: ClusterDirectory
  let logger: Logger

  func start(because reason: String) throws {
    logger.error("stopping all cluster processes on this host", ["reason": reason])
    // Other hosts may already be replacing the pods, so these must stop quickly.
    // This path names the running program, even after its file was replaced.
    var down = ProcessSpecification(
      "/proc/self/exe", ["down", "--dir", directory.path, "--grace-period=0s"])
    down.descriptors = [nil, StandardStream.error.rawValue, StandardStream.error.rawValue]
    down.newSession = true
    _ = try Process.spawn(down)
  }

  /// Records the removal, so that `keelson up` does not start the host again.
  func recordRemoval(of host: Host) throws {
    var history = try HostHistory(in: directory)
    history.recordHosts(HostList(), removed: [host.uid])
    try history.save(in: directory)
  }
}
