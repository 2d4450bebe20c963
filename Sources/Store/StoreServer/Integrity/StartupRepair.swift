import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore
import WAL

/// Repairs a data directory in which recovery has found damage. No client is served meanwhile.
///
///     damaged checkpoint --> copy files from a peer --> restart under the same ID
///     damaged log --> the other members replace this one --> `MemberRebuild`
///     no other member --> fail to start, or discard the log if the operator requests it
final class StartupRepair {
  private let configuration: StoreConfiguration
  private let memberConfiguration: MemberConfiguration
  private var clusterIdentity: ClusterIdentity
  private let transport: PeerTransport
  private let disk: any Disk
  private var repair: CheckpointRepair?
  private var failure: MemberError?
  private var isCancelled = false
  private var isRemoved = false

  private static let reminderPeriod = Duration.seconds(10)

  init(
    _ configuration: StoreConfiguration, _ memberConfiguration: MemberConfiguration,
    _ clusterIdentity: ClusterIdentity, transport: PeerTransport, disk: any Disk
  ) {
    (self.configuration, self.memberConfiguration) = (configuration, memberConfiguration)
    (self.clusterIdentity, self.transport, self.disk) = (clusterIdentity, transport, disk)
  }

  private var directory: String { configuration.dataDirectory }
  private var logger: Logger { transport.logger }
  private var peers: [NodeID] {
    clusterIdentity.memberList.members.map { NodeID($0.id) }.filter { $0 != memberConfiguration.id }
  }

  /// Runs the loop until the repair has finished or is cancelled.
  func run(after damage: MemberError) throws(StartError) -> StoreServer.Termination {
    defer { transport.close() }
    if peers.isEmpty || ForceNewClusterOperation.shouldRun(configuration) {
      guard damage.logPosition == configuration.integrity.discardedLogPosition else {
        throw .damagedWithoutPeers(damage, directory: directory)
      }
      try discardLog()
      return .restart
    }
    logger.error(
      "alarm CORRUPT: \(StartError.errorMessage(of: damage, directory)) "
        + "Automatically repairing this member with data from the other members.")
    if damage.damagedPart == .checkpoint {
      copyCheckpoint()
      if isRemoved { throw .damagedAndRemoved(directory) }
      guard let failure else { return isCancelled ? .exit(code: 0) : .restart }
      guard failure.damagedPart == .log else { throw .member(failure, directory: directory) }
    }
    transport.close()
    // Mark the directory for a rebuild only after the cluster has replaced this member. Until then,
    // an operator can still restore the damaged file by hand.
    _ = try MemberBootstrap(configuration: configuration, predecessor: clusterIdentity)
      .determineIdentity(transport.channelSettings, loop: transport.loop)
    try clusterIdentity.save(in: directory, named: MemberRebuild.marker)
    return isCancelled ? .exit(code: 0) : .rebuild
  }

  func cancel() { isCancelled = true }

  func handle(_ event: MemberEvent) {
    guard failure == nil else { return }
    do throws(MemberError) {
      guard let effects = try repair?.step(event) else { return }
      for case .send(let frame, let peer) in effects { transport.send(frame, to: peer) }
    } catch {
      failure = error
    }
  }

  private func copyCheckpoint() {
    transport.setIdentity(clusterIdentity.identity)
    transport.onRemoval = { [weak self] in self?.isRemoved = true }
    transport.onMemberList = { [weak self] memberList in
      guard let self, memberList.version > clusterIdentity.memberList.version else { return }
      clusterIdentity.memberList = memberList
      transport.loop.submitLocally { [self] in startCheckpointCopy() }
    }
    startCheckpointCopy()
    transport.dialAll()
    let loop = transport.loop
    let ticks = loop.scheduleRepeating(every: memberConfiguration.heartbeat) { [self] in
      handle(.tick)
    }
    defer { ticks.cancel() }
    while !loop.run(
      atMost: Self.reminderPeriod,
      until: { isCancelled || isRemoved || failure != nil || repair?.isFinished == true })
    {
      logger.warn(
        "still waiting to repair this member's damaged data from another member. Start "
          + "a member that has intact data, or, if there is none, restore a backup "
          + "('keelson help backups').")
    }
    if let repair, repair.isFinished { logger.info("checkpoint repaired", ["peer": repair.source]) }
  }

  private func startCheckpointCopy() {
    guard clusterIdentity.memberList[memberConfiguration.id] != nil, !peers.isEmpty else {
      return isRemoved = true
    }
    transport.currentMemberList = { [memberList = clusterIdentity.memberList] in memberList }
    transport.updatePeers(to: clusterIdentity.memberList.members)
    repair = CheckpointRepair(memberConfiguration, peers: peers, disk: disk)
  }

  private func discardLog() throws(StartError) {
    let archive = FilePath("before-discard-\(Machine.wallTime().milliseconds)")
    do throws(MemberError) {
      let retained = try StoreMember.discardDamagedLog(
        memberConfiguration, movingTo: archive, disk: disk, salt: Machine.randomUInt64())
      clusterIdentity.memberList = retained.memberList
      logger.warn(
        "discarded the write-ahead log from the damaged record onward; all later writes are lost",
        ["last-revision-kept": retained.revision, "moved-to": "\(directory)/\(archive.text)"])
    } catch {
      throw .member(error, directory: directory)
    }
    try clusterIdentity.save(in: directory)
  }
}

extension MemberError {
  /// The value of `--discard-log-from` for this error, or nil if the log is not damaged.
  var logPosition: String? {
    if case .log(.corrupt(let file, let offset, _)) = self { return "\(file.text):\(offset)" }
    if case .log(.missing(let directory)) = self { return directory.text }
    return nil
  }
}
