import Base
public import JSON
import Objects
public import ReconcilerKit

extension ConstantDefaults {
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
  static func defaultPersistentVolumeClaim(_ object: inout JSONObject) {
    ConstantDefaults.persistentVolumeClaim.apply(to: &object)
    editMember("spec", of: &object) { spec in
      let before = spec
      syncDataSources(&spec[as: CoreV1.PersistentVolumeClaimSpec.self])
      return editMember("resources", of: &spec, PodDefaults.canonicalize) || spec != before
    }
  }

  /// Copies `dataSource` to `dataSourceRef`, or the reverse. If `dataSource` alone is set, and is
  /// neither a claim nor a snapshot, it is dropped, as in Kubernetes.
  private static func syncDataSources(_ spec: inout CoreV1.PersistentVolumeClaimSpec) {
    if let source = spec.dataSource, spec.dataSourceRef == nil, !isSupportedSource(source) {
      spec.dataSource = nil
    }
    if spec.dataSource?.apiGroup == nil { spec.dataSource?.json["apiGroup"] = .null }
    if spec.dataSourceRef?.apiGroup == nil { spec.dataSourceRef?.json["apiGroup"] = .null }
    if let source = spec.dataSource, spec.dataSourceRef == nil {
      spec.dataSourceRef = .init(source.json)
    } else if let reference = spec.dataSourceRef, spec.dataSource == nil, reference.namespace == nil
    {
      spec.dataSource = .init(reference.json)
    }
  }

  private static func isSupportedSource(_ source: CoreV1.TypedLocalObjectReference) -> Bool {
    switch source.apiGroup ?? "" {
    case "": return source.kind == "PersistentVolumeClaim"
    case "snapshot.storage.k8s.io": return source.kind == "VolumeSnapshot"
    default: return false
    }
  }

  static func defaultPersistentVolume(_ object: inout JSONObject) {
    ConstantDefaults.persistentVolume.apply(to: &object)
    editMember("spec", of: &object) { spec in
      editMember("capacity", of: &spec, QuantityCanonicalizer.canonicalize)
    }
  }
}

extension BuiltInAdmission {
  /// Sets the default class on a new claim that specifies no class. An empty class counts as
  /// specified.
  static func setDefaultStorageClass(_ claim: inout JSONObject, _ view: ClusterView)
    -> WriteRejection?
  {
    if CoreV1.PersistentVolumeClaim(claim).spec.storageClassName == nil,
      claim.metadata.annotations["volume.beta.kubernetes.io/storage-class"] == nil,
      let name = DefaultStorageClass.name(in: view)
    {
      claim[as: CoreV1.PersistentVolumeClaim.self].spec.storageClassName = name
    }
    return nil
  }

  /// Adds the finalizer that keeps a claim or a volume while it is in use
  /// (StorageObjectInUseProtection).
  static func addProtectionFinalizer(_ object: inout JSONObject, by finalizer: String) {
    if !object.metadata.finalizers.contains(finalizer) {
      object.metadata.finalizers.append(finalizer)
    }
  }
}

/// Admission of claim expansion (plugin PersistentVolumeClaimResize).
public enum ClaimResizeAdmission {
  public static func rejectionReason(
    _ claim: JSONObject, replacing old: JSONObject, in view: ClusterView
  ) -> String? {
    let (claim, old) = (CoreV1.PersistentVolumeClaim(claim), CoreV1.PersistentVolumeClaim(old))
    func requestedStorage(_ claim: CoreV1.PersistentVolumeClaim) -> Quantity {
      claim.spec.resources.requests["storage"] ?? .zero
    }
    guard requestedStorage(claim) > requestedStorage(old) else { return nil }
    guard old.status.phase == "Bound" else {
      return "Only bound persistent volume claims can be expanded"
    }
    let name = claim.spec.storageClassName ?? ""
    let mayGrow =
      !name.isEmpty && name == old.spec.storageClassName
      && view[ObjectKey(.storageClass, name: name)]
        .flatMap { StorageV1.StorageClass($0).allowVolumeExpansion } == true
    return mayGrow
      ? nil
      : "only dynamically provisioned pvc can be resized and the storageclass that provisions the "
        + "pvc must support resize"
  }
}
