import JSON
public import Objects

/// The labels and taints that a Node object gets when it is created.
public struct NodeRegistration: Hashable, Sendable {
  public var labels: [String: String] = [:]
  public var taints: [Taint] = []

  public init() {}

  var labelsJSON: JSONValue? {
    let members = labels.sorted { $0.key < $1.key }.map {
      JSONObject.Member(name: $0.key, value: .string($0.value))
    }
    return members.isEmpty ? nil : .object(JSONObject(distinct: members))
  }

  var taintsJSON: JSONValue? { taints.isEmpty ? nil : .array(taints.map { .object($0.view.json) }) }
}
