/// A secret or a config, as a file in a service's containers.
public struct FileMount: Sendable {
  public var object: FileObjectReference
  public let target: String
  public let isExternal: Bool
  /// The entry in the top-level `secrets` or `configs`.
  public let definition: ComposeField
  /// The `mode` as written.
  let requestedMode: Int?
  var mode: Int
  var owner: (user: Int, group: Int)?
  /// Whether the entry sets `uid` or `gid`.
  let requestsOwner: Bool

  init(_ field: ComposeField, in document: ComposeField) throws(ComposeFinding) {
    let source = try field.requiredMember("source").text()
    guard let definition = document[field.name]?[source] else {
      throw field.error("\(source) is undefined; declare it in the top-level `\(field.name)`")
    }
    self.definition = definition
    let isSecret = field.name == "secrets"
    object = FileObjectReference(isSecret: isSecret, name: try definition["name"]?.text() ?? source)
    target = ComposePath.resolve(
      try field["target"]?.text() ?? source, in: isSecret ? "/run/secrets" : "/")
    isExternal = try definition["external"]?.boolean() ?? false
    requestedMode = try field["mode"]?.fileMode()
    mode = requestedMode ?? 0o444
    let (user, group) = (try field["uid"]?.integer(), try field["gid"]?.integer())
    requestsOwner = user != nil || group != nil
    owner = requestsOwner ? (user ?? 0, group ?? 0) : nil
  }

  /// The mode in a stored workload that lacks the annotation for the owner.
  var modeWithoutOwner: Int { (requestedMode ?? 0o444) | (requestsOwner ? 0o444 : 0) }
}

extension Project {
  /// Gives a `file` secret or config with a `mode` but no owner the permissions of the host's file.
  /// Docker Compose bind-mounts the file, so projects rely on `mode` having no effect.
  public mutating func useHostFilePermissions(
    _ permissions: (String) throws -> (mode: Int, user: Int, group: Int)
  ) throws -> [ComposeFinding] {
    var warnings: [ComposeFinding] = []
    for (index, service) in services.enumerated() {
      for (position, file) in service.files.enumerated()
      where file.requestedMode != nil && !file.requestsOwner && !file.isExternal {
        guard let path = try file.definition["file"]?.text() else { continue }
        let host = try permissions(path)
        services[index].files[position].mode = host.mode & 0o777
        services[index].files[position].owner = (host.user, host.group)
        guard host.mode & 0o777 != file.mode else { continue }
        warnings.append(
          file.definition.warning(
            "keeps the permissions of its file; set `uid` to apply the `mode` of \(service.name)"))
      }
    }
    return warnings
  }
}

/// A reference to the Secret or ConfigMap that holds one file.
public struct FileObjectReference: Hashable, Sendable {
  public let isSecret: Bool
  public let name: String

  /// The data key that contains the file.
  public static let key = "content"

  public init(isSecret: Bool, name: String) {
    self.isSecret = isSecret
    self.name = KubernetesNames.dnsLabel(name)
  }

  public var kind: String { isSecret ? "Secret" : "ConfigMap" }
}
