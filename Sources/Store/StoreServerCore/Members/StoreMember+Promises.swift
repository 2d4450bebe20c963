import Base
import EtcdAPI
import KVStore
import Raft

/// Finds out that a member was started from an older copy of its disk.
///
/// Such a member may have forgotten votes and entries that others count on. So each member tells
/// its peers how far its disk is, and they remind it of that before anything else when it comes
/// back. One whose disk is behind stops, and asks to be replaced under a new id.
struct Promises {
  /// What this member found on its disk at this start.
  let found: Promise
  /// The last term that the log has made durable.
  var durableTerm: Term
  var ledger: PromiseLedger
  var ticks = 0
  /// The ledger is not written before this time, unless a peer leaves.
  var nextWrite: Instant

  /// The format of the log that came with these frames, and with the replacement of a member.
  static let format: UInt64 = 3
  /// So many exchanges go by between two measurements of the round trip.
  static let exchangesPerPing = 5
}

extension StoreMember {
  /// Exchanges promises once in each election time-out.
  mutating func tickPromises() {
    promises.ticks += 1
    if now.instant >= promises.nextWrite { writePromises() }
    let (exchanges, rest) = promises.ticks.quotientAndRemainder(
      dividingBy: configuration.electionTicks)
    guard rest == 0 else { return }
    for peer in membership.known.members.map({ NodeID($0.id) }) where takesPromises(peer) {
      exchangePromises(with: peer)
      guard exchanges % Promises.exchangesPerPing == 1 else { continue }
      send(.ping(UInt64(bitPattern: now.instant.nanoseconds)), to: peer)
    }
  }

  mutating func exchangePromises(with peer: NodeID) {
    guard takesPromises(peer) else { return }
    let position = DiskPosition(
      term: promises.durableTerm, index: min(raft.commitIndex, raft.durableIndex))
    let own = Promise(start: promises.found.start, position: position)
    send(.promises(own, found: promises.found, yours: promises.ledger[peer] ?? .empty), to: peer)
  }

  private func takesPromises(_ peer: NodeID) -> Bool {
    guard peer != configuration.id else { return false }
    return promises.ledger[peer] != nil || record(of: peer)?.format ?? 1 >= Promises.format
  }

  mutating func receive(_ promise: Promise, found: Promise, own: Promise, from peer: NodeID) {
    guard own.isBroken(by: promises.found) else {
      return promises.ledger.note(promise, of: peer, whoFound: found)
    }
    let (had, has) = (own.position.index, promises.found.position.index)
    stop(introduction.isNewborn ? .alreadyBootstrapped : .rolledBack(had: had, has: has))
  }

  private mutating func writePromises() {
    guard promises.ledger.isChanged else { return }
    promises.nextWrite = now.instant + configuration.limits.promisesWritePeriod
    let members = membership.known.members.map { NodeID($0.id) }
    submit(promises.ledger.write(keeping: members), .housekeeping)
  }

  mutating func receivePong(_ sent: UInt64, from peer: NodeID) {
    let (nanoseconds, isForged) = now.instant.nanoseconds.subtractingReportingOverflow(
      Int64(bitPattern: sent))
    guard !isForged, nanoseconds >= 0 else { return }
    effects.append(.report(.roundTrip(to: peer, .nanoseconds(nanoseconds))))
  }

  /// Proposes a successor for a member that has stopped with an older disk, and asks for that.
  mutating func proposeReplacement(of id: NodeID) {
    guard id != configuration.id, membership.known[id] != nil, raft.leader != nil,
      !own.isPending(.replacement, pending)
    else { return }
    var member = Member()
    member.id = id.value
    var change = MemberChange(.replace, member)
    change.successor = random.next() | 1
    guard isUnderstood(change) else { return }
    proposeOwn(.replacement, .memberChange, change.encoded, as: .store)
  }
}
