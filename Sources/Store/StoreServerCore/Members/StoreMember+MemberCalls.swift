import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

/// The methods that change the membership: MemberAdd, MemberRemove, MemberUpdate, MemberPromote and
/// MoveLeader.
extension StoreMember {
  mutating func handleMemberChange(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    try keySpace.authorize(.administrator, identity)
    let change = try decodeChange(requestedBy: method, body)
    let needsURLs = change.action == .add || change.action == .update
    if needsURLs, !MemberURL.areValidPeerURLs(change.member.peerURLs) {
      return output.endCall(origin, .invalidMemberURLs)
    }
    guard isSupportedByAllMembers(change) else { return output.endCall(origin, .notCapable) }
    propose(.memberChange, change.encoded, identity, for: .memberChange(origin, change))
  }

  private mutating func decodeChange(
    requestedBy method: RPCMethod, _ body: Bytes
  ) throws(KVError) -> MemberChange {
    if method == .memberAdd {
      let request: MemberAddRequest = try RequestValidator.decode(body)
      let member = Member(
        id: random.next() | 1, peerURLs: request.peerURLs.sorted(), isLearner: request.isLearner)
      return MemberChange(.add, member)
    }
    // Remove and promote requests are encoded like an update request without URLs.
    let request: MemberUpdateRequest = try RequestValidator.decode(body)
    guard method == .memberUpdate else {
      return MemberChange(method == .memberRemove ? .remove : .promote, Member(id: request.id))
    }
    return MemberChange(.update, Member(id: request.id, peerURLs: request.peerURLs.sorted()))
  }

  /// Whether every member that must apply the change supports its format. A member that is being
  /// removed is exempt unless it is the leader, because its disk may have been lost before the
  /// upgrade.
  func isSupportedByAllMembers(_ change: MemberChange) -> Bool {
    let needed =
      change.action == .replace ? RollbackDetector.format : KVCommand.Kind.memberChange.format
    let isLeaving = change.action == .remove || change.action == .replace
    return reportedMemberList.members.map { NodeID($0.id) }.allSatisfy { id in
      (isLeaving && id == change.id && id != raft.leader) || supportedLogFormat(of: id) >= needed
    }
  }

  /// Returns the command, with the result of the leader's validation if it is a membership change.
  /// Returns nil if it must not enter the log.
  func validatedForProposal(_ command: KVCommand) -> KVCommand? {
    guard command.kind == .memberChange else {
      return command.kind.format == 1 || isSupportedByAllMembers(command.kind) ? command : nil
    }
    guard var change = try? MemberChange(decoding: command.body) else { return nil }
    // Check again, because a member may have restarted with an older release after the member that
    // received the request checked.
    guard isSupportedByAllMembers(change) else { return nil }
    let (validator, requested) = (validator, change)
    change.decision = Result { () throws(MemberChangeError) in
      try validator.memberList(after: requested)
    }
    var validated = command
    validated.body = change.encoded
    return validated
  }

  mutating func handleMoveLeader(
    _ origin: RequestOrigin, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    try keySpace.authorize(.administrator, identity)
    let target = NodeID(try RequestValidator.decode(body, as: MoveLeaderRequest.self).targetID)
    guard raft.role == .leader else { return output.endCall(origin, .notLeader) }
    guard raft.configuration.voters.contains(target) else {
      return output.endCall(origin, .badLeaderTransferee)
    }
    stepRaft(.transferLeadership(to: target))
    addPendingChange(for: .leader(target), respondingTo: origin)
  }

  // MARK: - Responses

  mutating func addPendingChange(
    for goal: PendingMembershipChange.RequestedChange, respondingTo origin: RequestOrigin
  ) {
    membership.pendingChanges.append(
      PendingMembershipChange(origin: origin, goal: goal, deadline: requestDeadline))
  }

  mutating func respondToPendingChanges() {
    for pendingChange in exchange(&membership.pendingChanges, with: []) {
      if hasTakenEffect(pendingChange.goal) {
        let start = output.reply.buffer.count
        output.reply.buffer.write(response(to: pendingChange.goal))
        output.respond(to: pendingChange.origin, from: start)
      } else if pendingChange.deadline <= now.instant {
        output.endCall(pendingChange.origin, .timedOut)
      } else {
        membership.pendingChanges.append(pendingChange)
      }
    }
  }

  /// Whether the change has taken effect. After the response, the client may shut down a removed
  /// member or rely on a promoted member's vote.
  private func hasTakenEffect(_ goal: PendingMembershipChange.RequestedChange) -> Bool {
    let applied = membership.configuration
    switch goal {
    case .leader(let id): return raft.leader == id
    case .change(let change):
      switch change.action {
      case .add, .update: return true
      case .promote: return applied.voters.contains(change.id) && !applied.isJoint
      case .remove, .replace:
        let isOwnRemoval = change.id == configuration.id && membership.isRemoved
        return isOwnRemoval || !applied.members.contains(change.id)
      }
    }
  }

  private func response(to goal: PendingMembershipChange.RequestedChange) -> Bytes {
    // etcd's response to MoveLeader is empty, without even a header.
    guard case .change(let change) = goal else { return MoveLeaderResponse().encoded }
    let list = memberListResponse
    // The responses to remove, update and promote have the same fields as that of MemberList.
    guard change.action == .add else { return list.encoded }
    let added = MemberAddResponse(header: list.header, member: change.member, members: list.members)
    return added.encoded
  }

  /// The response to MemberList. As in etcd, the header's revision is 0 because no key is accessed.
  var memberListResponse: MemberListResponse {
    var header = header
    header.revision = 0
    return MemberListResponse(header: header, members: reportedMemberList.members)
  }
}
