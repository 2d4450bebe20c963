/// The facts about a cluster and the enabling host on which an add-on's bundle may depend.
public struct AddOnContext: Sendable {
  /// The cluster's folder on this host.
  public var clusterDirectory = ""
  /// This folder has the bundle's files, and the cluster's CA as `ca.crt`.
  public var directory = ""
  /// The process keeps its data here. The folder stays until the user purges the add-on.
  public var dataDirectory = ""
  /// The process reaches the API by this file, as the user `AddOn.user(of:)`.
  public var kubeconfig = ""
  /// This folder has the API's `ca.crt` and, as far as the bundle needs them, `store-ca.crt` and
  /// the `.crt` and `.key` of `api`, `store` and `serving`. All are replaced in time.
  public var certificateDirectory = ""
  /// Pods and API servers reach this host at this address. It is nil without a pod network.
  public var hostAddress: String?
  /// The port that was chosen for `AddOn.preferredPort`, or 0.
  public var port: UInt16 = 0
  /// The nodes of this host. Only they have the add-on's image and folders.
  public var nodes: [String] = []
  public var image = Image()
  public var components = Components()
  /// A random text that stays the same until the add-on is disabled.
  public var password = ""
  /// Every setting of the add-on has a valid value here.
  public var settings: [String: String] = [:]

  /// The image that was made of `AddOn.packedPrograms`.
  public struct Image: Sendable {
    public var name = ""
    public var digest = ""
    /// The name of Keelson's own program within the image.
    public var keelson = ""
  }

  /// The addresses of the cluster's components, spelled for the flags of `keelson monitor`.
  public struct Components: Sendable {
    /// This host reaches these pages of metrics by itself.
    public var targets: [String] = []
    /// The agents relay these pages.
    public var nodeTargets: [String] = []
    /// Pods and API servers call from these ranges.
    public var clientRanges: [String] = []

    public init() {}
  }

  public init() {}

  /// Returns the value of a setting that the add-on declares.
  subscript(setting: String) -> String {
    guard let value = settings[setting] else { preconditionFailure("\(setting) is not declared") }
    return value
  }
}
