import EventLoop
import Linux

/// `/var/lib/kubelet`, whose subdirectories DaemonSets mount as `hostPath` volumes.
///
/// All nodes of a host share it, possibly with a kubelet, so nothing in it is changed or removed.
enum KubeletDirectory {
  private static let path = "/var/lib/kubelet"
  private static let subdirectories = [
    "device-plugins", "plugins", "plugins_registry", "pod-resources", "pods",
  ]
  /// Every kubelet on Linux writes this file at startup, including the kubelet in k3s.
  static let stateFile = path + "/cpu_manager_state"

  static var isUsedByKubelet: Bool { Files.exists(stateFile) }

  /// Creates the missing directories.
  static func create(logger: Logger) {
    do throws(Errno) {
      try PodLogs.makePublicDirectory(path)
      for name in subdirectories { try Files.makeFolders("\(path)/\(name)", mode: 0o750) }
    } catch {
      logger.warn(
        "failed to create \(path) and its subdirectories; pods that mount them cannot start",
        ["error": error])
    }
  }
}
