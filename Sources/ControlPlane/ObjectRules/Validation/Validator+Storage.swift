import Base
import JSON
import Objects

/// Validates PersistentVolumeClaims and PersistentVolumes (pkg/apis/core/validation).
extension Validator {
  private static let accessModes = [
    "ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod",
  ]

  private mutating func validateAccessModes(_ modes: [String], _ missingMessage: String) {
    if modes.isEmpty { reportRequired("accessModes", missingMessage) }
    for mode in modes { validateOneOf(Self.accessModes, "accessModes", mode) }
    if modes.contains("ReadWriteOncePod"), modes.contains(where: { $0 != "ReadWriteOncePod" }) {
      reportForbidden("accessModes", "may not use ReadWriteOncePod with other access modes")
    }
  }

  private mutating func validateClassName(_ name: String) {
    if !name.isEmpty { validateSubdomain("storageClassName", name) }
  }

  // MARK: - PersistentVolumeClaim

  mutating func validatePersistentVolumeClaim(_ object: JSONObject) {
    let spec = CoreV1.PersistentVolumeClaim(object).spec
    withFieldPath("spec") { $0.validateClaimSpec(spec) }
  }

  mutating func validateClaimSpec(_ spec: CoreV1.PersistentVolumeClaimSpec) {
    validateAccessModes(spec.accessModes, "at least 1 access mode is required")
    withObjectIfPresent("selector", spec.selector) { $0.validateLabelSelector($1) }
    if let storage = spec.resources.requests["storage"] {
      validatePositive("resources[storage]", storage)
    } else {
      reportRequired("resources[storage]")
    }
    validateClassName(spec.storageClassName ?? "")
    validateOneOf(["Block", "Filesystem"], "volumeMode", spec.volumeMode)
    if spec.volumeAttributesClassName != "" {
      validateSubdomain("volumeAttributesClassName", spec.volumeAttributesClassName)
    }
    for field in ["dataSource", "dataSourceRef"] {
      withObjectIfPresent(field, of: spec.json) { validator, source in
        guard (source["apiGroup"]?.string ?? "").isEmpty else {
          return validator.validateTypedReference(source)
        }
        validator.requireOneOf(["PersistentVolumeClaim"], "kind", of: source)
        validator.requireStrings(["name"], of: source)
      }
    }
    if let source = spec.dataSource, let reference = spec.dataSourceRef,
      ["apiGroup", "kind", "name"].contains(where: { source.json[$0] != reference.json[$0] })
    {
      reportForbidden("dataSource", "must be equal to dataSourceRef")
    }
  }

  private mutating func validatePositive(_ field: String?, _ quantity: Quantity) {
    guard quantity.isZero || quantity.isNegative else { return }
    reportInvalid(field, quantity.description, "must be greater than zero")
  }

  private static let claimImmutableMessage = """
    spec is immutable after creation except resources.requests and volumeAttributesClassName for \
    bound claims
    """

  mutating func validateClaimUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let (claim, former) = (CoreV1.PersistentVolumeClaim(object), CoreV1.PersistentVolumeClaim(old))
    var spec = claim.spec
    let before = former.spec
    validateClaimClassUpdate(claim, replacing: former)
    guard spec != before else { return }
    if before.volumeName.isEmpty { spec.json["volumeName"] = before.json["volumeName"] }
    if claim.status.phase == "Bound" {
      if spec.resources.json["requests"]?.object != nil {
        // Copy the raw JSON, because the typed setter would canonicalize the quantity.
        spec.resources.json.editMember("requests") {
          $0["storage"] = before.resources.requests.json["storage"]
        }
      }
      spec.volumeAttributesClassName = before.volumeAttributesClassName
    }
    // A claim that was created before a default class existed may get one later.
    if before.storageClassName == nil, before.volumeName.isEmpty { spec.storageClassName = nil }
    if spec != before {
      // Kubernetes appends a diff here, whose format is not part of the API.
      let names = Set((spec.json.members + before.json.members).map(\.name)).sorted()
      let changed = names.filter { spec.json[$0] != before.json[$0] }
      reportForbidden(
        "spec", Self.claimImmutableMessage + "\n" + changed.joined(separator: ", ") + "\n")
    }
    let requested = claim.spec.resources.requests["storage"] ?? .zero
    if requested < before.resources.requests["storage"] ?? .zero,
      requested <= claim.status.capacity["storage"] ?? .zero
    {
      reportForbidden(
        "spec.resources.requests.storage", "field can not be less than status.capacity")
    }
  }

  /// Rejects changes to the beta storage class annotation, except moving its value to
  /// `spec.storageClassName`, because quotas count a claim under that class.
  private mutating func validateClaimClassUpdate(
    _ claim: CoreV1.PersistentVolumeClaim, replacing old: CoreV1.PersistentVolumeClaim
  ) {
    let name = "volume.beta.kubernetes.io/storage-class"
    let (before, after) = (old.metadata.annotations[name], claim.metadata.annotations[name])
    guard after != before, after != nil || claim.spec.storageClassName != before else { return }
    reportInvalid("metadata.annotations.\(name)", after ?? "", "field is immutable")
  }

  // MARK: - PersistentVolume

  /// The volume sources, in the order in which Kubernetes checks them.
  private static let volumeSources = [
    "hostPath", "gcePersistentDisk", "awsElasticBlockStore", "glusterfs", "flocker", "nfs", "rbd",
    "quobyte", "cephfs", "iscsi", "cinder", "fc", "flexVolume", "azureFile", "vsphereVolume",
    "photonPersistentDisk", "portworxVolume", "azureDisk", "scaleIO", "local", "storageos", "csi",
  ]

  mutating func validatePersistentVolume(_ object: JSONObject) {
    let spec = CoreV1.PersistentVolume(object).spec
    withFieldPath("spec") { validator in
      validator.validateAccessModes(spec.accessModes, "")
      validator.validateCapacity(of: spec)
      let policy = spec.persistentVolumeReclaimPolicy
      if !policy.isEmpty {
        validator.validateOneOf(
          ["Delete", "Recycle", "Retain"], "persistentVolumeReclaimPolicy", policy)
      }
      validator.validateVolumeSource(of: spec)
      if policy == "Recycle", spec.hostPath?.path == "/" {
        validator.reportForbidden(
          "persistentVolumeReclaimPolicy", "may not be 'recycle' for a hostPath mount of '/'")
      }
      validator.validateClassName(spec.storageClassName)
      validator.validateSubdomain("volumeAttributesClassName", spec.volumeAttributesClassName)
      if spec.volumeAttributesClassName != nil, spec.csi == nil {
        validator.reportRequired("csi", "volumeAttributesClassName needs a CSI volume")
      }
      if let affinity = spec.nodeAffinity {
        validator.withFieldPath("nodeAffinity.required") {
          $0.validateNodeSelector(affinity.required ?? .empty)
        }
      }
      validator.validateOneOf(["Block", "Filesystem"], "volumeMode", spec.volumeMode)
    }
  }

  private mutating func validateCapacity(of spec: CoreV1.PersistentVolumeSpec) {
    let capacity = spec.capacity
    if capacity.isEmpty { reportRequired("capacity") }
    if capacity["storage"] == nil || capacity.json.members.count > 1 {
      report(
        .unsupported, "capacity",
        value: GoStringFormatting.formatStruct("core.ResourceList", spec.capacity.value),
        Self.supportedValuesMessage(["storage"]))
    }
    withFieldPath("capacity") { validator in
      for (name, quantity) in capacity.entries {
        validator.withFieldPath(key: name) { $0.validatePositive(nil, quantity) }
      }
    }
  }

  private mutating func validateVolumeSource(of spec: CoreV1.PersistentVolumeSpec) {
    requireOneObject(of: Self.volumeSources, in: spec.json, "volume type") {
      validator, field, source in
      if field == "local", spec.nodeAffinity?.required == nil {
        validator.reportRequired("nodeAffinity", "Local volume requires node affinity")
      }
      validator.withFieldPath(field) { $0.validatePersistentSource(field, source) }
    }
  }

  private mutating func validatePersistentSource(_ field: String, _ source: JSONObject) {
    switch field {
    case "hostPath", "nfs": validateVolumeSource(field, source)
    case "local":
      let path = CoreV1.LocalVolumeSource(source).path
      if path.isEmpty { reportRequired("path") } else { validateNoBacksteps("path", path) }
    case "csi":
      let csi = CoreV1.CSIPersistentVolumeSource(source)
      validateDriverName("driver", csi.driver)
      if csi.volumeHandle.isEmpty { reportRequired("volumeHandle") }
      for member in source.members where member.name.hasSuffix(bytes: "SecretRef") {
        withObjectIfPresent(member.name, of: source) { validator, secret in
          validator.requireStrings(["name"], of: secret)
          validator.validateSubdomain("name", secret["name"]?.string)
          validator.requireName(
            "namespace", CoreV1.SecretReference(secret).namespace, NameSyntax.validateDNSLabel)
        }
      }
    default: break
    }
  }

  mutating func validateDriverName(_ field: String?, _ name: String) {
    if name.isEmpty { reportRequired(field) }
    if name.utf8.count > 63 {
      report(.tooLong, field, "may not be more than 63 bytes")
    }
    reportInvalid(field, name, NameSyntax.validateSubdomain(name.lowercased()))
  }

  mutating func validatePersistentVolumeUpdate(_ object: JSONObject, replacing old: JSONObject) {
    var spec = CoreV1.PersistentVolume(object).spec
    let before = CoreV1.PersistentVolume(old).spec
    // `controllerExpandSecretRef` may be added, because an existing volume needs it before it can
    // be expanded.
    if before.csi?.controllerExpandSecretRef == nil { spec.csi?.controllerExpandSecretRef = nil }
    let changed = Self.volumeSources.filter { spec.json[$0] != before.json[$0] }
    if !changed.isEmpty {
      reportForbidden(
        "spec.persistentvolumesource",
        "spec.persistentvolumesource is immutable after creation\n"
          + changed.joined(separator: ", ") + "\n")
    }
    if let mode = spec.volumeMode, mode != before.volumeMode {
      reportInvalid("spec.volumeMode", mode, "field is immutable")
    }
    if let affinity = before.nodeAffinity, affinity != spec.nodeAffinity {
      reportForbidden("spec.nodeAffinity", "field is immutable")
    }
  }
}
