import Base
import EtcdAPI
public import KVStore
import Raft

/// Keeps the peers and Raft's configuration in step with the roster.
extension StoreMember {
  /// The members that this one talks to; `MemberEffect.peers` tells of each change.
  public var peers: Peers { membership.peers }

  /// The members as MemberList shows them. One that has not published itself has no name and no
  /// client URLs, as etcd's that never started.
  public var listedRoster: MemberList {
    var roster = keySpace.roster ?? membership.known
    roster.members = roster.members.map { entry in
      var member = entry
      let published = record(of: NodeID(entry.id))?.member
      member.name = published?.name ?? ""
      member.clientURLs = published?.clientURLs ?? []
      // Until there is a roster, each member says itself where it is.
      if roster.version == 0, let published { member.peerURLs = published.peerURLs }
      return member
    }
    return roster
  }

  var isLearner: Bool { membership.known[configuration.id]?.isLearner ?? false }

  /// Returns what a member has published of itself.
  func record(of id: NodeID) -> MemberRecord? {
    let published = keySpace.memberAttributes.first { $0.member == id }
    return published.flatMap { MemberRecord(decoding: $0.record) }
  }

  /// Returns the newest format of the log that a member is known to know.
  func format(of id: NodeID) -> UInt64 {
    // The one that judges may be asked before it has published itself.
    if id == configuration.id, id == raft.leader || membership.known.members.count == 1 {
      return configuration.format
    }
    // A successor that has not started must not hold the others back. Its program is a new one,
    // since the first release cannot join.
    return record(of: id)?.format ?? (membership.known.version > 0 ? configuration.format : 1)
  }

  /// Whether every member can read a command of this kind.
  func isUnderstood(_ kind: Command.Kind) -> Bool {
    listedRoster.members.allSatisfy { format(of: NodeID($0.id)) >= kind.format }
  }

  /// Whether all other members can replicate a request above `formerRequestBytesCeiling`. A member
  /// that was added and has not started yet is assumed to run this release.
  var peersAcceptLargeFrames: Bool {
    membership.known.members.map { NodeID($0.id) }.allSatisfy {
      $0 == configuration.id || record(of: $0)?.acceptsLargeFrames ?? (membership.known.version > 0)
    }
  }

  /// Takes a roster that a peer has applied. A member that was away would otherwise not know its
  /// leader, if that one has joined since.
  mutating func hear(of roster: MemberList) {
    guard roster.version > membership.known.version else { return }
    membership.known = roster
    membership.isChanged = true
  }

  /// Tells a peer the roster. Where one exists, every member knows its format.
  mutating func shareRoster(with peer: NodeID) {
    if membership.known.version > 0 { send(.roster(membership.known), to: peer) }
  }

  mutating func advanceMembership() {
    if membership.isChanged {
      membership.isChanged = false
      reviewPeers()
      membership.commonFormat =
        membership.known.members.map { format(of: NodeID($0.id)) }.min() ?? 1
      followRoster()
    }
    if !membership.awaited.isEmpty { answerAwaitedChanges() }
  }

  // MARK: - Every member

  private mutating func reviewPeers() {
    let before = membership.peers
    let peers = findPeers()
    guard peers != before else { return }
    for id in peers.dismissed where !before.dismissed.contains(id) && id != configuration.id {
      send(.dismissed, to: id)
    }
    effects.append(.peers(peers))
    guard peers.roster.version > before.roster.version else { return }
    for member in peers.members where member.id != configuration.id.value {
      shareRoster(with: NodeID(member.id))
    }
  }

  /// Brings `membership.peers` up to date with what is applied and known, and returns them.
  @discardableResult
  mutating func findPeers() -> Peers {
    if let roster = keySpace.roster, roster.version > membership.known.version {
      membership.known = roster
    }
    for (place, member) in membership.known.members.enumerated() where member.name.isEmpty {
      membership.known.members[place].name = record(of: NodeID(member.id))?.member.name ?? ""
    }
    // Until the configuration without it is committed, an election may still need a removed one.
    let applied = membership.configuration.members
    let gone = applied.isEmpty ? [] : (keySpace.roster?.removed ?? []).map { NodeID($0.id) }
    var peers = Peers(roster: membership.known, dismissed: gone.filter { !applied.contains($0) })
    let counted = (applied + raft.configuration.members).filter { !peers.dismissed.contains($0) }
    peers.leaving = membership.known.removed.filter { counted.contains(NodeID($0.id)) }
    if peers.dismissed.contains(configuration.id) { membership.isDismissed = true }
    membership.peers = peers
    return peers
  }

  // MARK: - The leader

  /// Proposes the next configuration on the way to the roster.
  private mutating func followRoster() {
    // With its clock a leader has applied all that its predecessors did to the roster.
    guard keySpace.roster != nil, clock != nil else { return }
    let vetting = vetting
    // A leader that removed itself would leave the others to wait for an election.
    guard vetting.roster[configuration.id] != nil else { return handOver() }
    guard let next = vetting.nextConfiguration, next != raft.configuration else { return }
    var list: [RaftEffect] = []
    do throws(ProposalError) {
      _ = try raft.proposeConfiguration(next, into: &list)
    } catch {
      // The change before this one is under way, and the next tick tries again.
      return
    }
    perform(list)
  }

  var vetting: MemberVetting {
    // etcd asks for nine tenths of the log, which of a long one may lack hours.
    let slack = min(raft.commitIndex.value / 10, 1_000)
    let since = now.instant + (.zero - configuration.heartbeat * (configuration.electionTicks / 2))
    let alive = raft.progress.filter { membership.liveness.isAlive($0, since: since) }
    var roster = listedRoster
    for place in roster.members.indices { roster.members[place].clientURLs = [] }
    return MemberVetting(
      roster: roster, voters: raft.configuration.voters,
      started: Set(keySpace.memberAttributes.map(\.member)),
      alive: Set(alive.map(\.id) + [configuration.id]),
      caughtUp: Set(alive.filter { $0.match.value + slack >= raft.commitIndex.value }.map(\.id)),
      learnersMax: configuration.limits.learnersMax)
  }

  /// Hands leadership to the voter that holds most of the log; nothing where this member does not
  /// lead or is alone.
  mutating func handOver() {
    let heirs = raft.progress.filter { peer in
      raft.configuration.isVoter(peer.id) && peer.isActive && membership.known[peer.id] != nil
    }
    guard !raft.isTransferring, let best = heirs.max(by: { $0.match < $1.match }) else { return }
    advance(.transferLeadership(to: best.id))
  }
}
