public import JSON

/// What reconcilers ask of a Node again and again, read once from its JSON.
public final class NodeFacts: Sendable {
  /// `spec.unschedulable`: the node is cordoned.
  public let isUnschedulable: Bool
  /// The condition Ready is True.
  public let isReady: Bool
  /// In the order of `spec.taints`.
  public let taints: [Taint]
  /// What pods may ask for together: `status.allocatable`, or `status.capacity` without one.
  public let allocatable: ResourceAmounts
  /// How many pods it takes.
  public let podsMax: Int64

  public init(_ node: JSONObject) {
    let spec = node["spec"]
    isUnschedulable = spec?["unschedulable"]?.bool ?? false
    taints = (spec?["taints"]?.array ?? []).compactMap(Taint.init)
    let status = node["status"]
    let ready = status?["conditions"]?.array?.first { $0["type"]?.string == "Ready" }
    isReady = ready?["status"]?.string == "True"
    let amounts = status?["allocatable"] ?? status?["capacity"]
    allocatable = ResourceAmounts(amounts)
    podsMax = Quantity(json: amounts?["pods"])?.value ?? 0
  }
}
