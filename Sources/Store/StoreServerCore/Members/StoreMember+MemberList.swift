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
  public var reportedMemberList: MemberList {
    var memberList = keySpace.memberList ?? membership.memberList
    memberList.members = memberList.members.map { entry in
      var member = entry
      let published = publishedRecord(of: NodeID(entry.id))?.member
      member.name = published?.name ?? ""
      member.clientURLs = published?.clientURLs ?? []
      // Until there is a roster, each member says itself where it is.
      if memberList.version == 0, let published { member.peerURLs = published.peerURLs }
      return member
    }
    return memberList
  }

  var isLearner: Bool { membership.memberList[configuration.id]?.isLearner ?? false }

  /// Returns what a member has published of itself.
  func publishedRecord(of id: NodeID) -> MemberRecord? {
    let published = keySpace.memberAttributes.first { $0.member == id }
    return published.flatMap { MemberRecord(decoding: $0.record) }
  }

  /// Returns the newest format of the log that a member is known to know.
  func format(of id: NodeID) -> UInt64 {
    // The one that judges may be asked before it has published itself.
    if id == configuration.id, id == raft.leader || membership.memberList.members.count == 1 {
      return configuration.format
    }
    // A successor that has not started must not hold the others back. Its program is a new one,
    // since the first release cannot join.
    return publishedRecord(of: id)?.format
      ?? (membership.memberList.version > 0 ? configuration.format : 1)
  }

  /// Whether every member can read a command of this kind.
  func isSupportedByAllMembers(_ kind: KVCommand.Kind) -> Bool {
    reportedMemberList.members.allSatisfy { format(of: NodeID($0.id)) >= kind.format }
  }

  /// Whether all other members can replicate a request above `legacyRequestBytesCeiling`. A member
  /// that was added and has not started yet is assumed to run this release.
  var peersAcceptLargeFrames: Bool {
    membership.memberList.members.map { NodeID($0.id) }.allSatisfy {
      $0 == configuration.id
        || publishedRecord(of: $0)?.acceptsLargeFrames ?? (membership.memberList.version > 0)
    }
  }

  /// Takes a roster that a peer has applied. A member that was away would otherwise not know its
  /// leader, if that one has joined since.
  mutating func adoptMemberList(from memberList: MemberList) {
    guard memberList.version > membership.memberList.version else { return }
    membership.memberList = memberList
    membership.isChanged = true
  }

  /// Tells a peer the roster. Where one exists, every member knows its format.
  mutating func sendMemberList(to peer: NodeID) {
    if membership.memberList.version > 0 { send(.memberList(membership.memberList), to: peer) }
  }

  mutating func advanceMembership() {
    if membership.isChanged {
      membership.isChanged = false
      updatePeers()
      membership.commonFormat =
        membership.memberList.members.map { format(of: NodeID($0.id)) }.min() ?? 1
      reconcileRaftConfiguration()
    }
    if !membership.pendingChanges.isEmpty { respondToPendingChanges() }
  }

  // MARK: - Every member

  private mutating func updatePeers() {
    let before = membership.peers
    let peers = recomputePeers()
    guard peers != before else { return }
    for id in peers.removed where !before.removed.contains(id) && id != configuration.id {
      send(.removed, to: id)
    }
    effects.append(.peers(peers))
    guard peers.memberList.version > before.memberList.version else { return }
    for member in peers.members where member.id != configuration.id.value {
      sendMemberList(to: NodeID(member.id))
    }
  }

  /// Brings `membership.peers` up to date with what is applied and known, and returns them.
  @discardableResult
  mutating func recomputePeers() -> Peers {
    if let memberList = keySpace.memberList, memberList.version > membership.memberList.version {
      membership.memberList = memberList
    }
    for (index, member) in membership.memberList.members.enumerated() where member.name.isEmpty {
      membership.memberList.members[index].name =
        publishedRecord(of: NodeID(member.id))?.member.name ?? ""
    }
    // Until the configuration without it is committed, an election may still need a removed one.
    let applied = membership.configuration.members
    let removed = applied.isEmpty ? [] : (keySpace.memberList?.removed ?? []).map { NodeID($0.id) }
    var peers = Peers(
      memberList: membership.memberList, removed: removed.filter { !applied.contains($0) })
    let counted = (applied + raft.configuration.members).filter { !peers.removed.contains($0) }
    peers.pendingRemoval = membership.memberList.removed.filter { counted.contains(NodeID($0.id)) }
    if peers.removed.contains(configuration.id) { membership.isRemoved = true }
    membership.peers = peers
    return peers
  }

  // MARK: - The leader

  /// Proposes the next configuration on the way to the roster.
  private mutating func reconcileRaftConfiguration() {
    // With its clock a leader has applied all that its predecessors did to the roster.
    guard keySpace.memberList != nil, clusterClock != nil else { return }
    let validator = validator
    // A leader that removed itself would leave the others to wait for an election.
    guard validator.memberList[configuration.id] != nil else { return transferLeadership() }
    guard let next = validator.nextConfiguration, next != raft.configuration else { return }
    var raftEffects: [RaftEffect] = []
    do throws(ProposalError) {
      _ = try raft.proposeConfiguration(next, into: &raftEffects)
    } catch {
      // The change before this one is under way, and the next tick tries again.
      return
    }
    perform(raftEffects)
  }

  var validator: MembershipValidator {
    // etcd asks for nine tenths of the log, which of a long one may lack hours.
    let allowedLag = min(raft.commitIndex.value / 10, 1_000)
    let since = now.instant + (.zero - configuration.heartbeat * (configuration.electionTicks / 2))
    let alive = raft.progress.filter { membership.liveness.isAlive($0, since: since) }
    var memberList = reportedMemberList
    for index in memberList.members.indices { memberList.members[index].clientURLs = [] }
    return MembershipValidator(
      memberList: memberList, voters: raft.configuration.voters,
      started: Set(keySpace.memberAttributes.map(\.member)),
      alive: Set(alive.map(\.id) + [configuration.id]),
      caughtUp: Set(
        alive.filter { $0.match.value + allowedLag >= raft.commitIndex.value }.map(\.id)),
      learnersMax: configuration.limits.learnersMax)
  }

  /// Hands leadership to the voter that holds most of the log; nothing where this member does not
  /// lead or is alone.
  mutating func transferLeadership() {
    let candidates = raft.progress.filter { peer in
      raft.configuration.isVoter(peer.id) && peer.isActive && membership.memberList[peer.id] != nil
    }
    guard !raft.isTransferring, let best = candidates.max(by: { $0.match < $1.match }) else {
      return
    }
    stepRaft(.transferLeadership(to: best.id))
  }
}
