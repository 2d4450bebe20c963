public import Base
import ClusterCore
import EventLoop

extension FlagSet {
  public static func forClusterCommand(_ command: String, operands: String = "") -> FlagSet {
    var flags = FlagSet(command: command, operands: operands, environmentPrefixes: ["KEELSON_"])
    flags.declare("dir", .text, help: "cluster directory (default \(ClusterDirectory.defaultPath))")
    return flags
  }
}

public func clusterPath(_ values: FlagValues) -> String {
  let path = values.text("dir")
  return path.isEmpty ? ClusterDirectory.defaultPath : path
}
