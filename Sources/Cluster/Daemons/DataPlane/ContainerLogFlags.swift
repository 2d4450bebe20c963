import Base
public import ClusterCore
import CommandKit
public import NodeAgentCore
import Objects

/// The agent's flags for container logs. They have the kubelet's names and defaults.
extension AgentFlags {
  static func declareContainerLogFlags(in flags: inout FlagSet) {
    flags.declare(
      "pod-logs-dir", .text,
      help: "absolute path of the directory for container logs; an empty value stores them in "
        + "the node's data directory (default /var/log/pods; empty with --runtime process, or if "
        + "a kubelet has run on this host)")
    flags.declare(
      "container-log-max-size", .text, default: "10Mi",
      help: "size at which a container's log file is rotated, such as 500Ki or 10Mi")
    flags.declare(
      "container-log-max-files", .integer, default: "5",
      help: "number of log files to keep for a container, including the current file; 2 to 1000")
  }

  public func podLogsDirectory() throws(InvalidFlagError) -> String? {
    guard values.isGiven("pod-logs-dir") else { return nil }
    let path = values.text("pod-logs-dir")
    if path.isEmpty { return path }
    let parts = VolumePath.components(path)
    guard path.hasPrefix(bytes: "/"), !parts.isEmpty else {
      throw InvalidFlagError("--pod-logs-dir: expected an absolute path, such as /var/log/pods")
    }
    return "/" + parts.joined(separator: "/")
  }

  public func logRotation() throws(InvalidFlagError) -> LogRotation {
    guard let size = Quantity(values.text("container-log-max-size")), size.value >= 1024 else {
      throw InvalidFlagError(
        "--container-log-max-size: expected a size of at least 1Ki, such as 10Mi")
    }
    let count = values.integer("container-log-max-files")
    guard (2...1000).contains(count) else {
      throw InvalidFlagError("--container-log-max-files: must be between 2 and 1000")
    }
    var rotation = LogRotation()
    (rotation.fileBytesMax, rotation.filesMax) = (size.value, Int(count))
    return rotation
  }
}
