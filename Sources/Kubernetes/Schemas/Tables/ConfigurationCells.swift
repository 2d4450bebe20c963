import Base
import JSON
import Objects

/// The table rows of namespaces, and of configuration, identity, quota and event kinds.
extension TableDefinition {
  static let configuration: [String: TableDefinition] = [
    "events": TableDefinition(EventCells.columns, EventCells.cells),
    "namespaces": namespace, "leases": lease, "configmaps": configMap, "secrets": secret,
    "serviceaccounts": serviceAccount, "resourcequotas": resourceQuota,
  ]

  private static let namespace = TableDefinition([
    .name, .init("Status", "Whether the namespace is active or terminating."), .age,
  ]) { [$0.name, .string($0.status?["phase"]?.string ?? ""), $0.age] }

  private static let lease = TableDefinition([.name, .init("Holder", "The lease holder."), .age]) {
    [$0.name, .string($0.spec?["holderIdentity"]?.string ?? ""), $0.age]
  }

  private static let configMap = TableDefinition([
    .name, .init("Data", "Number of keys."), .age,
  ]) { row in
    let count = ["data", "binaryData"].reduce(0) { $0 + entryCount(row.json[$1]) }
    return [row.name, .number(count), row.age]
  }

  private static let secret = TableDefinition([
    .name, .init("Type", "Type of the Secret."), .init("Data", "Number of keys."), .age,
  ]) { row in
    [
      row.name, .string(row.json["type"]?.string ?? ""), .number(entryCount(row.json["data"])),
      row.age,
    ]
  }

  private static func entryCount(_ map: JSONValue?) -> Int64 {
    Int64(map?.object?.members.count ?? 0)
  }

  private static let serviceAccount = TableDefinition([
    .name, .init("Secrets", "Number of referenced Secrets."), .age,
  ]) { [$0.name, .number(Int64($0.json["secrets"]?.array?.count ?? 0)), $0.age] }

  private static let resourceQuota = TableDefinition([
    .name, .init("Request", "Usage and quota for resource requests."),
    .init("Limit", "Usage and quota for resource limits."), .age,
  ]) { row in
    var requests: [String] = []
    var limits: [String] = []
    let hard = row.status?["hard"]?.object?.members ?? []
    for member in hard.sorted(by: { $0.name < $1.name }) {
      let used = Quantity(json: row.status?["used"]?[member.name]) ?? .zero
      let text = "\(member.name): \(used)/\(Quantity(json: member.value) ?? .zero)"
      if member.name.hasPrefix("limits.") { limits.append(text) } else { requests.append(text) }
    }
    return [
      row.name, .string(requests.joined(separator: ", ")),
      .string(limits.joined(separator: ", ")), row.age,
    ]
  }
}
