import Base
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// Rebuilds a member whose data directory is an older copy, has a damaged log, or has diverged.
///
///     data rejected --> request a new member ID --> archive the files --> join with the new ID
///
/// The file `rolled-back` exists from the rejection until the files are archived, so that the
/// member never participates again with its old ID. It has the same format as the file `peers`.
struct MemberRebuild {
  static let marker = "rolled-back"

  let configuration: StoreConfiguration
  let logger: Logger

  private var directory: String { configuration.dataDirectory }

  /// Returns the member's new identity, or nil if no rebuild is needed. Blocks while it runs `loop`
  /// to query the other members.
  func rebuildIfNeeded(_ settings: ChannelSettings, loop: EventLoop) throws(StartError)
    -> ClusterIdentity?
  {
    guard let oldIdentity = try ClusterIdentity.read(in: directory, named: Self.marker) else {
      return nil
    }
    let lock = try LockedDirectory(directory)
    defer { extendLifetime(lock) }
    var newIdentity: ClusterIdentity?
    // With `--force-new-cluster`, keep the data: even outdated data is better than none.
    if !ForceNewClusterOperation.shouldRun(configuration) {
      logger.warn(
        "cannot use this member's existing data (outdated or damaged); requesting a new "
          + "member ID to rejoin the cluster and copy the data from the other members")
      let bootstrap = MemberBootstrap(configuration: configuration, predecessor: oldIdentity)
      newIdentity = try bootstrap.determineIdentity(settings, loop: loop)
    }
    do throws(Errno) {
      if newIdentity != nil,
        let archivePath = try OldDataArchive.archiveFiles(
          in: directory, before: "rebuild", keeping: Self.marker)
      {
        logger.warn(
          "rejoining the cluster with a new member ID and copying the data from the other "
            + "members; the unusable old data was moved to a directory that you can delete",
          ["folder": archivePath])
      }
      try Files.remove("\(directory)/\(Self.marker)")
      try Files.syncDirectory(directory)
    } catch {
      throw .dataDirectory(directory, error)
    }
    return newIdentity
  }
}
