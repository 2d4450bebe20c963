import Base
import EventLoop
import KVStore
import Linux
import Member

/// Carries out `--force-new-cluster`, once.
///
/// A flag that is left in a service file would remove, at the next start, all members that were
/// added since. So the file `rescued` stands in the data directory until a start without the flag,
/// and as long as it does the flag has no effect.
enum Rescue {
  /// Returns the new roster, or nil where nothing has changed.
  static func run(
    _ setup: MemberConfiguration, isAsked: Bool, in folder: String, disk: any Disk, _ logger: Logger
  ) throws(StartError) -> Roster? {
    let marker = folder + "/rescued"
    switch (isAsked, Files.exists(marker)) {
    case (false, false): return nil
    case (false, true):
      try change(folder) { () throws(Errno) in try Files.remove(marker) }
      return nil
    case (true, true):
      logger.warn(
        "--force-new-cluster was given at the last start too, and is ignored: "
          + "to rescue this member again, start it once without the flag")
      return nil
    case (true, false):
      let roster: Roster?
      do {
        roster = try StoreMember.forceNewCluster(setup, disk: disk)
      } catch {
        throw .member(error, directory: folder)
      }
      try change(folder) { () throws(Errno) in try Files.replace(marker, with: Bytes()) }
      logger.warn(
        roster == nil ? "this member is alone already" : "this member is now a cluster of one")
      return roster
    }
  }

  private static func change(_ folder: String, _ body: () throws(Errno) -> Void) throws(StartError)
  {
    do {
      try body()
    } catch {
      throw .dataDirectory(folder, error)
    }
  }
}
