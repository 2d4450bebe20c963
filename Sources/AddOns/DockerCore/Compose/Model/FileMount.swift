/// A secret or a config, as a file in a service's containers.
public struct FileMount: Sendable {
  public var object: FileObjectReference
  public let target: String
  public let isExternal: Bool
  /// The entry in the top-level `secrets` or `configs`.
  public let definition: ComposeField
  let mode: Int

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
    // The file's owner cannot be set, so if an owner is requested, the file is made readable by all
    // users.
    let hasOwner = field["uid"] != nil || field["gid"] != nil
    mode = (try field["mode"]?.fileMode() ?? 0o444) | (hasOwner ? 0o444 : 0)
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
