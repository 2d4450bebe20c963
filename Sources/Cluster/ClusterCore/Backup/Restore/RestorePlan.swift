public import Base

/// The state of the archive and the host that `keelson restore` observes before it changes
/// anything.
public struct RestoreObservedState: Hashable, Sendable {
  public var manifest: BackupManifest
  public var now: WallTime
  public var isMultiHost = false
  /// The identifier of the cluster in the cluster directory, if there is one.
  public var existingCluster: String?
  public var journal: RestoreJournal?
  /// The other hosts of the old cluster on which a server still accepts connections.
  public var respondingHosts: [String] = []
  public var requiredBytes: UInt64 = 0
  public var availableBytes: UInt64 = 0
  /// The flags `--yes` and `--force`.
  public var isConfirmed = false
  public var isForced = false
  public var bug: LifecycleBug?
  /// Whether the restore might turn off the store's encryption without the user's consent.
  public var mayLoseEncryption = false

  public init(manifest: BackupManifest, now: WallTime) {
    (self.manifest, self.now) = (manifest, now)
  }

  /// Whether the host was not part of the cluster before the first attempt of this restore.
  public var isNewHost: Bool { existingCluster == nil || journal?.isNewHost == true }

  public func requireSameCluster() throws(RestoreRejection) {
    if let existingCluster, existingCluster != manifest.cluster { throw .otherCluster }
  }
}

/// One action of `keelson restore`. Each can be interrupted and repeated.
public enum RestoreStep: Hashable, Sendable {
  /// Prompts the user to confirm that the current data is replaced.
  case confirm
  /// Builds the members' new data next to their current data.
  case prepareStore
  case stopCluster
  /// Records that a restore is in progress, so that `keelson up` does not start the cluster.
  case writeJournal(RestoreJournal)
  case installFiles
  /// Moves the members' current data aside, and the new data into its place.
  case replaceStore
  /// Rewrites the host list while no other host can reach the store.
  case updateHosts
  case startCluster
  case removeJournal
}

/// Decides whether a restore is safe, and which steps it takes.
public enum RestorePlan {
  private static let clockSkewMax = Duration.seconds(300)

  public static func steps(for observed: RestoreObservedState) throws(RestoreRejection)
    -> [RestoreStep]
  {
    let manifest = observed.manifest
    try observed.requireSameCluster()
    guard observed.now.milliseconds >= manifest.created.milliseconds - clockSkewMax.milliseconds
    else { throw .clockIsBehind(created: manifest.created) }
    let isRepeated =
      observed.journal?.archive == manifest.identifier && observed.existingCluster != nil
    // Do not install the data again, because that would discard writes that the cluster may already
    // have accepted.
    if isRepeated, observed.journal?.isInstalled == true,
      !observed.bug.is(.restoreRepeatsInstallation)
    {
      return [.startCluster, .removeJournal]
    }
    guard observed.respondingHosts.isEmpty || observed.isForced else {
      throw .oldServersRunning(observed.respondingHosts)
    }
    if observed.mayLoseEncryption { throw .encryptionIsUnknown }
    guard observed.requiredBytes <= observed.availableBytes else {
      throw .diskIsFull(requiredBytes: observed.requiredBytes, available: observed.availableBytes)
    }
    let started = RestoreJournal(archive: manifest.identifier, isNewHost: observed.isNewHost)
    var installed = started
    installed.isInstalled = true
    let hasCluster = observed.existingCluster != nil
    var steps: [RestoreStep] = hasCluster && !isRepeated && !observed.isConfirmed ? [.confirm] : []
    steps.append(.prepareStore)
    if hasCluster { steps.append(.stopCluster) }
    steps += [.writeJournal(started), .installFiles, .replaceStore]
    if observed.isMultiHost { steps.append(.updateHosts) }
    return steps + [.writeJournal(installed), .startCluster, .removeJournal]
  }

  /// Returns the generation number for the restored store's CAs. It is based on the clock, because
  /// hosts may have CAs that are newer than the backup, and accept only a higher generation.
  public static func caGeneration(after known: Int64, at now: WallTime) -> Int64 {
    max(min(known, .max - 1) + 1, now.milliseconds)
  }
}
