import Base
import JSON
import NodeAgentCore

/// The settings that all nodes of a cluster share. The defaults match a cluster that was created
/// before containers were supported.
struct NodeSettings: Hashable, Sendable {
  var runtime = RuntimeClass.process
  /// The pod range. Each node gets a /24 of it.
  var clusterRange = NetworkSettings.defaultClusterRange
  /// The user's agent flags, each as `--name=value`.
  var agentFlags: [String] = []

  /// The longest prefix that has enough addresses for `ClusterPlan.nodesMax` nodes.
  static let prefixLengthMax: UInt8 = 17

  init() {}

  init?(_ json: JSONValue) {
    guard let runtime = json["runtime"]?.string.flatMap(RuntimeClass.init(rawValue:)),
      let range = json["clusterCIDR"]?.string.flatMap({ IPv4Range($0) }),
      range.prefixLength <= Self.prefixLengthMax, let flags = json["agentFlags"]?.array
    else { return nil }
    self.runtime = runtime
    clusterRange = range
    agentFlags = flags.compactMap(\.string)
  }

  /// Combines the cluster's agent flags with those of a joining host, which take precedence. Labels
  /// and taints describe one host, so they are not inherited.
  mutating func inheritAgentFlags(overriddenBy hostFlags: [String]) {
    func name(_ flag: String) -> Substring { flag.split(atFirst: "=")?.before ?? flag[...] }
    let excluded =
      hostFlags.map(name) + ["--node-labels", "--register-with-taints", "--node-external-ip"]
    agentFlags = agentFlags.filter { !excluded.contains(name($0)) } + hostFlags
  }

  var json: JSONValue {
    [
      "runtime": .string(runtime.rawValue), "clusterCIDR": .string("\(clusterRange)"),
      "agentFlags": .array(agentFlags.map { .string($0) }),
    ]
  }
}
