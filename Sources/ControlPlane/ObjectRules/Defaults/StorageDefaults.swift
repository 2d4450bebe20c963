import Base
public import JSON
import Objects
public import ReconcilerKit

extension DefaultRows {
  static let persistentVolumeClaim = DefaultsTree(
    """
    spec = {}
    spec.volumeMode = "Filesystem"
    """)

  static let persistentVolume = DefaultsTree(
    """
    spec = {}
    spec.persistentVolumeReclaimPolicy = "Retain"
    spec.volumeMode = "Filesystem"
    spec.hostPath.type = ""
    spec.iscsi.iscsiInterface = "default"
    spec.rbd.pool = "rbd"
    spec.rbd.user = "admin"
    spec.rbd.keyring = "/etc/ceph/keyring"
    spec.azureDisk.cachingMode = "ReadWrite"
    spec.azureDisk.fsType = "ext4"
    spec.azureDisk.readOnly = false
    spec.azureDisk.kind = "Shared"
    spec.scaleIO.storageMode = "ThinProvisioned"
    spec.scaleIO.fsType = "xfs"
    """)

  static let storageClass = DefaultsTree(
    """
    reclaimPolicy = "Delete"
    volumeBindingMode = "Immediate"
    """)

  static let csiDriver = DefaultsTree(
    """
    spec = {}
    spec.attachRequired = true
    spec.podInfoOnMount = false
    spec.volumeLifecycleModes = ["Persistent"]
    spec.storageCapacity = false
    spec.fsGroupPolicy = "ReadWriteOnceWithFSType"
    spec.requiresRepublish = false
    spec.seLinuxMount = false
    """)
}

/// The storage defaults that depend on other fields.
extension Defaults {
  static func persistentVolumeClaim(_ object: inout JSONObject) {
    DefaultRows.persistentVolumeClaim.apply(to: &object)
    edit("spec", of: &object) { spec in
      let isSourced = claimSources(&spec)
      return claimAmounts(&spec) || isSourced
    }
  }

  private static func claimAmounts(_ spec: inout JSONObject) -> Bool {
    edit("resources", of: &spec) { resources in
      let limits = edit("limits", of: &resources, Quantities.canonicalize)
      return edit("requests", of: &resources, Quantities.canonicalize) || limits
    }
  }

  /// Copies `dataSource` to `dataSourceRef`, or the reverse. If `dataSource` alone is set, and is
  /// neither a claim nor a snapshot, it is dropped, as in Kubernetes.
  private static func claimSources(_ spec: inout JSONObject) -> Bool {
    let before = (spec["dataSource"], spec["dataSourceRef"])
    if let source = before.0?.object, before.1?.object == nil, !isSupportedSource(source) {
      spec["dataSource"] = nil
    }
    for field in ["dataSource", "dataSourceRef"] {
      guard var source = spec[field]?.object, source["apiGroup"] == nil else { continue }
      source["apiGroup"] = .null
      spec[field] = .object(source)
    }
    if let source = spec["dataSource"]?.object, spec["dataSourceRef"]?.object == nil {
      spec["dataSourceRef"] = .object(source)
    } else if let reference = spec["dataSourceRef"]?.object, spec["dataSource"]?.object == nil,
      reference["namespace"]?.string == nil
    {
      spec["dataSource"] = .object(reference)
    }
    return before.0 != spec["dataSource"] || before.1 != spec["dataSourceRef"]
  }

  private static func isSupportedSource(_ source: JSONObject) -> Bool {
    let kind = source["kind"]?.string ?? ""
    switch source["apiGroup"]?.string ?? "" {
    case "": return kind == "PersistentVolumeClaim"
    case "snapshot.storage.k8s.io": return kind == "VolumeSnapshot"
    default: return false
    }
  }

  static func persistentVolume(_ object: inout JSONObject) {
    DefaultRows.persistentVolume.apply(to: &object)
    edit("spec", of: &object) { spec in
      edit("capacity", of: &spec, Quantities.canonicalize)
    }
  }
}

extension BuiltInAdmission {
  /// Sets the default class on a new claim that specifies no class. An empty class counts as
  /// specified.
  static func setDefaultStorageClass(_ claim: inout JSONObject, _ view: ClusterView) -> Rejection? {
    let annotation = "storage-class"
    let named = claim["metadata"]?["annotations"]?["volume.beta.kubernetes.io/\(annotation)"]
    guard claim["spec"]?["storageClassName"]?.string == nil, named?.string == nil else {
      return nil
    }
    if let name = DefaultStorageClass.name(in: view) {
      claim.edit("spec") { $0["storageClassName"] = .string(name) }
    }
    return nil
  }

  /// Adds the finalizer that keeps a claim or a volume while it is in use
  /// (StorageObjectInUseProtection).
  static func addProtectionFinalizer(_ object: inout JSONObject, by finalizer: String) -> Rejection?
  {
    object.edit("metadata") { meta in
      let finalizers = meta["finalizers"]?.array ?? []
      if !finalizers.contains(.string(finalizer)) {
        meta["finalizers"] = .array(finalizers + [.string(finalizer)])
      }
    }
    return nil
  }
}

/// Admission of claim expansion (plugin PersistentVolumeClaimResize).
public enum ClaimResizeAdmission {
  /// Returns why a claim may not be expanded, or nil if it may be or its size does not increase.
  public static func rejectionReason(
    _ claim: JSONObject, replacing old: JSONObject, in view: ClusterView
  ) -> String? {
    func size(_ claim: JSONObject) -> Quantity {
      Quantity(json: claim["spec"]?["resources"]?["requests"]?["storage"]) ?? .zero
    }
    guard size(claim) > size(old) else { return nil }
    guard old["status"]?["phase"] == "Bound" else {
      return "Only bound persistent volume claims can be expanded"
    }
    let name = claim["spec"]?["storageClassName"]?.string ?? ""
    let mayGrow =
      !name.isEmpty && name == old["spec"]?["storageClassName"]?.string
      && view[ObjectKey(.storageClass, name: name)]?.json["allowVolumeExpansion"] == true
    return mayGrow
      ? nil
      : "only dynamically provisioned pvc can be resized and the storageclass that provisions the "
        + "pvc must support resize"
  }
}
