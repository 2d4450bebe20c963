import Base
import EtcdAPI
import KVStore
import Raft

extension StoreMember {
  /// Exchanges watermarks once per election timeout.
  mutating func tickRollbackDetector() {
    let members = membership.memberList.members.map { NodeID($0.id) }
    let period = configuration.limits.watermarkWritePeriod
    rollbackDetector.saveWatermarksIfDue(
      keeping: members, at: now.instant, period: period, into: &output)
    let (isExchangeDue, isPingDue) = rollbackDetector.tick(period: configuration.electionTicks)
    for peer in members where isExchangeDue && supportsWatermarks(peer) {
      exchangeWatermarks(with: peer)
      guard isPingDue else { continue }
      output.send(.ping(UInt64(bitPattern: now.instant.nanoseconds)), to: peer)
    }
  }

  mutating func exchangeWatermarks(with peer: NodeID) {
    guard supportsWatermarks(peer) else { return }
    let index = min(raft.commitIndex, raft.durableIndex)
    output.send(rollbackDetector.makeWatermarksFrame(for: peer, index: index), to: peer)
  }

  private func supportsWatermarks(_ peer: NodeID) -> Bool {
    guard peer != configuration.id else { return false }
    return rollbackDetector.hasWatermark(of: peer)
      || publishedRecord(of: peer)?.format ?? 1 >= RollbackDetector.format
  }

  mutating func receivePong(_ sent: UInt64, from peer: NodeID) {
    let (nanoseconds, isForged) = now.instant.nanoseconds.subtractingReportingOverflow(
      Int64(bitPattern: sent))
    guard !isForged, nanoseconds >= 0 else { return }
    output.report(.roundTrip(to: peer, .nanoseconds(nanoseconds)))
  }

  /// Proposes a new member ID for a member that has stopped with outdated data and requested one.
  mutating func proposeReplacement(of id: NodeID) {
    guard id != configuration.id, membership.memberList[id] != nil, raft.leader != nil,
      !systemProposals.isPending(.replacement, pendingWrites)
    else { return }
    var change = MemberChange(.replace, Member(id: id.value))
    change.replacementID = random.next() | 1
    guard isSupportedByAllMembers(change) else { return }
    proposeSystemWrite(.replacement, .memberChange, change.encoded, as: .store)
  }
}
