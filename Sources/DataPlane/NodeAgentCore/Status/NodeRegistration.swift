public import Base
import JSON
public import Objects

/// The administrator's settings for a Node object. The labels and taints apply only when it is
/// created.
public struct NodeRegistration: Hashable, Sendable {
  public var labels: [String: String] = [:]
  public var taints: [Taint] = []
  /// The public addresses that a NAT gateway translates to those of the node. If nil, the Node's
  /// existing external addresses are kept.
  public var externalAddresses: [IPAddress]?

  public init() {}

  var labelsJSON: JSONValue? {
    let members = labels.sorted { $0.key < $1.key }.map {
      JSONObject.Member(name: $0.key, value: .string($0.value))
    }
    return members.isEmpty ? nil : .object(JSONObject(distinct: members))
  }

  var taintsJSON: JSONValue? { taints.isEmpty ? nil : .array(taints.map { .object($0.view.json) }) }
}
