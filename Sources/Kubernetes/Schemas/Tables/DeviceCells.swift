import JSON
import Objects

/// The table rows of Dynamic Resource Allocation kinds.
extension TableDefinition {
  static let devices: [String: TableDefinition] = [
    "deviceclasses": nameAndAge, "resourceclaims": resourceClaim,
    "resourceclaimtemplates": nameAndAge, "resourceslices": resourceSlice,
  ]

  private static let nameAndAge = TableDefinition([.name, .age]) { [$0.name, $0.age] }

  private static let resourceClaim = TableDefinition([
    .name, .init("State", "Whether the claim has devices, and whether pods use them."), .age,
  ]) { row in
    let status = ResourceV1.ResourceClaim(row.object).status
    var states = row.object.meta.isBeingDeleted ? ["deleted"] : []
    if status.allocation != nil {
      states += status.reservedFor.isEmpty ? ["allocated"] : ["allocated", "reserved"]
    }
    return [row.name, .string(states.isEmpty ? "pending" : states.joined(separator: ",")), row.age]
  }

  private static let resourceSlice = TableDefinition([
    .name, .init("Node", "The node that has the devices, if they are local."),
    .init("Driver", "The driver of the devices."), .init("Pool", "The pool of the devices."), .age,
  ]) { row in
    let spec = ResourceV1.ResourceSlice(row.object).spec
    return [
      row.name, .string(spec.nodeName ?? ""), .string(spec.driver), .string(spec.pool.name),
      row.age,
    ]
  }
}
