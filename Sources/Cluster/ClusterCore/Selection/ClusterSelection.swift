/// The cluster that a command uses if no flag selects one.
///
/// A command may write only if everything in its environment names the same cluster.
public struct ClusterSelection: Equatable, Sendable {
  /// Something in the environment that names a cluster.
  public enum Source: Equatable, Sendable {
    /// `$KUBECONFIG`, or else `~/.kube/config`.
    case kubeconfig
    /// `$KEELSON_ENDPOINTS` or `$ETCDCTL_ENDPOINTS`.
    case endpoints
    /// `$KEELSON_DIR`, or else the default cluster directory.
    case directory
  }

  public struct Environment: Equatable, Sendable {
    /// Whether `$KUBECONFIG` is set, or `~/.kube/config` has a current context.
    public var hasKubeconfig = false
    public var hasKubeconfigVariable = false
    /// Whether the kubeconfig's context is in the cluster of the directory.
    public var isKubeconfigLocal = false
    /// Whether a variable names a store other than that of the directory.
    public var hasOtherEndpoints = false
    /// Whether the directory has an administrator's credentials.
    public var hasLocalCluster = false
    public var hasDirectoryVariable = false

    public init() {}
  }

  /// The source of the cluster, the user and the namespace.
  public let source: Source
  /// A source that names another cluster.
  public let conflict: Source?

  public init(_ environment: Environment) {
    let hasKubeconfig = environment.hasKubeconfig
    let hasDirectory =
      environment.hasLocalCluster && !(hasKubeconfig && environment.isKubeconfigLocal)
    // Variables come before default files. A `$KEELSON_DIR` without a cluster is selected too, so
    // that a script that names a missing directory does not reach the cluster of `~/.kube/config`.
    let isDirectoryMissing = environment.hasDirectoryVariable && !environment.hasLocalCluster
    let candidates: [(source: Source, isPresent: Bool)] = [
      (.kubeconfig, environment.hasKubeconfigVariable),
      (.endpoints, environment.hasOtherEndpoints),
      (.directory, environment.hasDirectoryVariable && hasDirectory),
      (.kubeconfig, hasKubeconfig && !isDirectoryMissing),
      (.directory, hasDirectory),
    ]
    let sources = candidates.filter(\.isPresent).map(\.source)
    let source = sources.first ?? .directory
    self.source = source
    conflict = sources.first { $0 != source }
  }
}
