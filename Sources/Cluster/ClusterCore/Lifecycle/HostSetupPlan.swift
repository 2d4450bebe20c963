import Base

/// The steps of `keelson init` and `keelson join` before the host's first start.
///
/// The host belongs to the cluster as soon as its `ClusterPlan` is saved. Until then the same
/// command can be repeated, and afterward `keelson up` finishes the setup.
public struct HostSetupPlan: Hashable, Sendable {
  public var directory: String
  public var hasCluster = false
  /// The host's name in its current cluster, if that is a multi-host cluster.
  public var existingHostName: String?
  /// Whether an interrupted join has left its secret.
  public var hasJoinSecret = false
  public var bug: LifecycleBug?

  public enum InitStep: Hashable, Sendable {
    /// Deletes the keys, the server list and the secret of an interrupted join.
    case deleteJoinFiles
    /// Creates the CAs and the cluster key.
    case createCAs
    case savePlan
  }

  public enum JoinStep: Hashable, Sendable {
    /// Saves the secret by which the cluster recognizes a repeated join.
    case createSecret
    /// Requests that a control plane host write this host's record and sign its certificates.
    case requestAdmission
    /// Deletes existing keys, because an earlier attempt may have left the CAs of another cluster.
    case deleteKeys
    /// Saves the cluster key, the CAs, the server list, the certificates and the settings.
    case saveResponse
    case savePlan
    case deleteSecret
  }

  public init(directory: String) {
    self.directory = directory
  }

  public func requireNoCluster() throws(LifecycleError) {
    if let existingHostName { throw .alreadyJoined(host: existingHostName) }
    if hasCluster { throw .singleHostClusterExists(directory: directory) }
  }

  public func initSteps() throws(LifecycleError) -> [InitStep] {
    try requireNoCluster()
    return (hasJoinSecret ? [.deleteJoinFiles] : []) + [.createCAs, .savePlan]
  }

  public func joinSteps() throws(LifecycleError) -> [JoinStep] {
    try requireNoCluster()
    let saves: [JoinStep] = [.saveResponse, .savePlan]
    return (hasJoinSecret && !bug.is(.joinReplacesSecret) ? [] : [.createSecret])
      + [.requestAdmission, .deleteKeys]
      + (bug.is(.joinSavesPlanFirst) ? saves.reversed() : saves) + [.deleteSecret]
  }
}
