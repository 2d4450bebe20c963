import Base

/// Says how a service's image is built.
public struct Build: Hashable, Sendable {
  /// This is an absolute path.
  public let context: String
  public let dockerfile: String
  public let arguments: [String: String]
  public let target: String?

  public var dockerfilePath: String { FilePath.resolve(dockerfile, in: context) }

  init(_ field: Field) throws(Finding) {
    context = try field.required("context").text()
    guard context.hasPrefix(bytes: "/") else {
      throw field.unsupported(
        "a remote build context; clone \(context) and set `context` to the local directory")
    }
    dockerfile = try field["dockerfile"]?.text() ?? "Dockerfile"
    arguments = try field["args"]?.dictionary() ?? [:]
    target = try field["target"]?.text()
  }
}
