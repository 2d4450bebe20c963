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
    let object = row.object
    let info = object.json["status"]?["nodeInfo"]
    func infoField(_ name: String) -> String {
      let text = info?[name]?.string ?? ""
      return text.isEmpty ? CellPlaceholder.unknown : text
    }
    return [
      row.name, .string(statusText(object)), .string(rolesText(object.meta.labels)), row.age,
      .string(info?["kubeletVersion"]?.string ?? ""), .string(address("InternalIP", object)),
      .string(address("ExternalIP", object)), .string(infoField("osImage")),
      .string(infoField("kernelVersion")), .string(infoField("containerRuntimeVersion")),
    ]
  }

  private static func statusText(_ object: StoredObject) -> String {
    let ready = object.json["status"]?["conditions"]?.array?
      .first { $0["type"]?.string == "Ready" }
    let text: String
    switch ready?["status"]?.string {
    case "True": text = "Ready"
    case .some: text = "NotReady"
    case nil: text = "Unknown"
    }
    return text + (object.node?.isUnschedulable == true ? ",SchedulingDisabled" : "")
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

  private static func address(_ type: String, _ object: StoredObject) -> String {
    let addresses = object.json["status"]?["addresses"]?.array ?? []
    let found = addresses.first { $0["type"]?.string == type }
    return found?["address"]?.string ?? CellPlaceholder.none
  }
}
