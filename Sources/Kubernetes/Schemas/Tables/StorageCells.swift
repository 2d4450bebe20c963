import Base
import JSON
import Objects

extension TableDefinition {
  static let storage: [String: TableDefinition] = [
    "persistentvolumes": persistentVolume, "persistentvolumeclaims": persistentVolumeClaim,
    "storageclasses": storageClass, "csidrivers": csiDriver, "csinodes": csiNode,
    "volumeattachments": volumeAttachment, "volumeattributesclasses": volumeAttributesClass,
  ]

  private static let attributesClass = ObjectTable.Column(
    "VolumeAttributesClass", "Name of the VolumeAttributesClass.")
  private static let volumeMode = ObjectTable.Column(
    "VolumeMode", priority: 1, "Whether pods get a file system or a device.")

  private static let persistentVolume = TableDefinition([
    .name, .init("Capacity", "Size of the volume."),
    .init("Access Modes", "How the volume can be mounted."),
    .init("Reclaim Policy", "Action taken when the PVC is deleted."),
    .init("Status", "Phase of the volume."), .init("Claim", "The bound PVC."),
    .init("StorageClass", "StorageClass of the volume."), attributesClass,
    .init("Reason", "Reason for the current phase."), .age, volumeMode,
  ]) { row in
    let claim = row.spec?["claimRef"]?.object.map {
      "\($0["namespace"]?.string ?? "")/\($0["name"]?.string ?? "")"
    }
    return [
      row.name, .string(quantityText(row.spec?["capacity"]?["storage"])),
      .string(accessModes(row.spec?["accessModes"])),
      .string(row.spec?["persistentVolumeReclaimPolicy"]?.string ?? ""), .string(phase(row)),
      .string(claim ?? ""), .string(storageClassName(row)),
      .string(row.spec?["volumeAttributesClassName"]?.string ?? CellPlaceholder.unset),
      .string(row.status?["reason"]?.string ?? ""), row.age,
      .string(row.spec?["volumeMode"]?.string ?? CellPlaceholder.unset),
    ]
  }

  private static let persistentVolumeClaim = TableDefinition([
    .name, .init("Status", "Phase of the PVC."), .init("Volume", "The bound volume."),
    .init("Capacity", "Size of the bound volume."),
    .init("Access Modes", "How the volume can be mounted."),
    .init("StorageClass", "The requested StorageClass."), attributesClass, .age, volumeMode,
  ]) { row in
    let volume = row.spec?["volumeName"]?.string ?? ""
    // A claim's capacity and access modes are shown only after it is bound.
    let boundStatus = volume.isEmpty ? nil : row.status
    return [
      row.name, .string(phase(row)), .string(volume),
      .string(volume.isEmpty ? "" : quantityText(boundStatus?["capacity"]?["storage"] ?? "0")),
      .string(accessModes(boundStatus?["accessModes"])), .string(storageClassName(row)),
      .string(row.spec?["volumeAttributesClassName"]?.string ?? CellPlaceholder.unset), row.age,
      .string(row.spec?["volumeMode"]?.string ?? CellPlaceholder.unset),
    ]
  }

  private static func phase(_ row: TableRow) -> String {
    row.object.meta.isBeingDeleted ? "Terminating" : row.status?["phase"]?.string ?? ""
  }

  private static func storageClassName(_ row: TableRow) -> String {
    row.object.meta.annotations["volume.beta.kubernetes.io/storage-class"]
      ?? row.spec?["storageClassName"]?.string ?? ""
  }

  private static func quantityText(_ value: JSONValue?) -> String {
    Quantity(json: value)?.description ?? ""
  }

  private static let shortModes: [(long: String, short: String)] = [
    ("ReadWriteOnce", "RWO"), ("ReadOnlyMany", "ROX"), ("ReadWriteMany", "RWX"),
    ("ReadWriteOncePod", "RWOP"),
  ]

  /// Returns the abbreviated access modes, without duplicates, in Kubernetes' order.
  private static func accessModes(_ modes: JSONValue?) -> String {
    let modes = CellListFormatter.strings(modes)
    return shortModes.filter { modes.contains($0.long) }.map(\.short).joined(separator: ",")
  }

  private static let storageClass = TableDefinition([
    .name, .init("Provisioner", "The provisioner that creates the volumes."),
    .init("ReclaimPolicy", "Action taken on a volume when its PVC is deleted."),
    .init("VolumeBindingMode", "When PVCs are bound to volumes."),
    .init("AllowVolumeExpansion", "Whether PVCs can be expanded."), .age,
  ]) { row in
    let isDefault = ["storageclass.kubernetes.io", "storageclass.beta.kubernetes.io"].contains {
      row.object.meta.annotations["\($0)/is-default-class"] == "true"
    }
    return [
      .string(row.object.meta.name + (isDefault ? " (default)" : "")),
      .string(row.json["provisioner"]?.string ?? ""),
      .string(row.json["reclaimPolicy"]?.string ?? "Delete"),
      .string(row.json["volumeBindingMode"]?.string ?? "Immediate"),
      .bool(row.json["allowVolumeExpansion"]?.bool ?? false), row.age,
    ]
  }

  private static let volumeAttributesClass = TableDefinition([
    .name, .init("DriverName", "The CSI driver that applies the attributes."), .age,
  ]) { [$0.name, .string($0.json["driverName"]?.string ?? ""), $0.age] }

  private static let csiDriver = TableDefinition([
    .name, .init("AttachRequired", .boolean, "Whether volumes are attached to nodes first."),
    .init("PodInfoOnMount", .boolean, "Whether the driver receives pod information."),
    .init("StorageCapacity", .boolean, "Whether the driver reports storage capacity."),
    .init("TokenRequests", "Audiences of the service account tokens for the driver."),
    .init("RequiresRepublish", .boolean, "Whether volumes are republished periodically."),
    .init("Modes", "Supported volume lifecycle modes."), .age,
  ]) { row in
    func boolCell(_ field: String, _ defaultValue: Bool = false) -> JSONValue {
      .bool(row.spec?[field]?.bool ?? defaultValue)
    }
    let requests = row.spec?["tokenRequests"]?.array
    let audiences = (requests ?? []).map { $0["audience"]?.string ?? "" }
    let modes = CellListFormatter.strings(row.spec?["volumeLifecycleModes"])
    return [
      row.name, boolCell("attachRequired", true), boolCell("podInfoOnMount"),
      boolCell("storageCapacity"),
      .string(requests == nil ? CellPlaceholder.unset : audiences.joined(separator: ",")),
      boolCell("requiresRepublish"), CellPlaceholder.textOrNone(modes.joined(separator: ",")),
      row.age,
    ]
  }

  private static let csiNode = TableDefinition([
    .name, .init("Drivers", .integer, "Number of CSI drivers on the node."), .age,
  ]) { [$0.name, .number(Int64($0.spec?["drivers"]?.array?.count ?? 0)), $0.age] }

  private static let volumeAttachment = TableDefinition([
    .name, .init("Attacher", format: "name", "The driver that attaches the volume."),
    .init("PV", "The volume."), .init("Node", "The node that the volume is attached to."),
    .init("Attached", .boolean, "Whether the volume is attached."), .age,
  ]) { row in
    [
      row.name, .string(row.spec?["attacher"]?.string ?? ""),
      .string(row.spec?["source"]?["persistentVolumeName"]?.string ?? ""),
      .string(row.spec?["nodeName"]?.string ?? ""),
      .bool(row.status?["attached"]?.bool ?? false), row.age,
    ]
  }
}
