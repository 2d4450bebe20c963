import Objects

/// The combined resources of a set of nodes.
///
/// Nodes that share a host each report its full capacity and its full usage. The scheduler trusts
/// their capacities, so those are summed as they are. Usage belongs to the host, and is counted
/// once.
struct NodeResourceAggregator {
  let nodes: [NodeResourceSummary]

  subscript(resource: TopResource) -> ResourceTotals {
    let all = nodes.map { $0[resource] }
    let used = groupsByHardware(of: resource).compactMap { $0.compactMap(\.used).max() }
    return ResourceTotals(
      total: all.map(\.total).sum, requested: all.map(\.requested).sum,
      used: used.isEmpty ? nil : used.sum, free: all.map(\.free).sum)
  }

  /// Returns the total with each host counted once.
  func totalCountingHostsOnce(_ resource: TopResource) -> Int64 {
    groupsByHardware(of: resource).compactMap { $0.map(\.total).max() }.sum
  }

  /// The node names of each host that has several nodes.
  var sharedHosts: [[String]] {
    Dictionary(grouping: nodes, by: \.host).values.map { $0.map(\.name).sorted() }
      .filter { $0.count > 1 }.sorted { $0[0] < $1[0] }
  }

  /// Notes on totals that could be misleading.
  var notes: [String] {
    let caveats: [(String, (NodeResourceSummary) -> Bool)] = [
      ("These nodes are cordoned or not ready, but count toward FREE", { !$0.acceptsPods }),
      ("CPU and memory usage is not available for", { $0[.memory].used == nil }),
      ("Storage usage is not available for", { $0[.storage].used == nil }),
    ]
    var notes = sharedHosts.map {
      "\(Self.abbreviatedList($0)) share one host: each node reports the host's full capacity, "
        + "but usage is counted once."
    }
    for (text, applies) in caveats where nodes.contains(where: applies) {
      notes.append("\(text): \(Self.abbreviatedList(nodes.filter(applies).map(\.name))).")
    }
    return notes
  }

  /// Groups the node totals by host. For storage, different sizes count as different disks.
  private func groupsByHardware(of resource: TopResource) -> [[ResourceTotals]] {
    let groups = Dictionary(grouping: nodes) { node in
      switch resource {
      case .cpu, .memory: node.host
      case .storage: "\(node.host) \(node.summary.allocatable.ephemeralStorageBytes)"
      case .pods: node.name
      }
    }
    return groups.values.map { $0.map { $0[resource] } }
  }

  private static func abbreviatedList(_ names: [String]) -> String {
    let shown = names.prefix(5)
    let rest = names.count > shown.count ? " and \(names.count - shown.count) more" : ""
    return shown.joined(separator: ", ") + rest
  }
}
