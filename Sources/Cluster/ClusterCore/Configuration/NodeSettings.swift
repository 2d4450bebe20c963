public import Base
public import NodeAgentCore

/// The settings that all nodes of a cluster share. The defaults match a cluster that was created
/// before containers were supported.
public struct NodeSettings: Hashable, JSONRecord {
  public var runtime = RuntimeClass.process
  /// The pod range. Each node gets a /24 of it.
  public var clusterRange = NetworkSettings.defaultClusterRange
  /// The user's agent flags, each as `--name=value`.
  public var agentFlags: [String] = []

  /// The longest prefix that has enough addresses for `ClusterPlan.nodesMax` nodes.
  public static let prefixLengthMax: UInt8 = 17
  /// The agent flags that describe one node, and so are never shared.
  static let flagsOfOneNode = ["node-labels", "register-with-taints", "node-external-ip"]

  public var usesCNIPlugins: Bool {
    let flag = "--cni-conf-dir="
    return agentFlags.last { $0.hasPrefix(bytes: flag) }.map { $0 != flag } == true
  }

  /// Combines the cluster's agent flags with those of a joining host, which take precedence.
  public mutating func inheritAgentFlags(overriddenBy hostFlags: [String]) {
    let excluded = Self.flagsOfOneNode.map { "--" + $0 }
    agentFlags = ListChange(added: hostFlags, removed: excluded).applied(to: agentFlags)
  }

  public static let jsonDefaults = NodeSettings()
  public static let jsonMembers: Members = [
    .required("runtime", \.runtime),
    .required("clusterCIDR", \.clusterRange) { $0.prefixLength <= prefixLengthMax ? $0 : nil },
    .required("agentFlags", \.agentFlags),
  ]
}

extension RuntimeClass: JSONRepresentable {}
