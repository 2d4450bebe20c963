import Base
import Linux
import NodeAgentCore

/// The host requirements of the built-in pod network.
enum PodNetworkRequirements {
  /// Throws the first requirement that is not met, with its fix. It changes nothing.
  static func checkHost() throws(HostOperationError) {
    _ = try NFTable.nftProgramPath()
    do throws(Errno) {
      _ = try Files.open("/proc/sys/net/ipv4/ip_forward", .write)
    } catch {
      throw HostOperationError(
        "cannot write to /proc/sys/net (\(error)): mount /proc/sys read-write; "
          + "if Keelson runs in a container, start that with --privileged")
    }
  }
}
