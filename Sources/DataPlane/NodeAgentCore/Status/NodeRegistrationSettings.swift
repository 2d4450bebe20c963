public import Base
public import Objects

/// The administrator's settings for a Node object. Labels and taints apply only at its creation.
public struct NodeRegistrationSettings: Hashable, Sendable {
  public var labels: [String: String] = [:]
  public var taints: [Taint] = []
  /// The public addresses that a NAT gateway translates to those of the node. If nil, the Node's
  /// existing external addresses are kept.
  public var externalAddresses: [IPAddress]?

  public init() {}
}
