import Base
import EtcdAPI
import KVStore
import Raft
import WAL

extension StoreMember {
  /// Requests a read index from the leader, and releases the waiting requests once it is applied.
  mutating func continueCatchUp() {
    guard !catchUp.isComplete else { return }
    if raft.leader != nil, catchUp.tryStartReadIndex() { stepRaft(.read(StartupCatchUp.context)) }
    guard
      catchUp.complete(
        ifReached: applied.index, timeoutTicks: configuration.electionTicks,
        hasCaughtUpBefore: hasCaughtUpBefore)
    else { return }
    // Propose the member's attributes and the certificate roles now instead of at the next tick,
    // because a new cluster is not usable without them.
    publishAttributes()
    proposeInitialCertificateRoles()
    retryWritesAwaitingFormatCheck()
    for read in catchUp.takeReads() { reads.addSerializable(read) }
    while let watch = catchUp.takeNextWatch() {
      do throws(KVError) { try handleWatch(watch.origin, watch.identity, watch.body) } catch {
        endWatches(watch.origin, error.status)
      }
    }
  }

  /// Whether this member has caught up with a leader before, which is the case if the applied state
  /// contains its own attributes.
  private var hasCaughtUpBefore: Bool {
    keySpace.memberAttributes.contains { $0.member == configuration.id }
      || configuration.wal.plantedBug.is(.newMemberServes)
  }

  /// Whether a serializable read may be served before the member has caught up.
  ///
  /// Operators need the status of a member that cannot join. However, clients of a member that is
  /// about to join should not see revision 1, so a new member delays status requests for almost the
  /// whole request timeout.
  func canServeBeforeCatchUp(_ query: WaitingRead.Query) -> Bool {
    if case .members = query { return true }
    guard case .status = query else { return false }
    let delay = configuration.requestTimeout - configuration.electionTimeout
    return hasCaughtUpBefore || configuration.heartbeat * catchUp.ticks >= delay
  }

  mutating func tickCatchUp() {
    guard !catchUp.isComplete else { return }
    catchUp.tick(hasLeader: raft.leader != nil)
    for read in catchUp.takeReads() {
      if read.deadline <= now.instant {
        failTimedOutRead(read)
      } else if canServeBeforeCatchUp(read.query) {
        reads.addSerializable(read)
      } else {
        catchUp.hold(read)
      }
    }
  }
}
