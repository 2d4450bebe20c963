/// The way in which an object command, such as `keelson apply`, reaches a cluster.
public enum ClusterAccessMode: Equatable, Sendable {
  /// The store, directly. This works without an API server, and bypasses RBAC and the audit log.
  case store
  case api

  public struct SelectionInputs: Equatable, Sendable {
    /// Whether `--kubeconfig`, `--context` or `--dir` is set.
    public var hasKubeconfigFlag = false
    /// Whether a flag or variable sets the store's endpoints or certificates.
    public var hasStoreSettings = false
    public var hasKubeconfigVariable = false
    /// Whether `$KEELSON_DIR` is set.
    public var hasDirectoryVariable = false
    /// Whether `~/.kube/config` exists.
    public var hasDefaultKubeconfig = false

    public init() {}
  }

  /// `hasLocalStore` tells whether the user has access to all keys of a store on this host. It may
  /// have to connect, so it is called only if the result depends on it.
  public init(_ selection: SelectionInputs, hasLocalStore: () -> Bool) {
    // `$KEELSON_DIR` disables `~/.kube/config`, so that a script that names a missing directory
    // does not reach another cluster.
    let hasKubeconfig =
      selection.hasKubeconfigVariable
      || selection.hasDefaultKubeconfig && !selection.hasDirectoryVariable
    let usesAPI =
      selection.hasKubeconfigFlag
      || !selection.hasStoreSettings && hasKubeconfig && !hasLocalStore()
    self = usesAPI ? .api : .store
  }
}
