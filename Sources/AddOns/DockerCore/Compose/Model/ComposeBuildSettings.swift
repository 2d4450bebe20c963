import Base

/// Specifies how a service's image is built.
public struct ComposeBuildSettings: Hashable, Sendable {
  /// The absolute path of the build context.
  public let context: String
  public let dockerfile: String
  public let arguments: [String: String]
  public let target: String?

  /// The text of `dockerfile_inline`.
  public let inlineDockerfile: String?
  public let ignoresCache: Bool
  /// The sources of build secrets, by their IDs.
  public private(set) var secrets: [String: SecretSource] = [:]

  public enum SecretSource: Hashable, Sendable {
    case file(String)
    case variable(String)
  }

  public var dockerfilePath: String { ComposePath.resolve(dockerfile, in: context) }

  init(_ field: ComposeField, in document: ComposeField) throws(ComposeFinding) {
    context = try field.requiredMember("context").text()
    guard context.hasPrefix(bytes: "/") else {
      throw field.unsupportedError(
        "a remote build context; clone \(context) and set `context` to the local directory")
    }
    dockerfile = try field["dockerfile"]?.text() ?? "Dockerfile"
    arguments = try field["args"]?.dictionary() ?? [:]
    target = try field["target"]?.text()
    inlineDockerfile = try field["dockerfile_inline"]?.text()
    ignoresCache = try field["no_cache"]?.boolean() ?? false
    for entry in try field["secrets"]?.list() ?? [] {
      let name = try (entry["source"] ?? entry).text()
      let definition = document["secrets"]?[name]
      let file = try definition?["file"]?.text()
      let variable = try definition?["environment"]?.text()
      guard let source = file.map(SecretSource.file) ?? variable.map(SecretSource.variable) else {
        throw entry.error(
          "declare \(name) in the top-level `secrets`, with `file` or `environment`")
      }
      secrets[try entry["target"]?.text() ?? name] = source
    }
  }
}
