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
  mutating func validateVolumes(of spec: CoreV1.PodSpec) -> PodVolumeNames {
    var volumes = PodVolumeNames()
    forEach("volumes", spec.volumes) { validator, volume in
      let name = volume.name
      validator.requireOneObject(of: Self.sources, in: volume.json, "volume type") {
        validator, field, source in
        validator.withFieldPath(field) { $0.validateVolumeSource(field, source) }
      }
      if name.isEmpty { return validator.reportRequired("name") }
      let messages = NameSyntax.validateDNSLabel(name)
      validator.reportInvalid("name", name, messages)
      if messages.isEmpty, !volumes.insert(volume) { validator.reportDuplicate("name", name) }
    }
    return volumes
  }

  /// Validates one volume source. The current field path must be that of the source.
  mutating func validateVolumeSource(_ field: String, _ source: JSONObject) {
    switch field {
    case "emptyDir":
      if let limit = CoreV1.EmptyDirVolumeSource(source).sizeLimit, limit.isNegative {
        reportForbidden("sizeLimit", "SizeLimit field must be a valid resource quantity")
      }
    case "hostPath": validateHostPath(.init(source))
    case "secret":
      requireStrings(["secretName"], of: source)
      validateFiles(of: .init(source))
    case "configMap": validateNamedFiles(of: .init(source))
    case "nfs":
      requireStrings(["server", "path"], of: source)
      let path = source["path"]?.string ?? ""
      if !path.hasPrefix(bytes: "/") { reportInvalid("path", path, "must be an absolute path") }
    case "persistentVolumeClaim": requireStrings(["claimName"], of: source)
    case "image": validateOneOf(["Always", "IfNotPresent", "Never"], "pullPolicy", of: source)
    case "downwardAPI": validateDownwardAPI(.init(source))
    case "projected": validateProjected(.init(source))
    case "csi", "flexVolume": requireStrings(["driver"], of: source)
    case "ephemeral":
      guard let template = CoreV1.EphemeralVolumeSource(source).volumeClaimTemplate else {
        return reportRequired("volumeClaimTemplate")
      }
      withFieldPath("volumeClaimTemplate.spec") { $0.validateClaimSpec(template.spec) }
    default: break
    }
  }

  private mutating func validateHostPath(_ source: CoreV1.HostPathVolumeSource) {
    if source.path.isEmpty {
      reportRequired("path")
    } else {
      validateNoBacksteps("path", source.path)
    }
    validateOneOf(
      [
        "", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File",
        "FileOrCreate", "Socket",
      ], "type", source.type)
  }

  private mutating func validateFileMode(_ field: String, _ mode: Int64?) {
    guard let mode, !(0...0o777).contains(mode) else { return }
    reportInvalid(field, mode, "must be a number between 0 and 0777 (octal), both inclusive")
  }

  private mutating func validateNamedFiles(of source: CoreV1.ConfigMapVolumeSource) {
    if source.name.isEmpty { reportRequired("name") }
    validateFiles(of: source)
  }

  /// Validates the mapping of keys to files, which is the same for a ConfigMap and a Secret.
  private mutating func validateFiles(of source: CoreV1.ConfigMapVolumeSource) {
    validateFileMode("defaultMode", source.defaultMode)
    forEach("items", source.items) { validator, item in
      if item.key.isEmpty { validator.reportRequired("key") }
      validator.validateFile(at: item.path, mode: item.mode)
    }
  }

  /// A path must stay inside the volume and not use the node agent's reserved names
  /// (validateLocalNonReservedPath).
  private mutating func validateFile(at path: String, mode: Int64?) {
    if path.isEmpty {
      reportRequired("path")
    } else {
      validateDescendingPath("path", path)
      if path.hasPrefix(bytes: ".."), !path.hasPrefix(bytes: "../") {
        reportInvalid("path", path, "must not start with '..'")
      }
    }
    validateFileMode("mode", mode)
  }

  private mutating func validateDownwardAPI(_ source: CoreV1.DownwardAPIVolumeSource) {
    validateFileMode("defaultMode", source.defaultMode)
    forEach("items", source.items) { validator, item in
      validator.validateFile(at: item.path, mode: item.mode)
      switch (item.fieldRef != nil, item.resourceFieldRef) {
      case (true, .some):
        validator.reportForbidden(
          nil, "fieldRef and resourceFieldRef can not be specified simultaneously")
      case (false, let reference?):
        validator.withFieldPath("resourceFieldRef") { validator in
          if reference.containerName.isEmpty { validator.reportRequired("containerName") }
          validator.validateResourceReference(reference)
        }
      case (false, nil):
        validator.reportRequired(nil, "one of fieldRef and resourceFieldRef is required")
      case (true, nil): break
      }
    }
  }

  private static let projections = [
    "secret", "configMap", "downwardAPI", "serviceAccountToken", "clusterTrustBundle",
  ]

  private mutating func validateProjected(_ source: CoreV1.ProjectedVolumeSource) {
    validateFileMode("defaultMode", source.defaultMode)
    validateProjectedPaths(of: source)
    forEach("sources", source.sources) { validator, source in
      if Self.projections.count(where: { source.json[$0]?.object != nil }) > 1 {
        validator.reportForbidden(nil, "may not specify more than 1 volume type per source")
      }
      validator.withObjectIfPresent("serviceAccountToken", source.serviceAccountToken) {
        validator, token in
        if let seconds = token.expirationSeconds, seconds < 600 || seconds > 1 << 32 {
          let limit = seconds < 600 ? "less than 10 minutes" : "larger than 2^32 seconds"
          validator.reportInvalid(
            "expirationSeconds", seconds, "may not specify a duration \(limit)")
        }
        if token.path.isEmpty { validator.reportRequired("path") }
      }
      validator.withObjectIfPresent("configMap", source.configMap) {
        $0.validateNamedFiles(of: .init($1.json))
      }
      validator.withObjectIfPresent("secret", source.secret) {
        $0.validateNamedFiles(of: .init($1.json))
      }
      validator.withObjectIfPresent("downwardAPI", source.downwardAPI) {
        $0.validateDownwardAPI(.init($1.json))
      }
    }
  }

  /// Rejects duplicate file paths. Kubernetes reports the path of the volume, not of the source.
  private mutating func validateProjectedPaths(of volume: CoreV1.ProjectedVolumeSource) {
    var paths: Set<String> = []
    for source in volume.sources {
      for field in ["secret", "configMap", "downwardAPI"] {
        // The items of all three sources have a path.
        let files = CoreV1.ConfigMapProjection(value: source.json[field])
        for path in files.items.map(\.path) where !path.isEmpty && !paths.insert(path).inserted {
          reportInvalid(nil, files.json["name"]?.string ?? path, "conflicting duplicate paths")
        }
      }
    }
  }
}
