public import JSON

/// The fields of a Node that reconcilers read often, decoded once.
public final class NodeSummary: Sendable {
  /// `spec.unschedulable`: the node is cordoned.
  public let isUnschedulable: Bool
  public let isReady: Bool
  public let taints: [Taint]
  /// The total resources that pods may request: `status.allocatable`, or `status.capacity` if that
  /// is not set.
  public let allocatable: ResourceAmounts
  public let podsMax: Int64

  public init(_ json: JSONObject) {
    let node = CoreV1.Node(json)
    isUnschedulable = node.spec.unschedulable
    taints = node.spec.taints.compactMap(Taint.init)
    let status = node.status
    isReady = status.conditions.isTrue("Ready")
    let amounts = status.allocatable.isEmpty ? status.capacity : status.allocatable
    allocatable = ResourceAmounts(amounts)
    podsMax = amounts["pods"]?.value ?? 0
  }
}
