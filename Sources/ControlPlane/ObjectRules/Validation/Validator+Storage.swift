import Base
import JSON
import Objects

/// Validates PersistentVolumeClaims and PersistentVolumes (pkg/apis/core/validation).
extension Validator {
  private static let accessModes = [
    "ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod",
  ]

  private mutating func accessModes(of spec: JSONObject, _ missingMessage: String) {
    let modes = (spec["accessModes"]?.array ?? []).compactMap(\.string)
    if modes.isEmpty { required("accessModes", missingMessage) }
    for mode in modes where !Self.accessModes.contains(mode) {
      unsupported("accessModes", mode, Self.accessModes)
    }
    if modes.contains("ReadWriteOncePod"), modes.contains(where: { $0 != "ReadWriteOncePod" }) {
      forbidden("accessModes", "may not use ReadWriteOncePod with other access modes")
    }
  }

  private mutating func className(of spec: JSONObject) {
    guard let name = spec["storageClassName"]?.string, !name.isEmpty else { return }
    invalid("storageClassName", name, NameSyntax.validateSubdomain(name))
  }

  // MARK: - PersistentVolumeClaim

  mutating func persistentVolumeClaim(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { $0.claimSpec(spec) }
  }

  mutating func claimSpec(_ spec: JSONObject) {
    accessModes(of: spec, "at least 1 access mode is required")
    ifObject("selector", of: spec) { $0.labelSelector($1) }
    let storage = spec["resources"]?["requests"]?["storage"]
    if let storage {
      positive("resources[storage]", storage)
    } else {
      required("resources[storage]")
    }
    className(of: spec)
    oneOf(["Block", "Filesystem"], "volumeMode", of: spec)
    if spec["volumeAttributesClassName"] != "" { subdomain("volumeAttributesClassName", of: spec) }
    for field in ["dataSource", "dataSourceRef"] {
      ifObject(field, of: spec) { validator, source in
        guard (source["apiGroup"]?.string ?? "").isEmpty else {
          return validator.typedReference(source)
        }
        validator.requiredOneOf(["PersistentVolumeClaim"], "kind", of: source)
        validator.requiredTexts(["name"], of: source)
      }
    }
    if let source = spec["dataSource"]?.object, let reference = spec["dataSourceRef"]?.object,
      ["apiGroup", "kind", "name"].contains(where: { source[$0]?.string != reference[$0]?.string })
    {
      forbidden("dataSource", "must be equal to dataSourceRef")
    }
  }

  private mutating func positive(_ field: String, _ value: JSONValue) {
    guard let quantity = Quantity(json: value), quantity.isZero || quantity.isNegative else {
      return
    }
    invalid(field, quantity.description, "must be greater than zero")
  }

  private static let claimImmutableMessage = """
    spec is immutable after creation except resources.requests and volumeAttributesClassName for \
    bound claims
    """

  mutating func claimUpdate(_ object: JSONObject, replacing old: JSONObject) {
    var spec = object["spec"]?.object ?? JSONObject()
    let before = old["spec"]?.object ?? JSONObject()
    claimClassUpdate(object, replacing: old)
    guard spec != before else { return }
    if (before["volumeName"]?.string ?? "").isEmpty { spec["volumeName"] = before["volumeName"] }
    if object["status"]?["phase"]?.string == "Bound" {
      if spec["resources"]?["requests"]?.object != nil {
        spec.edit("resources") { resources in
          resources.edit("requests") { requests in
            requests["storage"] = before["resources"]?["requests"]?["storage"]
          }
        }
      }
      spec["volumeAttributesClassName"] = before["volumeAttributesClassName"]
    }
    // A claim that was created before a default class existed may get one later.
    if before["storageClassName"]?.string == nil, (before["volumeName"]?.string ?? "").isEmpty {
      spec["storageClassName"] = before["storageClassName"]
    }
    if spec != before {
      // Kubernetes appends a diff here, whose format is not part of the API.
      let names = Set((spec.members + before.members).map(\.name)).sorted()
      let changed = names.filter { spec[$0] != before[$0] }
      forbidden("spec", Self.claimImmutableMessage + "\n" + changed.joined(separator: ", ") + "\n")
    }
    func size(_ json: JSONValue?) -> Quantity { Quantity(json: json) ?? .zero }
    let requested = size(object["spec"]?["resources"]?["requests"]?["storage"])
    if requested < size(before["resources"]?["requests"]?["storage"]),
      requested <= size(object["status"]?["capacity"]?["storage"])
    {
      forbidden(
        "spec.resources.requests.storage", "field can not be less than status.capacity")
    }
  }

  /// Quotas count a claim under the class in its beta annotation, so the annotation may only move
  /// to the spec.
  private mutating func claimClassUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let name = "volume.beta.kubernetes.io/storage-class"
    let before = old["metadata"]?["annotations"]?[name]
    let after = object["metadata"]?["annotations"]?[name]
    guard after != before, after != nil || object["spec"]?["storageClassName"] != before else {
      return
    }
    invalid("metadata.annotations.\(name)", after?.string ?? "", "field is immutable")
  }

  // MARK: - PersistentVolume

  /// The volume sources, in the order in which Kubernetes checks them.
  private static let volumeSources = [
    "hostPath", "gcePersistentDisk", "awsElasticBlockStore", "glusterfs", "flocker", "nfs", "rbd",
    "quobyte", "cephfs", "iscsi", "cinder", "fc", "flexVolume", "azureFile", "vsphereVolume",
    "photonPersistentDisk", "portworxVolume", "azureDisk", "scaleIO", "local", "storageos", "csi",
  ]

  mutating func persistentVolume(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      validator.accessModes(of: spec, "")
      validator.capacity(of: spec)
      if let policy = spec["persistentVolumeReclaimPolicy"]?.string, !policy.isEmpty {
        validator.oneOf(
          ["Delete", "Recycle", "Retain"], "persistentVolumeReclaimPolicy", of: spec)
      }
      validator.volumeSource(of: spec)
      if spec["persistentVolumeReclaimPolicy"] == "Recycle",
        spec["hostPath"]?["path"]?.string == "/"
      {
        validator.forbidden(
          "persistentVolumeReclaimPolicy", "may not be 'recycle' for a hostPath mount of '/'")
      }
      validator.className(of: spec)
      validator.subdomain("volumeAttributesClassName", of: spec)
      if spec["volumeAttributesClassName"]?.string != nil, spec["csi"]?.object == nil {
        validator.required("csi", "volumeAttributesClassName needs a CSI volume")
      }
      validator.ifObject("nodeAffinity", of: spec) { validator, affinity in
        validator.within("required") {
          $0.nodeSelector(affinity["required"]?.object ?? JSONObject())
        }
      }
      validator.oneOf(["Block", "Filesystem"], "volumeMode", of: spec)
    }
  }

  private mutating func capacity(of spec: JSONObject) {
    let capacity = spec["capacity"]?.object ?? JSONObject()
    if capacity.isEmpty { required("capacity") }
    if capacity["storage"] == nil || capacity.members.count > 1 {
      report(
        .unsupported, "capacity", value: GoText.structure("core.ResourceList", spec["capacity"]),
        Self.supported(["storage"]))
    }
    within("capacity") { validator in
      for member in capacity.members {
        validator.within(key: member.name) { validator in
          guard let quantity = Quantity(json: member.value),
            quantity.isZero || quantity.isNegative
          else { return }
          validator.invalid(nil, quantity.description, "must be greater than zero")
        }
      }
    }
  }

  private mutating func volumeSource(of spec: JSONObject) {
    var count = 0
    for field in Self.volumeSources {
      guard let source = spec[field]?.object else { continue }
      count += 1
      guard count == 1 else {
        forbidden(field, "may not specify more than 1 volume type")
        continue
      }
      if field == "local", spec["nodeAffinity"]?["required"]?.object == nil {
        required("nodeAffinity", "Local volume requires node affinity")
      }
      within(field) { $0.persistentSource(field, source) }
    }
    if count == 0 { required(nil, "must specify a volume type") }
  }

  private mutating func persistentSource(_ field: String, _ source: JSONObject) {
    switch field {
    case "hostPath", "nfs": volumeSource(field, source)
    case "local":
      let path = source["path"]?.string ?? ""
      if path.isEmpty { required("path") } else { noBacksteps("path", path) }
    case "csi":
      let driver = source["driver"]?.string ?? ""
      driverName("driver", driver)
      if (source["volumeHandle"]?.string ?? "").isEmpty { required("volumeHandle") }
      for member in source.members where member.name.hasSuffix(bytes: "SecretRef") {
        ifObject(member.name, of: source) { validator, secret in
          validator.requiredTexts(["name"], of: secret)
          validator.subdomain("name", of: secret)
          validator.requiredLabel(secret["namespace"]?.string ?? "", "namespace")
        }
      }
    default: break
    }
  }

  mutating func driverName(_ field: String?, _ name: String) {
    if name.isEmpty { required(field) }
    if name.utf8.count > 63 {
      report(.tooLong, field, "may not be more than 63 bytes")
    }
    for message in NameSyntax.validateSubdomain(name.lowercased()) {
      invalid(field, name, message)
    }
  }

  mutating func volumeUpdate(_ object: JSONObject, replacing old: JSONObject) {
    var spec = object["spec"]?.object ?? JSONObject()
    // An existing volume needs this secret before it can be expanded.
    let secret = "controllerExpandSecretRef"
    if spec["csi"]?[secret] != nil, old["spec"]?["csi"]?[secret] == nil {
      spec.edit("csi") { $0[secret] = nil }
    }
    let changed = Self.volumeSources.filter { spec[$0] != old["spec"]?[$0] }
    if !changed.isEmpty {
      forbidden(
        "spec.persistentvolumesource",
        "spec.persistentvolumesource is immutable after creation\n"
          + changed.joined(separator: ", ") + "\n")
    }
    if let mode = object["spec"]?["volumeMode"]?.string,
      mode != old["spec"]?["volumeMode"]?.string
    {
      invalid("spec.volumeMode", mode, "field is immutable")
    }
    if let affinity = old["spec"]?["nodeAffinity"], affinity != object["spec"]?["nodeAffinity"] {
      forbidden("spec.nodeAffinity", "field is immutable")
    }
  }
}
