public import JSON
import Objects

/// Tells how much of one resource a node or the pool offers, has promised and uses.
public struct Balance: Hashable, Sendable {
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

/// Holds the balances of one node. Requests are counted by the scheduler's own `PodDemands`.
public struct NodeBalance: Sendable {
  public let name: String
  /// Nodes with the same boot id run on one kernel. A node without one is a host by itself.
  let host: String
  let facts: NodeFacts
  private let pods: [PodFacts]
  private let used: [Measure: Int64]

  /// Makes the balances of core/v1 Nodes, from the Pods of all namespaces.
  public static func all(
    of nodes: [JSONValue], pods: [JSONValue], measured: Measurements = Measurements()
  ) -> [NodeBalance] {
    let living = pods.compactMap(\.object).map(PodFacts.init).filter { !$0.hasEnded }
    let byNode = Dictionary(grouping: living, by: \.node)
    return nodes.compactMap(\.object).map { node in
      let name = node["metadata"]?["name"]?.string ?? ""
      let boot = node["status"]?["nodeInfo"]?["bootID"]?.string ?? ""
      let own = byNode[name] ?? []
      var used = measured.nodes[name] ?? [:]
      used[.pods] = Int64(own.count { $0.phase == .running })
      return NodeBalance(
        name: name, host: boot.isEmpty ? name : boot, facts: NodeFacts(node), pods: own, used: used)
    }
  }

  public subscript(measure: Measure) -> Balance {
    let total = max(0, measure.amount(in: facts.allocatable, pods: facts.podsMax))
    let requested = pods.map { measure.amount(in: $0.demands.requests, pods: 1) }.sum
    return Balance(
      total: total, requested: requested, used: used[measure], free: max(0, total - requested))
  }

  var takesPods: Bool { facts.isReady && !facts.isUnschedulable }
}

extension JSONValue {
  init(orNull number: Int64?) {
    if let number { self = .number(number) } else { self = .null }
  }
}
