import Base

/// Says how an image is built from a folder, and what it is called.
public struct BuildSpec: Hashable, Sendable {
  /// The image lands in the cluster's registry as `NAMESPACE/repository`.
  public var repository: String
  public var tag = "latest"
  /// This path is absolute, or relative to the folder.
  public var dockerfile = "Dockerfile"
  /// The values of the Dockerfile's `ARG`s.
  public var arguments: [String: String] = [:]
  /// The build ends with this stage of the Dockerfile, or else with its last.
  public var target: String?
  public var ignoresCache = false

  public init(repository: String) {
    self.repository = repository
  }

  /// Returns whether a text can name a build secret. These are the valid keys of a Secret.
  public static func isSecretID(_ text: String) -> Bool {
    text.contains { $0 != "." }
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
  }

  /// Returns the flags of `keelson builder`.
  func flags(namespace: String) -> [String] {
    [
      "--repository=\(namespace)/\(repository)", "--tag=\(tag)", "--file=\(dockerfile)",
      "--target=\(target ?? "")", "--no-cache=\(ignoresCache)",
    ]
      + arguments.sorted(by: <).map { "--build-arg=\($0)=\($1)" }
  }

}
