import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// Performs `--force-new-cluster` at most once.
///
/// A flag that is left in a service file would remove all newly added members at the next start.
/// The file `rescued` therefore disables the flag until the member starts once without it.
enum ForceNewClusterOperation {
  static let marker = "rescued"
  private static let queryTimeout = Duration.seconds(2)

  static func shouldRun(_ configuration: StoreConfiguration) -> Bool {
    configuration.forcesNewCluster && !Files.exists("\(configuration.dataDirectory)/\(marker)")
  }

  /// Rejects the flag while the cluster has a quorum, counting this member. It would remove running
  /// members and lose the writes that only they have. Blocks while it queries them.
  static func requireLostQuorum(
    _ configuration: StoreConfiguration, _ settings: ChannelSettings, loop: EventLoop
  ) throws(StartError) {
    let directory = configuration.dataDirectory
    guard shouldRun(configuration), Files.exists(directory + "/member") else { return }
    let ownIdentity =
      try ClusterIdentity.read(in: directory) ?? ClusterIdentity(bootstrapping: configuration)
    let known = ownIdentity.memberList.members.flatMap(MemberURL.peerURLs(of:))
    let urls = Set(known + configuration.cluster.members.flatMap(\.peerURLs))
    let queries = urls.subtracting(configuration.local.peerURLs).sorted().map {
      MemberListQuery($0, sending: .memberListQuery(replacing: nil), settings, loop: loop)
    }
    _ = loop.run(atMost: queryTimeout) { queries.allSatisfy(\.isFinished) }
    for query in queries { query.cancel() }
    let responses = queries.compactMap(\.response).filter {
      $0.cluster == ownIdentity.identity.cluster
    }
    guard let memberList = responses.map(\.memberList).max(by: { $0.version < $1.version }) else {
      return
    }
    let running = memberList.voters.filter(responses.map(\.member).contains)
    let votes = running.count + (memberList.voters.contains(ownIdentity.identity.member) ? 1 : 0)
    guard !running.isEmpty, votes > memberList.voters.count / 2 else { return }
    throw .quorumNotLost(running: running.compactMap { memberList[$0]?.peerURLs.first })
  }

  /// Returns the new member list, or nil if nothing changed.
  static func run(
    _ memberConfiguration: MemberConfiguration, isRequested: Bool, in directory: String,
    disk: any Disk, _ logger: Logger
  ) throws(StartError) -> MemberList? {
    let marker = "\(directory)/\(Self.marker)"
    switch (isRequested, Files.exists(marker)) {
    case (false, false): return nil
    case (false, true):
      try wrappingDirectoryError(directory) { () throws(Errno) in try Files.remove(marker) }
      return nil
    case (true, true):
      logger.warn(
        "ignoring --force-new-cluster because it was also set at the previous start; to use it "
          + "again, first start the member once without the flag")
      return nil
    case (true, false):
      let memberList: MemberList?
      do { memberList = try StoreMember.forceNewCluster(memberConfiguration, disk: disk) } catch {
        throw .member(error, directory: directory)
      }
      try wrappingDirectoryError(directory) { () throws(Errno) in
        try Files.replace(marker, with: Bytes())
      }
      logger.warn(
        memberList == nil
          ? "this member is already a single-member cluster"
          : "this member is now a single-member cluster")
      return memberList
    }
  }

  private static func wrappingDirectoryError(_ directory: String, _ body: () throws(Errno) -> Void)
    throws(StartError)
  {
    do { try body() } catch { throw .dataDirectory(directory, error) }
  }
}
