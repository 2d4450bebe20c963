import JSON
import Objects

extension CommandOutput {
  /// Returns one row per resource. The column PHYSICAL appears if nodes share a host.
  public static func totalsReport(of nodes: [NodeResourceSummary]) -> CommandOutput {
    let pool = NodeResourceAggregator(nodes: nodes)
    let hiddenCount = pool.sharedHosts.isEmpty ? 1 : 0
    var json = JSONObject()
    json["nodes"] = .number(Int64(nodes.count))
    json["hosts"] = .number(Int64(Set(nodes.map(\.host)).count))
    var rows: [[String]] = []
    for resource in TopResource.allCases {
      let (totals, physical) = (pool[resource], pool.totalCountingHostsOnce(resource))
      var values = totals.json
      values["physical"] = .number(physical)
      json[resource.jsonName] = .object(values)
      let row = [
        resource.rawValue, resource.formatAmount(totals.total),
        resource.formatAmount(totals.requested)
          + percentageSuffix(totals.requested, of: totals.total),
        resource.formatAmount(totals.used) + percentageSuffix(totals.used, of: physical),
        resource.formatAmount(totals.free), resource.formatAmount(physical),
      ]
      rows.append(row.dropLast(hiddenCount))
    }
    let heading = ["RESOURCE", "TOTAL", "REQUESTED", "USED", "FREE", "PHYSICAL"]
    let legend = "FREE is the amount that new pods can request, regardless of actual usage.\n"
    let text = nodes.isEmpty ? "" : formatTable(heading.dropLast(hiddenCount), rows) + legend
    return CommandOutput(text: text, json: .object(json), notes: pool.notes)
  }

  /// Returns a row for each node, with four columns for each resource.
  public static func nodesReport(_ nodes: [NodeResourceSummary]) -> CommandOutput {
    let heading = TopResource.allCases.flatMap {
      [$0.rawValue.uppercased(), "REQ", "USED", "FREE"]
    }
    return CommandOutput(
      text: formatTable(["NAME"] + heading, nodes.map(\.row)),
      json: ["items": .array(nodes.map(\.json))], notes: NodeResourceAggregator(nodes: nodes).notes)
  }

  /// Returns a row for each pod, with three columns for each resource.
  public static func podsReport(_ pods: [PodResourceSummary], showsNamespaces: Bool)
    -> CommandOutput
  {
    let columns = PodResourceSummary.resources.flatMap {
      [$0.rawValue.uppercased(), "REQ", "LIMIT"]
    }
    let heading = ["NAMESPACE", "NAME", "NODE"] + columns
    let first = showsNamespaces ? 0 : 1
    return CommandOutput(
      text: formatTable(Array(heading[first...]), pods.map { Array($0.row[first...]) }),
      json: ["items": .array(pods.map(\.json))])
  }

  private static func percentageSuffix(_ part: Int64?, of total: Int64) -> String {
    guard let part, total > 0 else { return "" }
    return " (\(Int128(part) * 100 / Int128(total))%)"
  }
}

extension NodeResourceSummary {
  fileprivate var row: [String] {
    let columns = TopResource.allCases.flatMap { resource in
      let totals = self[resource]
      return [totals.total, totals.requested, totals.used, totals.free].map(resource.formatAmount)
    }
    return [name] + columns
  }

  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(name)
    object["host"] = .string(host)
    object["takesPods"] = .bool(acceptsPods)
    for resource in TopResource.allCases {
      object[resource.jsonName] = .object(self[resource].json)
    }
    return .object(object)
  }
}

extension PodResourceSummary {
  fileprivate var row: [String] {
    let columns = Self.resources.flatMap {
      [used[$0], requestedAmount($0), limit($0)].map($0.formatAmount)
    }
    return [meta.namespace, meta.name, summary.node.isEmpty ? "<none>" : summary.node] + columns
  }

  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["namespace"] = .string(meta.namespace)
    object["name"] = .string(meta.name)
    object["node"] = .string(summary.node)
    for resource in Self.resources {
      object[resource.jsonName] = [
        "used": JSONValue(orNull: used[resource]), "requested": .number(requestedAmount(resource)),
        "limit": JSONValue(orNull: limit(resource)),
      ]
    }
    return .object(object)
  }
}
