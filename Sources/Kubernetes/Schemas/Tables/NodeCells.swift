import Base
import JSON
import Objects

/// The row of a Node.
enum NodeCells {
  static let columns: [ObjectTable.Column] = [
    .name, .init("Status", "Whether the node is ready and schedulable."),
    .init("Roles", "Roles of the node."), .age, .init("Version", "Node agent version."),
    .init("Internal-IP", priority: 1, "Internal IP address of the node."),
    .init("External-IP", priority: 1, "External IP address of the node."),
    .init("OS-Image", priority: 1, "Operating system of the node."),
    .init("Kernel-Version", priority: 1, "Kernel version of the node."),
    .init("Container-Runtime", priority: 1, "Container runtime and its version."),
  ]

  @Sendable static func cells(_ row: TableRow) -> [JSONValue] {
    let info = row.status?["nodeInfo"]
    func infoField(_ name: String) -> String {
      let text = info?[name]?.string ?? ""
      return text.isEmpty ? CellPlaceholder.unknown : text
    }
    return [
      row.name, .string(statusText(row)), .string(rolesText(row.object.meta.labels)), row.age,
      .string(info?["kubeletVersion"]?.string ?? ""), .string(address("InternalIP", row)),
      .string(address("ExternalIP", row)), .string(infoField("osImage")),
      .string(infoField("kernelVersion")), .string(infoField("containerRuntimeVersion")),
    ]
  }

  private static func statusText(_ row: TableRow) -> String {
    let ready = row.condition("Ready")?["status"]?.string
    let text = ready.map { $0 == "True" ? "Ready" : "NotReady" } ?? "Unknown"
    return text + (row.object.node?.isUnschedulable == true ? ",SchedulingDisabled" : "")
  }

  private static func rolesText(_ labels: [String: String]) -> String {
    let prefix = "node-role.kubernetes.io/"
    var roles: Set<String> = []
    for (name, value) in labels {
      if name.hasPrefix(prefix), name.utf8.count > prefix.utf8.count {
        roles.insert(String(name.dropFirst(prefix.count)))
      } else if name == "kubernetes.io/role", !value.isEmpty {
        roles.insert(value)
      }
    }
    return roles.isEmpty ? CellPlaceholder.none : roles.sorted().joined(separator: ",")
  }

  private static func address(_ type: String, _ row: TableRow) -> String {
    let found = row.status?["addresses"]?.array?.first { $0["type"]?.string == type }
    return found?["address"]?.string ?? CellPlaceholder.none
  }
}
