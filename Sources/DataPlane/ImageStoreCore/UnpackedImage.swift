/// An image that is unpacked on this host, with the container defaults from its configuration (OCI
/// image specification, config.md).
public struct UnpackedImage: Hashable, Sendable {
  /// The digest of its configuration, `sha256:...`.
  public var id: String
  /// The name with digest, as reported in the pod status: `docker.io/library/nginx@sha256:...`.
  public var digestName = ""
  /// The absolute paths of the layer directories, from bottom to top.
  public var layers: [String] = []
  /// The total size of the compressed layers.
  public var sizeBytes: Int64 = 0
  public var entrypoint: [String] = []
  public var command: [String] = []
  /// The environment variables, each as `NAME=value`.
  public var environment: [String] = []
  /// The working directory. This, `user` and `stopSignal` are empty if the image does not specify
  /// them.
  public var workingDirectory = ""
  public var user = ""
  public var stopSignal = ""
  /// The directories that stay writable even if the root file system is read-only.
  public var volumes: [String] = []

  /// Docker's `Healthcheck` as JSON, or an empty string.
  public var healthCheck = ""
  /// The labels as one line of text, for an Event.
  public var labels = ""

  public init(id: String) { self.id = id }
}
