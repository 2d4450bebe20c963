import Base
public import ClusterCore
public import NodeAgentCore

/// The settings that all nodes of a cluster share. The defaults match a cluster that was created
/// before containers were supported.
struct NodeSettings: Hashable, JSONRecord {
  var runtime = RuntimeClass.process
  /// The pod range. Each node gets a /24 of it.
  var clusterRange = NetworkSettings.defaultClusterRange
  /// The user's agent flags, each as `--name=value`.
  var agentFlags: [String] = []

  /// The longest prefix that has enough addresses for `ClusterPlan.nodesMax` nodes.
  static let prefixLengthMax: UInt8 = 17

  /// Combines the cluster's agent flags with those of a joining host, which take precedence. Labels
  /// and taints describe one host, so they are not inherited.
  mutating func inheritAgentFlags(overriddenBy hostFlags: [String]) {
    let excluded = ["--node-labels", "--register-with-taints", "--node-external-ip"]
    agentFlags = ListChange(added: hostFlags, removed: excluded).applied(to: agentFlags)
  }

  static let jsonDefaults = NodeSettings()
  static let jsonMembers: Members = [
    .required("runtime", \.runtime),
    .required("clusterCIDR", \.clusterRange) { $0.prefixLength <= prefixLengthMax ? $0 : nil },
    .required("agentFlags", \.agentFlags),
  ]
}

extension RuntimeClass: JSONRepresentable {}
