import JSON
import Objects

/// The origin of one volume's files (core/v1 VolumeSource).
enum VolumeSource: Hashable, Sendable {
  case fixed(VolumeContents.Backing)
  case projected([Projection])
  /// A claim that cannot be used yet, with the reason.
  case pending(String)

  /// `pod` is the desired value, in which the dispatcher tells the volumes behind claims.
  init(_ volume: PodReader, of pod: JSONValue, name: PodName) throws(PodError) {
    // Kubernetes takes a volume without a source for an emptyDir.
    let kind = volume.memberNames.first { $0 != "name" } ?? "emptyDir"
    let source = volume[kind]
    switch kind {
    case "emptyDir": self = .fixed(try Self.emptyFolder(source, of: pod))
    case "hostPath": self = .fixed(.host(try HostPath(source)))
    case "persistentVolumeClaim":
      try self.init(claim: source["claimName"].requiredText(), source, of: pod)
    case "ephemeral":
      try self.init(claim: "\(name.name)-\(volume["name"].requiredText())", source, of: pod)
    case "configMap", "secret", "downwardAPI", "projected":
      let spec = PodReader(pod["spec"], path: "spec")
      self = .projected(try Projection.all(of: source, kind: kind, spec: spec, pod: name))
    default: throw .notHonoured(fields: [source.path])
    }
    // In a user namespace the host's files would all belong to nobody.
    if case .fixed(.host) = self, pod["spec"]?["hostUsers"]?.bool == false {
      throw .notHonoured(fields: ["\(source.path) with spec.hostUsers"])
    }
  }

  private static func emptyFolder(
    _ source: PodReader, of pod: JSONValue
  ) throws(PodError) -> VolumeContents.Backing {
    switch try source["medium"].text() ?? "" {
    case "": return .disk
    case "Memory":
      // Its files count as the pod's memory, so a program must not be shown more room than that.
      let podLimit = try PodResources(PodReader(pod["spec"], path: "spec")).total.limits.memoryBytes
      let ownLimit = try StorageLimits.limit("sizeLimit", of: source)?.value
      return .memory(bytesMax: [podLimit, ownLimit].compactMap(\.self).min())
    default: throw .notHonoured(fields: [source.path + ".medium"])
    }
  }

  private init(claim name: String, _ source: PodReader, of pod: JSONValue) throws(PodError) {
    let claim = PodReader(pod["claims"]?[name], path: "claims.\(name)")
    guard let volume = try claim["volume"].text() else {
      self = .pending(
        try claim["problem"].text() ?? "persistentvolumeclaim \"\(name)\" is not bound")
      return
    }
    let spec = PodReader(claim["spec"].value, path: "PersistentVolume \(volume): spec")
    let others = spec.memberNames.filter { $0 != "hostPath" && $0 != "local" }
    guard others.isEmpty else { throw .notHonoured(fields: others.map { "\(spec.path).\($0)" }) }
    guard spec["local"].isPresent else {
      self = .fixed(.host(try HostPath(spec["hostPath"])))
      return
    }
    var local = try HostPath(spec["local"])
    local.kind = .folder
    if source.value["readOnly"]?.bool != true {
      let context = PodReader(pod["spec"], path: "spec")["securityContext"]
      local.groupChange = try context["fsGroupChangePolicy"].word() ?? .always
    }
    self = .fixed(.host(local))
  }

  var projections: [Projection] {
    if case .projected(let projections) = self { projections } else { [] }
  }
}

extension HostPath {
  fileprivate init(_ source: PodReader) throws(PodError) {
    let path = try source["path"].requiredText()
    guard VolumePath.isAbsolute(path) else {
      throw source["path"].expected("an absolute path")
    }
    self.init(path, try source["type"].word() ?? .unchecked)
  }
}
