import Base

/// Says how an image is built from a folder, and what it is called.
public struct BuildRecipe: Hashable, Sendable {
  /// The image lands in the cluster's registry as `NAMESPACE/repository`.
  public var repository: String
  public var tag = "latest"
  /// This path is absolute, or relative to the folder.
  public var dockerfile = "Dockerfile"
  /// The values of the Dockerfile's `ARG`s.
  public var arguments: [String: String] = [:]
  /// The build ends with this stage of the Dockerfile, or else with its last.
  public var target: String?

  public init(repository: String) {
    self.repository = repository
  }

  /// These flags of `buildah build` carry the recipe out.
  var flags: [String] {
    arguments.sorted(by: <).map { "--build-arg=\($0)=\($1)" }
      + (target.map { ["--target=\($0)"] } ?? [])
  }
}
