import Base
import JSON
import KubeClientCore

/// A directory or file that is mounted into a service's containers.
public struct Mount: Sendable {
  public var source: Source
  public let target: String
  var isReadOnly = false
  var subpath: String?
  var propagation: String?
  /// The permissions of an entry of `devices`.
  var deviceAccess: String?
  var copiesImage = false
  /// The number of replicas whose directories in the volume have already been initialized with the
  /// image's files.
  var seededReplicas = 0

  public enum Source: Hashable, Sendable {
    case volume(ComposeVolume)
    case host(path: String, mustExist: Bool)
    case memory(bytesMax: Int?)
    /// An empty directory for each pod.
    case scratch
  }

  public var volume: ComposeVolume? { if case .volume(let volume) = source { volume } else { nil } }
}

/// Storage that outlives a container. It becomes a PersistentVolumeClaim.
public struct ComposeVolume: Hashable, Sendable {
  /// The volume's name in the Compose file.
  let name: String
  let location: String
  public var isExternal = false
  /// The service that owns this volume if it is anonymous. `down` deletes the volume together with
  /// the service.
  var owner: String?
  /// Whether each replica of the owning service mounts its own directory of the claim: `0`, `1` and
  /// so on. Other services mount `0`.
  var hasReplicaDirectories = false
  var labels: [String: String] = [:]

  public var claimName: String { KubernetesNames.dnsLabel(name) }

  static func anonymous(at target: String, of service: Service) -> ComposeVolume {
    ComposeVolume(
      name: "\(service.name)-\(KubernetesNames.shortChecksum(target))",
      location: service.field.location, owner: service.objectName)
  }
}

extension Service {
  /// Whether the pods need stable indexes to find their directories in a volume.
  var isIndexed: Bool { mounts.contains(where: isMountedPerReplica) }

  func isMountedPerReplica(_ mount: Mount) -> Bool {
    replicas > 1 && mount.volume?.owner == objectName && mount.volume?.hasReplicaDirectories == true
  }
}

extension Mount {
  init(_ field: ComposeField, of service: Service, in document: ComposeField) throws(ComposeFinding)
  {
    target = try field.requiredMember("target").text()
    isReadOnly = try field["read_only"]?.boolean() ?? false
    subpath = try field["volume"]?["subpath"]?.text()
    copiesImage = try field["volume"]?["nocopy"]?.boolean() != true && subpath == nil
    let sharing = try field["bind"]?["propagation"]?.text().trimmingPrefix("r")
    propagation = ["shared": "Bidirectional", "slave": "HostToContainer"][sharing ?? ""]
    switch (try field["type"]?.text() ?? "volume", try field["source"]?.text()) {
    case ("bind", _):
      source = .host(
        path: try field.requiredMember("source").text(),
        mustExist: try field["bind"]?["create_host_path"]?.boolean() == false)
    case ("tmpfs", _): source = .memory(bytesMax: try field["tmpfs"]?["size"]?.byteCount())
    case ("volume", let name?):
      guard let definition = document["volumes"]?[name] else {
        throw field.error(
          "volume \(name) is undefined; declare it in the top-level `volumes`, "
            + "or write ./\(name) for a bind mount")
      }
      source = try Self.parseSource(definition)
    case ("volume", nil):
      source = service.replicas > 1 ? .scratch : .volume(.anonymous(at: target, of: service))
    case (let type, _):
      throw field.unsupportedError("mount type \(type); use volume, bind or tmpfs")
    }
  }

  /// Reads `PATH[:OPTIONS]`.
  init(tmpfs field: ComposeField) throws(ComposeFinding) {
    let (path, options) = try field.text().splitOnce(at: ":")
    self.init(source: try Self.tmpfsSource(options: options ?? "", in: field), target: path)
    isReadOnly = (options ?? "").split(byte: ",").last { $0 == "ro" || $0 == "rw" } == "ro"
  }

  static func ignoredOptionsWarning(tmpfs field: ComposeField) throws(ComposeFinding)
    -> ComposeFinding?
  {
    let ignored = (try field.text().splitOnce(at: ":").tail ?? "").split(byte: ",").filter {
      !$0.hasPrefix("size=") && !["ro", "rw", "exec", "suid", "dev", "mode=1777"].contains($0)
    }
    guard !ignored.isEmpty else { return nil }
    return field.warning(
      "\(ignored.joined(separator: ",")) has no effect: a tmpfs is always writable and executable")
  }

  private static func tmpfsSource(options: String, in field: ComposeField) throws(ComposeFinding)
    -> Source
  {
    let size = options.split(byte: ",").first { $0.hasPrefix("size=") }?.splitOnce(at: "=").tail
    return .memory(bytesMax: try size.map { field.withValue(.string($0)) }?.byteCount())
  }

  private static func parseSource(_ definition: ComposeField) throws(ComposeFinding) -> Source {
    let advice =
      "mount the storage on the host and use a bind mount, "
      + "or create a PersistentVolumeClaim and declare the volume as external"
    if let driver = definition["driver"], !["local", "default"].contains(try driver.text()) {
      throw driver.unsupportedError(advice)
    }
    if let field = definition["driver_opts"], !field.members.isEmpty {
      let options = try field.dictionary()
      if options["type"] == "tmpfs" {
        return try tmpfsSource(options: options["o"] ?? "", in: field)
      }
      guard options["o"]?.contains("bind") == true, let path = options["device"],
        path.hasPrefix(bytes: "/")
      else { throw field.unsupportedError(advice) }
      return .host(path: path, mustExist: true)
    }
    let name = try definition["name"]?.text() ?? definition.name
    var volume = ComposeVolume(name: name, location: definition.location)
    volume.isExternal = try definition["external"]?.boolean() ?? false
    volume.labels = try definition["labels"]?.dictionary() ?? [:]
    return .volume(volume)
  }
}
