import Base

/// Specifies how an image is built from a directory, and the image's name.
public struct BuildSpec: Hashable, Sendable {
  /// The image is pushed to the cluster's registry as `NAMESPACE/repository`.
  public var repository: String
  public var tag = "latest"
  /// The Dockerfile's path, absolute or relative to the build context.
  public var dockerfile = "Dockerfile"
  public var arguments: [String: String] = [:]
  /// The Dockerfile stage to build. The default is the last stage.
  public var target: String?
  public var ignoresCache = false

  public init(repository: String) { self.repository = repository }

  /// Returns whether the text is a valid build secret ID, by the rules for the keys of a Secret.
  public static func isSecretID(_ text: String) -> Bool {
    text.contains { $0 != "." }
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
  }

  /// Returns the flags of `keelson builder`.
  func builderFlags(namespace: String) -> [String] {
    [
      "--repository=\(namespace)/\(repository)", "--tag=\(tag)", "--file=\(dockerfile)",
      "--target=\(target ?? "")", "--no-cache=\(ignoresCache)",
    ] + arguments.sorted(by: <).map { "--build-arg=\($0)=\($1)" }
  }

}
