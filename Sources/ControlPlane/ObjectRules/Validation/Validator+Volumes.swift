import Base
import JSON
import Objects

/// Validates core/v1 Volume. Vendor-specific sources are only counted, not validated.
extension Validator {
  /// The volume sources, in the order in which Kubernetes checks them.
  private static let sources = [
    "emptyDir", "hostPath", "gitRepo", "gcePersistentDisk", "awsElasticBlockStore", "secret",
    "nfs", "iscsi", "glusterfs", "flocker", "persistentVolumeClaim", "rbd", "cinder", "cephfs",
    "quobyte", "downwardAPI", "fc", "flexVolume", "configMap", "azureFile", "vsphereVolume",
    "photonPersistentDisk", "portworxVolume", "azureDisk", "storageos", "projected", "scaleIO",
    "csi", "ephemeral", "image",
  ]

  /// Validates the volumes, and returns those that containers may use.
  mutating func volumes(of spec: JSONObject) -> PodVolumeNames {
    var volumes = PodVolumeNames()
    each("volumes", of: spec) { validator, volume, _ in
      let name = volume["name"]?.string ?? ""
      validator.source(of: volume)
      if name.isEmpty {
        validator.required("name")
        return
      }
      let messages = NameSyntax.validateLabel(name)
      validator.invalid("name", name, messages)
      if messages.isEmpty, !volumes.insert(.object(volume)) { validator.duplicate("name", name) }
    }
    return volumes
  }

  private mutating func source(of volume: JSONObject) {
    var count = 0
    for field in Self.sources {
      guard let source = volume[field]?.object else { continue }
      count += 1
      guard count == 1 else {
        forbidden(field, "may not specify more than 1 volume type")
        continue
      }
      within(field) { $0.volumeSource(field, source) }
    }
    if count == 0 { required(nil, "must specify a volume type") }
  }

  /// Validates one volume source. The current path must be its field.
  mutating func volumeSource(_ field: String, _ source: JSONObject) {
    switch field {
    case "emptyDir":
      if let limit = Quantity(json: source["sizeLimit"]), limit.isNegative {
        forbidden("sizeLimit", "SizeLimit field must be a valid resource quantity")
      }
    case "hostPath": hostPath(source)
    case "secret":
      if (source["secretName"]?.string ?? "").isEmpty { required("secretName") }
      files(of: source)
    case "configMap":
      if (source["name"]?.string ?? "").isEmpty { required("name") }
      files(of: source)
    case "nfs":
      if (source["server"]?.string ?? "").isEmpty { required("server") }
      let path = source["path"]?.string ?? ""
      if path.isEmpty { required("path") }
      if !path.hasPrefix(bytes: "/") { invalid("path", path, "must be an absolute path") }
    case "persistentVolumeClaim":
      if (source["claimName"]?.string ?? "").isEmpty { required("claimName") }
    case "image": oneOf(["Always", "IfNotPresent", "Never"], "pullPolicy", of: source)
    case "downwardAPI": downwardAPI(source)
    case "projected": projected(source)
    case "csi", "flexVolume":
      if (source["driver"]?.string ?? "").isEmpty { required("driver") }
    case "ephemeral":
      guard let template = source["volumeClaimTemplate"]?.object else {
        return required("volumeClaimTemplate")
      }
      within("volumeClaimTemplate") { validator in
        validator.within("spec") { $0.claimSpec(template["spec"]?.object ?? JSONObject()) }
      }
    default: break
    }
  }

  private mutating func hostPath(_ source: JSONObject) {
    let path = source["path"]?.string ?? ""
    if path.isEmpty { required("path") } else { noBacksteps("path", path) }
    oneOf(
      [
        "", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File",
        "FileOrCreate", "Socket",
      ], "type", of: source)
  }

  private mutating func mode(_ field: String, of parent: JSONObject) {
    guard let mode = parent[field]?.int64, !(0...0o777).contains(mode) else { return }
    invalid(field, mode, "must be a number between 0 and 0777 (octal), both inclusive")
  }

  /// Validates the mapping of keys to files.
  private mutating func files(of source: JSONObject) {
    mode("defaultMode", of: source)
    each("items", of: source) { validator, item, _ in
      if (item["key"]?.string ?? "").isEmpty { validator.required("key") }
      validator.file(item)
    }
  }

  /// A path must stay inside the volume and not use the node agent's reserved names
  /// (validateLocalNonReservedPath).
  private mutating func file(_ item: JSONObject) {
    let path = item["path"]?.string ?? ""
    if path.isEmpty {
      required("path")
    } else {
      descendingPath("path", path)
      if path.hasPrefix(bytes: ".."), !path.hasPrefix(bytes: "../") {
        invalid("path", path, "must not start with '..'")
      }
    }
    mode("mode", of: item)
  }

  private mutating func downwardAPI(_ source: JSONObject) {
    mode("defaultMode", of: source)
    each("items", of: source) { validator, item, _ in
      validator.file(item)
      let hasField = item["fieldRef"]?.object != nil
      switch (hasField, item["resourceFieldRef"]?.object) {
      case (true, .some):
        validator.forbidden(
          nil, "fieldRef and resourceFieldRef can not be specified simultaneously")
      case (false, let reference?):
        validator.within("resourceFieldRef") { validator in
          if (reference["containerName"]?.string ?? "").isEmpty {
            validator.required("containerName")
          }
          validator.resourceReference(reference)
        }
      case (false, nil):
        validator.required(nil, "one of fieldRef and resourceFieldRef is required")
      case (true, nil): break
      }
    }
  }

  private static let projections = [
    "secret", "configMap", "downwardAPI", "serviceAccountToken", "clusterTrustBundle",
  ]

  private mutating func projected(_ source: JSONObject) {
    mode("defaultMode", of: source)
    projectedPaths(of: source)
    each("sources", of: source) { validator, source, _ in
      if Self.projections.count(where: { source[$0]?.object != nil }) > 1 {
        validator.forbidden(nil, "may not specify more than 1 volume type per source")
      }
      validator.ifObject("serviceAccountToken", of: source) { validator, token in
        if let seconds = token["expirationSeconds"]?.int64 {
          if seconds < 600 {
            validator.invalid(
              "expirationSeconds", seconds, "may not specify a duration less than 10 minutes")
          } else if seconds > 1 << 32 {
            validator.invalid(
              "expirationSeconds", seconds, "may not specify a duration larger than 2^32 seconds")
          }
        }
        if (token["path"]?.string ?? "").isEmpty { validator.required("path") }
      }
      for field in ["configMap", "secret"] {
        validator.ifObject(field, of: source) { validator, source in
          if (source["name"]?.string ?? "").isEmpty { validator.required("name") }
          validator.files(of: source)
        }
      }
      validator.ifObject("downwardAPI", of: source) { $0.downwardAPI($1) }
    }
  }

  /// Rejects duplicate file paths. Kubernetes reports the path of the volume, not of the source.
  private mutating func projectedPaths(of volume: JSONObject) {
    var paths: Set<String> = []
    for source in volume["sources"]?.array ?? [] {
      for field in ["secret", "configMap", "downwardAPI"] {
        for item in source[field]?["items"]?.array ?? [] {
          guard let path = item["path"]?.string, !path.isEmpty, !paths.insert(path).inserted else {
            continue
          }
          invalid(nil, source[field]?["name"]?.string ?? path, "conflicting duplicate paths")
        }
      }
    }
  }
}
