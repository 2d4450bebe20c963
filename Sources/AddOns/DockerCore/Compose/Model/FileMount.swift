/// A secret or a config, as a file in a service's containers.
public struct FileMount: Sendable {
  public var object: FileObject
  public let target: String
  public let isExternal: Bool
  /// This is its entry under `secrets` or `configs` at the top of the file.
  public let definition: ComposeField
  let mode: Int

  init(_ field: ComposeField, in document: ComposeField) throws(ComposeFinding) {
    let source = try field.required("source").text()
    guard let definition = document[field.name]?[source] else {
      throw field.error("\(source) is undefined; declare it in the top-level `\(field.name)`")
    }
    self.definition = definition
    let isSecret = field.name == "secrets"
    object = FileObject(isSecret: isSecret, name: try definition["name"]?.text() ?? source)
    target = ComposePath.resolve(
      try field["target"]?.text() ?? source, in: isSecret ? "/run/secrets" : "/")
    isExternal = try definition["external"]?.boolean() ?? false
    // The file cannot be given to another owner, who must still be able to read it.
    let hasOwner = field["uid"] != nil || field["gid"] != nil
    mode = (try field["mode"]?.fileMode() ?? 0o444) | (hasOwner ? 0o444 : 0)
  }
}

/// Names the Secret or the ConfigMap that holds one file.
public struct FileObject: Hashable, Sendable {
  public let isSecret: Bool
  public let name: String

  /// The file lies under this key of the object's data.
  public static let key = "content"

  public init(isSecret: Bool, name: String) {
    self.isSecret = isSecret
    self.name = ObjectName.label(name)
  }

  public var kind: String { isSecret ? "Secret" : "ConfigMap" }
}
