/// An image that lies unpacked on this host, with the defaults that its configuration gives a
/// container (OCI image specification, config.md).
public struct LocalImage: Hashable, Sendable {
  /// The digest of its configuration, `sha256:...`.
  public var id: String
  /// Its name by digest, as a pod's status tells it: `docker.io/library/nginx@sha256:...`.
  public var digestName = ""
  /// The absolute paths of its layers' folders, the lowest first.
  public var layers: [String] = []
  /// The sum of its packed layers' sizes.
  public var sizeBytes: Int64 = 0
  public var entrypoint: [String] = []
  public var command: [String] = []
  /// Each variable is written `NAME=value`.
  public var environment: [String] = []
  /// These three are empty where the image does not name them.
  public var workingDirectory = ""
  public var user = ""
  public var stopSignal = ""
  /// Folders that stay writable even where the root is read-only.
  public var volumes: [String] = []

  /// Docker's `Healthcheck` as JSON, or an empty string.
  public var healthCheck = ""
  /// The labels as one line of text, for an Event.
  public var labels = ""

  public init(id: String) {
    self.id = id
  }
}
