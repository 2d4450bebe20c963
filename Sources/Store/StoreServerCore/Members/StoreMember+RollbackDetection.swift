import Base
import EtcdAPI
import KVStore
import Raft

/// Detects that a member was started from an older copy of its disk.
///
/// Such a member may have lost votes and entries that others rely on. Each member therefore reports
/// a disk watermark to its peers, which send it back as the first frame of a new connection. A
/// member whose disk is behind its watermark stops, and requests a new member ID.
struct RollbackDetector {
  /// This member's disk position at startup.
  let startup: DiskWatermark
  /// The last durable term.
  var durableTerm: Term
  var peerWatermarks: PeerWatermarks
  var ticks = 0
  /// The earliest time of the next write of the watermarks, unless a peer disconnects.
  var nextWrite: Instant

  /// The log format that introduced watermark frames and member replacement.
  static let format: UInt64 = 3
  /// The number of exchanges between two measurements of the round-trip time.
  static let exchangesPerPing = 5
}

extension StoreMember {
  /// Exchanges watermarks once per election timeout.
  mutating func tickRollbackDetector() {
    rollbackDetector.ticks += 1
    if now.instant >= rollbackDetector.nextWrite { saveWatermarks() }
    let (exchanges, remainder) = rollbackDetector.ticks.quotientAndRemainder(
      dividingBy: configuration.electionTicks)
    guard remainder == 0 else { return }
    for peer in membership.memberList.members.map({ NodeID($0.id) }) where supportsWatermarks(peer)
    {
      exchangeWatermarks(with: peer)
      guard exchanges % RollbackDetector.exchangesPerPing == 1 else { continue }
      output.send(.ping(UInt64(bitPattern: now.instant.nanoseconds)), to: peer)
    }
  }

  mutating func exchangeWatermarks(with peer: NodeID) {
    guard supportsWatermarks(peer) else { return }
    let position = DiskPosition(
      term: rollbackDetector.durableTerm, index: min(raft.commitIndex, raft.durableIndex))
    let own = DiskWatermark(incarnation: rollbackDetector.startup.incarnation, position: position)
    output.send(
      .watermarks(
        own, startup: rollbackDetector.startup,
        receiver: rollbackDetector.peerWatermarks[peer] ?? .empty), to: peer)
  }

  private func supportsWatermarks(_ peer: NodeID) -> Bool {
    guard peer != configuration.id else { return false }
    return rollbackDetector.peerWatermarks[peer] != nil
      || publishedRecord(of: peer)?.format ?? 1 >= RollbackDetector.format
  }

  mutating func receive(
    _ watermark: DiskWatermark, startup: DiskWatermark, own: DiskWatermark, from peer: NodeID
  ) {
    guard own.isViolated(by: rollbackDetector.startup) else {
      return rollbackDetector.peerWatermarks.record(watermark, of: peer, startedAt: startup)
    }
    let (acknowledged, actual) = (own.position.index, rollbackDetector.startup.position.index)
    output.stop(
      bootstrapCheck.hasEmptyLog
        ? .alreadyBootstrapped : .rolledBack(acknowledged: acknowledged, actual: actual))
  }

  private mutating func saveWatermarks() {
    guard rollbackDetector.peerWatermarks.isChanged else { return }
    rollbackDetector.nextWrite = now.instant + configuration.limits.watermarkWritePeriod
    let members = membership.memberList.members.map { NodeID($0.id) }
    output.submit(rollbackDetector.peerWatermarks.write(keeping: members), .housekeeping)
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
    var member = Member()
    member.id = id.value
    var change = MemberChange(.replace, member)
    change.replacementID = random.next() | 1
    guard isSupportedByAllMembers(change) else { return }
    proposeSystemWrite(.replacement, .memberChange, change.encoded, as: .store)
  }
}
