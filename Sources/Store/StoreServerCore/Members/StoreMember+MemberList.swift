import Base
import EtcdAPI
public import KVStore
import Raft

/// Keeps the peers and the Raft configuration in sync with the member list.
extension StoreMember {
  /// The current peers. `MemberEffect.peers` reports each change.
  public var peers: PeerSet { membership.peers }

  /// The members as MemberList reports them. As in etcd, a member that has not published its
  /// attributes has no name and no client URLs.
  public var reportedMemberList: MemberList {
    var memberList = keySpace.memberList ?? membership.memberList
    memberList.members = memberList.members.map { entry in
      var member = entry
      let published = publishedRecord(of: NodeID(entry.id))?.member
      member.name = published?.name ?? ""
      member.clientURLs = published?.clientURLs ?? []
      // Until there is a replicated member list, each member publishes its own peer URLs.
      if memberList.version == 0, let published { member.peerURLs = published.peerURLs }
      return member
    }
    return memberList
  }

  var isLearner: Bool { membership.memberList[configuration.id]?.isLearner ?? false }

  func publishedRecord(of id: NodeID) -> MemberRecord? {
    let published = keySpace.memberAttributes.first { $0.member == id }
    return published.flatMap { MemberRecord(decoding: $0.record) }
  }

  /// Returns the newest log format that a member is known to support.
  func supportedLogFormat(of id: NodeID) -> UInt64 {
    // Use this member's own format directly, because a leader may not have published it yet.
    if id == configuration.id, id == raft.leader || membership.memberList.members.count == 1 {
      return configuration.format
    }
    // An added member that has not started must not block the others.
    return publishedRecord(of: id)?.format
      ?? (membership.memberList.version > 0 ? configuration.format : 1)
  }

  /// Whether every member can decode a command of this kind.
  func isSupportedByAllMembers(_ kind: KVCommand.Kind) -> Bool {
    reportedMemberList.members.allSatisfy { supportedLogFormat(of: NodeID($0.id)) >= kind.format }
  }

  /// Adopts a newer member list from a peer. A member that was offline would otherwise not know a
  /// leader that has joined since.
  mutating func adoptMemberList(from memberList: MemberList) {
    guard memberList.version > membership.memberList.version else { return }
    membership.memberList = memberList
    membership.isChanged = true
  }

  /// Sends the replicated member list to a peer, if there is one. Its existence implies that every
  /// member can decode it.
  mutating func sendMemberList(to peer: NodeID) {
    if membership.memberList.version > 0 {
      output.send(.memberList(membership.memberList), to: peer)
    }
  }

  mutating func updateMembershipState() {
    if membership.isChanged {
      membership.isChanged = false
      updatePeers()
      membership.commonFormat =
        membership.memberList.members.map { supportedLogFormat(of: NodeID($0.id)) }.min() ?? 1
      reconcileRaftConfiguration()
    }
    if !membership.pendingChanges.isEmpty { respondToPendingChanges() }
  }

  // MARK: - Peers

  private mutating func updatePeers() {
    let before = membership.peers
    let peers = recomputePeers()
    guard peers != before else { return }
    for id in peers.removed where !before.removed.contains(id) && id != configuration.id {
      output.send(.removed, to: id)
    }
    output.emit(.peers(peers))
    guard peers.memberList.version > before.memberList.version else { return }
    for member in peers.members where member.id != configuration.id.value {
      sendMemberList(to: NodeID(member.id))
    }
  }

  /// Updates `membership.peers` from the applied state and the latest member list, and returns it.
  @discardableResult mutating func recomputePeers() -> PeerSet {
    if let memberList = keySpace.memberList, memberList.version > membership.memberList.version {
      membership.memberList = memberList
    }
    for (index, member) in membership.memberList.members.enumerated() where member.name.isEmpty {
      membership.memberList.members[index].name =
        publishedRecord(of: NodeID(member.id))?.member.name ?? ""
    }
    // An election may need a removed member until the configuration without it is committed.
    let applied = membership.configuration.members
    let removed = applied.isEmpty ? [] : (keySpace.memberList?.removed ?? []).map { NodeID($0.id) }
    var peers = PeerSet(
      memberList: membership.memberList, removed: removed.filter { !applied.contains($0) })
    let counted = (applied + raft.configuration.members).filter { !peers.removed.contains($0) }
    peers.pendingRemoval = membership.memberList.removed.filter { counted.contains(NodeID($0.id)) }
    if peers.removed.contains(configuration.id) { membership.isRemoved = true }
    membership.peers = peers
    return peers
  }

  // MARK: - Raft configuration

  /// Proposes the next Raft configuration toward the member list, if this member is the leader.
  private mutating func reconcileRaftConfiguration() {
    // A leader has a `clusterClock` only after it has applied all membership changes of earlier
    // leaders.
    guard keySpace.memberList != nil, clusterClock != nil else { return }
    let validator = validator
    // A removed leader transfers leadership first, so that the others need not wait for an
    // election.
    guard validator.memberList[configuration.id] != nil else { return transferLeadership() }
    guard let next = validator.nextConfiguration, next != raft.configuration else { return }
    var raftEffects: [RaftEffect] = []
    do throws(ProposalError) { _ = try raft.proposeConfiguration(next, into: &raftEffects) } catch {
      // The previous change is still in progress. The next tick retries.
      return
    }
    perform(raftEffects)
  }

  var validator: MembershipValidator {
    // etcd considers a member caught up at 90% of the log. In a long log, that may be hours behind,
    // so the lag is also limited to 1,000 entries.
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

  /// Transfers leadership to the most up-to-date voter. Does nothing if this member is not the
  /// leader or has no active peer.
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
