import JSON
import Objects

extension Projection {
  /// Reads the member `kind` of a volume. `spec` is the pod's.
  static func all(
    of source: PodReader, kind: String, spec: PodReader, pod: PodName
  ) throws(PodError) -> [Projection] {
    let decoder = ProjectionDecoder(
      spec: spec, pod: pod, mode: try source.mode("defaultMode") ?? 0o644)
    guard kind == "projected" else { return try decoder.read(source, kind: kind) }
    var all: [Projection] = []
    for part in try source["sources"].list() {
      for kind in part.memberNames { all += try decoder.read(part[kind], kind: kind) }
    }
    return all
  }
}

/// Reads the sources of one volume.
private struct ProjectionDecoder {
  let spec: PodReader
  let pod: PodName
  /// The default mode of the files.
  let mode: UInt32

  /// The token lifetimes that Kubernetes' validation allows.
  private static let tokenSeconds: ClosedRange<Int64> = 600...1 << 32

  func read(_ source: PodReader, kind: String) throws(PodError) -> [Projection] {
    switch kind {
    case "configMap": [try entries(source, of: .configMap)]
    case "secret": [try entries(source, of: .secret)]
    case "serviceAccountToken": [try token(source)]
    case "downwardAPI":
      try source["items"].list().map { item throws(PodError) in
        .downward(try fileInfo(item), item: item.value, field: item.path)
      }
    default: throw .unsupported(fields: [source.path])
    }
  }

  private func entries(_ source: PodReader, of kind: Kind) throws(PodError) -> Projection {
    let member = source["secretName"].isPresent ? "secretName" : "name"
    guard let key = PodSources.key(kind, try source[member].requiredText(), in: pod.namespace)
    else {
      throw source[member].expected("the name of a \(kind.name)")
    }
    let items = try source["items"].list().map { item throws(PodError) in
      Projection.Item(key: try item["key"].requiredText(), fileInfo: try fileInfo(item))
    }
    let isOptional = CoreV1.ConfigMapProjection(source).optional == true
    return .entries(.init(source: key, isOptional: isOptional, items: items, mode: mode))
  }

  private func token(_ source: PodReader) throws(PodError) -> Projection {
    let lifetime = source["expirationSeconds"].ifPresent?.value ?? 3600
    guard let seconds = lifetime.int64, Self.tokenSeconds.contains(seconds) else {
      throw source["expirationSeconds"].expected("a number of seconds from 600 to 2^32")
    }
    let request = PodTokenRequest(
      pod: pod, account: try spec["serviceAccountName"].text() ?? "default",
      audience: try source["audience"].text() ?? "", expirationSeconds: seconds)
    var fileInfo = try fileInfo(source)
    // If the token's reader is known, no other user may read it (KEP-2451).
    let user = try commonUser()
    if user != nil || spec["securityContext"]["fsGroup"].isPresent {
      fileInfo.mode = 0o600
      fileInfo.owner = UInt32(user ?? 0)
    }
    return .token(fileInfo, request)
  }

  /// The `runAsUser` that all containers have in common, if there is one.
  private func commonUser() throws(PodError) -> Int? {
    let podUser = try spec["securityContext"]["runAsUser"].count()
    let containers = try spec["initContainers"].list() + spec["containers"].list()
    let users = try containers.map { container throws(PodError) in
      try container["securityContext"]["runAsUser"].count() ?? podUser
    }
    return Set(users).count == 1 ? users[0] : nil
  }

  private func fileInfo(_ item: PodReader) throws(PodError) -> Projection.FileInfo {
    guard let path = VolumePath.projected(try item["path"].requiredText()) else {
      throw item["path"].expected("a relative path without '..'")
    }
    return Projection.FileInfo(path: path, mode: try item.mode("mode") ?? mode)
  }
}

extension PodReader {
  fileprivate func mode(_ name: String) throws(PodError) -> UInt32? {
    guard let mode = try self[name].count() else { return nil }
    guard mode <= 0o777 else {
      throw self[name].expected("a file mode from 0 to 0777 (octal)")
    }
    return UInt32(mode)
  }
}
