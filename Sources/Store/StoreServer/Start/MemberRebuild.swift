import Base
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// Rebuilds a member whose data directory is an older copy, has a damaged log, or has diverged.
///
///     refused --> asks the others for a successor --> puts its files aside --> joins as that one
///
/// The file `rolled-back` stands in the directory from the first step to the third, so that the
/// member never takes part again under its old id. It has the format of `peers`.
struct MemberRebuild {
  static let marker = "rolled-back"

  let configuration: StoreConfiguration
  let logger: Logger

  private var directory: String { configuration.dataDirectory }

  /// Returns what the member is to be from now on, or nil where its directory was not refused.
  /// Asks on a loop of its own, and blocks.
  func run(_ settings: ChannelSettings, loop: EventLoop) throws(StartError) -> ClusterIdentity? {
    guard let oldIdentity = try ClusterIdentity.read(in: directory, named: Self.marker) else {
      return nil
    }
    let lock = try LockedDirectory(directory)
    defer { extendLifetime(lock) }
    var newIdentity: ClusterIdentity?
    // A last survivor is better than none, however old.
    if !ForceNewCluster.isDue(configuration) {
      logger.warn(
        "cannot use this member's existing data (outdated or damaged); requesting a new "
          + "member ID to rejoin the cluster and copy the data from the other members")
      let bootstrap = MemberBootstrap(configuration: configuration, predecessor: oldIdentity)
      newIdentity = try bootstrap.decide(settings, loop: loop)
    }
    do throws(Errno) {
      if newIdentity != nil,
        let archivePath = try OldDataArchive.archive(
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
