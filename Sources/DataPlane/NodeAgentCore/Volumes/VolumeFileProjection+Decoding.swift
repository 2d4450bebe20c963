import JSON
import Objects

extension VolumeFileProjection {
  /// Parses a volume source whose type is `kind`, such as `configMap`. `spec` is the pod's spec.
  static func parseProjections(
    of source: PodReader, kind: String, spec: PodReader, pod: PodIdentity
  ) throws(PodError) -> [VolumeFileProjection] {
    let decoder = ProjectionDecoder(
      spec: spec, pod: pod, mode: try source.readFileMode("defaultMode") ?? 0o644)
    guard kind == "projected" else { return try decoder.readProjections(source, kind: kind) }
    var all: [VolumeFileProjection] = []
    for part in try source["sources"].list() {
      for kind in part.memberNames { all += try decoder.readProjections(part[kind], kind: kind) }
    }
    return all
  }
}

/// Reads the sources of one volume.
private struct ProjectionDecoder {
  let spec: PodReader
  let pod: PodIdentity
  /// The default mode of the files.
  let mode: UInt32

  /// The token lifetimes that Kubernetes' validation allows.
  private static let tokenSeconds: ClosedRange<Int64> = 600...1 << 32

  func readProjections(_ source: PodReader, kind: String) throws(PodError) -> [VolumeFileProjection]
  {
    switch kind {
    case "configMap": [try readConfigMapOrSecretProjection(source, of: .configMap)]
    case "secret": [try readConfigMapOrSecretProjection(source, of: .secret)]
    case "serviceAccountToken": [try readTokenProjection(source)]
    case "downwardAPI":
      try source["items"].list().map { item throws(PodError) in
        .downward(try readFileInfo(item), item: item.value, field: item.path)
      }
    default: throw .unsupported(fields: [source.path])
    }
  }

  private func readConfigMapOrSecretProjection(_ source: PodReader, of kind: Kind) throws(PodError)
    -> VolumeFileProjection
  {
    let member = source["secretName"].isPresent ? "secretName" : "name"
    guard let key = PodConfigSources.key(kind, try source[member].requiredText(), in: pod.namespace)
    else { throw source[member].expectationError("the name of a \(kind.name)") }
    let items = try source["items"].list().map { item throws(PodError) in
      VolumeFileProjection.KeyToFileMapping(
        key: try item["key"].requiredText(), fileInfo: try readFileInfo(item))
    }
    let isOptional = CoreV1.ConfigMapProjection(source).optional == true
    return .entries(.init(source: key, isOptional: isOptional, items: items, mode: mode))
  }

  private func readTokenProjection(_ source: PodReader) throws(PodError) -> VolumeFileProjection {
    let lifetime = source["expirationSeconds"].ifPresent?.value ?? 3600
    guard let seconds = lifetime.int64, Self.tokenSeconds.contains(seconds) else {
      throw source["expirationSeconds"].expectationError("a number of seconds from 600 to 2^32")
    }
    let request = PodTokenRequest(
      pod: pod, account: try spec["serviceAccountName"].optionalText() ?? "default",
      audience: try source["audience"].optionalText() ?? "", expirationSeconds: seconds)
    var fileInfo = try readFileInfo(source)
    // If the pod has one user or an `fsGroup`, hide the token from other users (KEP-2451).
    let user = try commonRunAsUser()
    if user != nil || spec["securityContext"]["fsGroup"].isPresent {
      fileInfo.mode = 0o600
      fileInfo.owner = UInt32(user ?? 0)
    }
    return .token(fileInfo, request)
  }

  /// The `runAsUser` that all containers have in common, if there is one.
  private func commonRunAsUser() throws(PodError) -> Int? {
    let podUser = try spec["securityContext"]["runAsUser"].nonNegativeInt()
    let containers = try spec["initContainers"].list() + spec["containers"].list()
    let users = try containers.map { container throws(PodError) in
      try container["securityContext"]["runAsUser"].nonNegativeInt() ?? podUser
    }
    return Set(users).count == 1 ? users[0] : nil
  }

  private func readFileInfo(_ item: PodReader) throws(PodError) -> VolumeFileProjection.FileInfo {
    guard let path = VolumePath.normalizedProjectedPath(try item["path"].requiredText()) else {
      throw item["path"].expectationError("a relative path without '..'")
    }
    return VolumeFileProjection.FileInfo(path: path, mode: try item.readFileMode("mode") ?? mode)
  }
}

extension PodReader {
  fileprivate func readFileMode(_ name: String) throws(PodError) -> UInt32? {
    guard let mode = try self[name].nonNegativeInt() else { return nil }
    guard mode <= 0o777 else {
      throw self[name].expectationError("a file mode from 0 to 0777 (octal)")
    }
    return UInt32(mode)
  }
}
