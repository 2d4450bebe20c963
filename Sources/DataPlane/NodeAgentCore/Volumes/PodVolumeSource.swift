import Base
import ImageStoreCore
import JSON
import Objects

/// The source of one volume's files (core/v1 VolumeSource).
enum PodVolumeSource: Hashable, Sendable {
  case fixed(VolumeContents.BackingStorage)
  case projected([VolumeFileProjection])
  case image(reference: String, ImageRequest.ImagePullPolicy)
  indirect case external(MountRequest)
  /// A volume that cannot be used yet, with the reason.
  case pending(String)

  /// `pod` is the pod from the store, which also contains the PersistentVolumes of its claims.
  init(_ volume: PodReader, of pod: CoreV1.Pod, name: PodIdentity) throws(PodError) {
    // Kubernetes treats a volume without a source as an emptyDir.
    let kind = volume.memberNames.first { $0 != "name" } ?? "emptyDir"
    let (source, volumeName) = (volume[kind], try volume["name"].requiredText())
    switch kind {
    case "emptyDir": self = .fixed(try Self.parseEmptyDir(source, of: pod))
    case "hostPath": self = .fixed(.host(try HostPath(source)))
    case "image":
      let policy = try source["pullPolicy"].optionalText().flatMap(
        ImageRequest.ImagePullPolicy.init)
      self = .image(reference: try source["reference"].requiredText(), policy ?? .ifNotPresent)
    case "nfs", "csi":
      try self.init(external: volume, volume: volumeName, persistent: nil, pod, name)
    case "persistentVolumeClaim":
      try self.init(
        claim: source["claimName"].requiredText(), source, volume: volumeName, pod, name)
    case "ephemeral":
      try self.init(claim: "\(name.name)-\(volumeName)", source, volume: volumeName, pod, name)
    case "configMap", "secret", "downwardAPI", "projected":
      self = .projected(
        try VolumeFileProjection.parseProjections(
          of: source, kind: kind, spec: pod.specReader, pod: name))
    default: throw .unsupported(fields: [source.path])
    }
  }

  private static func parseEmptyDir(
    _ source: PodReader, of pod: CoreV1.Pod
  ) throws(PodError) -> VolumeContents.BackingStorage {
    let sizeLimit = try EphemeralStorageLimits.readLimit("sizeLimit", of: source)?.value
    switch try source["medium"].optionalText() ?? "" {
    case "": return .disk
    case "Memory":
      // The volume's files count toward the pod's memory, so the pod's limit also limits its size.
      let podLimit = try PodResources(pod.specReader).total.limits.memoryBytes
      return .memory(bytesMax: [podLimit, sizeLimit].compactMap(\.self).min())
    case let medium where medium.hasPrefix(bytes: "HugePages"):
      let size = try HugePages.pageBytes(ofMedium: source["medium"], in: pod.spec)
      return .hugePages(pageBytes: size, bytesMax: sizeLimit)
    default: throw .unsupported(fields: [source.path + ".medium"])
    }
  }

  private init(
    external spec: PodReader, volume: String, persistent: String?, _ pod: CoreV1.Pod,
    _ name: PodIdentity
  ) throws(PodError) {
    do throws(PodError) {
      self = .external(
        try MountRequest(spec, volume: volume, persistent: persistent, of: pod, name: name))
    } catch .unavailable(let reason) {
      self = .pending(reason)
    }
  }

  private init(
    claim claimName: String, _ source: PodReader, volume: String, _ pod: CoreV1.Pod,
    _ name: PodIdentity
  ) throws(PodError) {
    let claim = PodReader(pod.json["claims"]?[claimName], path: "claims.\(claimName)")
    guard let persistent = try claim["volume"].optionalText() else {
      self = .pending(
        try claim["problem"].optionalText() ?? "persistentvolumeclaim \"\(claimName)\" is not bound"
      )
      return
    }
    let spec = PodReader(claim["spec"].value, path: "PersistentVolume \(persistent): spec")
    let known: Set<String> =
      spec["hostPath"].isPresent
      ? ["hostPath"] : ["csi", "local", "nfs", "mountOptions", "volumeMode"]
    let others = spec.unknownFieldPaths(excluding: known)
    guard others.isEmpty else { throw .unsupported(fields: others) }
    if spec["hostPath"].isPresent {
      self = .fixed(.host(try HostPath(spec["hostPath"])))
    } else if spec["local"].isPresent {
      let isReadOnly = CoreV1.PersistentVolumeClaimVolumeSource(source).readOnly
      self = .fixed(.host(try HostPath(local: spec, isReadOnly: isReadOnly, pod)))
    } else {
      try self.init(external: spec, volume: volume, persistent: persistent, pod, name)
    }
  }

  var projections: [VolumeFileProjection] {
    if case .projected(let projections) = self { projections } else { [] }
  }

  /// Whether the volume is a block device; nil while that is not known.
  var isBlock: Bool? {
    switch self {
    case .fixed(.host(let host)): host.isBlockVolume
    case .external(let request): request.isBlock
    case .fixed, .projected, .image: false
    case .pending: nil
    }
  }
}

extension HostPath {
  fileprivate init(_ source: PodReader) throws(PodError) {
    let path = try source["path"].requiredText()
    guard VolumePath.isAbsolute(path) else {
      throw source["path"].expectationError("an absolute path")
    }
    self.init(path, try source["type"].readEnumCase() ?? .unchecked)
  }

  /// Reads the spec of a `local` PersistentVolume.
  fileprivate init(local spec: PodReader, isReadOnly: Bool, _ pod: CoreV1.Pod) throws(PodError) {
    try self.init(spec["local"])
    isBlockVolume = CoreV1.PersistentVolumeSpec(spec).volumeMode == "Block"
    kind = isBlockVolume ? .blockDevice : .directory
    guard !isBlockVolume else { return }
    fileSystem = LocalMountSettings(
      type: try spec["local"]["fsType"].optionalText() ?? "",
      options: try spec["mountOptions"].textList(), isReadOnly: isReadOnly)
    if !isReadOnly {
      let context = pod.specReader["securityContext"]
      groupChange = try context["fsGroupChangePolicy"].readEnumCase() ?? .always
    }
  }
}
