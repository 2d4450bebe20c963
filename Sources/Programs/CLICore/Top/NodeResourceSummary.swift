public import JSON
import Objects

/// Tells how much of one resource a node or the pool offers, has promised and uses.
public struct ResourceTotals: Hashable, Sendable {
  public let total: Int64
  public let requested: Int64
  /// It is nil where nothing was measured.
  public let used: Int64?
  /// Further pods can request this much. It is never negative.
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

/// Holds the balances of one node. Requests are counted by the scheduler's own `PodRequirements`.
public struct NodeResourceSummary: Sendable {
  public let name: String
  /// Nodes with the same boot id run on one kernel. A node without one is a host by itself.
  let host: String
  let summary: NodeSummary
  private let pods: [PodSummary]
  private let used: [TopResource: Int64]

  /// Makes the balances of core/v1 Nodes, from the Pods of all namespaces.
  public static func all(
    of nodes: [JSONValue], pods: [JSONValue], measured: Measurements = Measurements()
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
