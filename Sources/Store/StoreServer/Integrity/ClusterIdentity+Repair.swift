import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore

extension ClusterIdentity {
  /// The files that hold the member's identity, by name.
  var files: [String: Bytes] { ["member": identity.encoded, "peers": encoded] }

  /// Rewrites the file `member` or `peers` if it is damaged. Both contain the cluster and member
  /// IDs.
  static func repairFiles(_ configuration: StoreConfiguration, disk: any Disk, _ logger: Logger)
    throws(StartError)
  {
    let directory = configuration.dataDirectory
    let stored = Result { () throws(MemberError) in try MemberIdentity.read(from: disk) }
    let fromPeersFile = Result { () throws(StartError) in try read(in: directory) }
    switch (stored, fromPeersFile) {
    case (.failure(.corrupt), .success(let clusterIdentity?)):
      logger.error(
        "automatically repairing the damaged member ID file",
        ["file": directory + "/member"])
      do throws(DiskError) {
        // Overwrite the file in place, because `disk` keeps it open and would not see a file that
        // replaced it.
        try disk.perform([
          .write("member", offset: 0, clusterIdentity.identity.encoded), .sync("member"),
        ])
      } catch {
        throw .member(.disk(error), directory: directory)
      }
    case (.success, .success(nil)) where !Files.exists(directory + "/log-end"):
      // Nothing is damaged: a directory of format 1 may have neither `peers` nor `log-end`.
      break
    case (.success(let identity?), .failure(.peersDamaged)),
      (.success(let identity?), .success(nil)):
      var clusterIdentity = ClusterIdentity(bootstrapping: configuration)
      if clusterIdentity.identity != identity {
        // This member list is temporary. The replicated one replaces it once that is loaded or
        // received from a peer.
        var members = clusterIdentity.memberList.members
        for index in members.indices
        where members[index].id == clusterIdentity.identity.member.value {
          members[index].id = identity.member.value
        }
        clusterIdentity = ClusterIdentity(
          identity: identity, memberList: MemberList(members: members))
      }
      try clusterIdentity.rewriteFileIfChanged("peers", in: directory, logger)
    case (.success, _), (.failure, _): break
    }
  }

  /// Writes one of `files` again, unless it has the right content.
  func rewriteFileIfChanged(_ name: String, in directory: String, _ logger: Logger)
    throws(StartError)
  {
    let path = "\(directory)/\(name)"
    let found = Result { () throws(Errno) in try Files.read(path) }
    guard let content = files[name], found != .success(content) else { return }
    logger.error("automatically repairing a damaged or missing membership file", ["file": path])
    do { try Files.replace(path, with: content) } catch { throw .dataDirectory(directory, error) }
  }
}
