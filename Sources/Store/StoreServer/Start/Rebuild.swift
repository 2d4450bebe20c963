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
struct Rebuild {
  static let marker = "rolled-back"

  let configuration: StoreConfiguration
  let logger: Logger

  private var folder: String { configuration.dataDirectory }

  /// Returns what the member is to be from now on, or nil where its directory was not refused.
  /// Asks on a loop of its own, and blocks.
  func run(_ settings: ChannelSettings, loop: EventLoop) throws(StartError) -> Affiliation? {
    guard let refused = try Affiliation.read(in: folder, named: Self.marker) else { return nil }
    let lock = try LockedDirectory(folder)
    defer { extendLifetime(lock) }
    var successor: Affiliation?
    // A last survivor is better than none, however old.
    if !Rescue.isDue(configuration) {
      logger.warn(
        "cannot use this member's existing data (outdated or damaged); requesting a new "
          + "member ID to rejoin the cluster and copy the data from the other members")
      let admission = Admission(configuration: configuration, predecessor: refused)
      successor = try admission.decide(settings, loop: loop)
    }
    do throws(Errno) {
      if successor != nil,
        let former = try FormerData.putAside(in: folder, before: "rebuild", keeping: Self.marker)
      {
        logger.warn(
          "rejoining the cluster with a new member ID and copying the data from the other "
            + "members; the unusable old data was moved to a directory that you can delete",
          ["folder": former])
      }
      try Files.remove("\(folder)/\(Self.marker)")
      try Files.syncFolder(folder)
    } catch {
      throw .dataDirectory(folder, error)
    }
    return successor
  }
}
