public import JSON
import Objects

/// The capacity, requests and usage of one resource, for a node or for all nodes.
public struct ResourceTotals: Hashable, Sendable {
  public let total: Int64
  public let requested: Int64
  public let used: Int64?
  /// The amount that new pods can request. It is never negative.
  public let free: Int64

  var json: JSONObject {
    var object = JSONObject()
    object["total"] = .number(total)
    object["requested"] = .number(requested)
    object["used"] = JSONValue(orNull: used)
    object["free"] = .number(free)
    return object
  }
}

/// The resource totals of one node. Requests are computed by the scheduler's own `PodRequirements`.
public struct NodeResourceSummary: Sendable {
  public let name: String
  /// Identifies the host. Nodes with the same boot ID run on one kernel, and a node without one is
  /// its own host.
  let host: String
  let summary: NodeSummary
  private let pods: [PodSummary]
  private let used: [TopResource: Int64]

  /// Returns the summaries of core/v1 Nodes, given the Pods of all namespaces.
  public static func summaries(
    of nodes: [JSONValue], pods: [JSONValue], measured: UsageMeasurements = UsageMeasurements()
  ) -> [NodeResourceSummary] {
    let active = pods.compactMap(\.object).map(PodSummary.init).filter { !$0.isTerminal }
    let byNode = Dictionary(grouping: active, by: \.node)
    return nodes.compactMap(\.object).map { node in
      let name = node["metadata"]?["name"]?.string ?? ""
      let boot = node["status"]?["nodeInfo"]?["bootID"]?.string ?? ""
      let nodePods = byNode[name] ?? []
      var used = measured.nodes[name] ?? [:]
      used[.pods] = Int64(nodePods.count { $0.phase == .running })
      return NodeResourceSummary(
        name: name, host: boot.isEmpty ? name : boot, summary: NodeSummary(node), pods: nodePods,
        used: used)
    }
  }

  public subscript(resource: TopResource) -> ResourceTotals {
    let total = max(0, resource.amount(in: summary.allocatable, pods: summary.podsMax))
    let requested = pods.map { resource.amount(in: $0.requirements.requests, pods: 1) }.sum
    return ResourceTotals(
      total: total, requested: requested, used: used[resource], free: max(0, total - requested))
  }

  var acceptsPods: Bool { summary.isReady && !summary.isUnschedulable }
}

extension JSONValue {
  init(orNull number: Int64?) {
    if let number { self = .number(number) } else { self = .null }
  }
}
