import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

/// The calls that change members: MemberAdd, MemberRemove, MemberUpdate, MemberPromote, MoveLeader.
extension StoreMember {
  mutating func takeMemberChange(
    _ origin: RequestOrigin, _ method: Method, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    try keySpace.authorize(.administrator, identity)
    let change = try change(askedBy: method, body)
    let needsURLs = change.action == .add || change.action == .update
    if needsURLs, !MemberURL.areValid(change.member.peerURLs) {
      return reply.items.append(.end(origin, .invalidMemberURLs))
    }
    guard isUnderstood(change) else { return reply.items.append(.end(origin, .notCapable)) }
    propose(.memberChange, change.encoded, identity, for: .memberChange(origin, change))
  }

  private mutating func change(
    askedBy method: Method, _ body: Bytes
  ) throws(KVError) -> MemberChange {
    var member = Member()
    if method == .memberAdd {
      let request: MemberAddRequest = try RequestCheck.decode(body)
      member.id = random.next() | 1
      member.peerURLs = request.peerURLs.sorted()
      member.isLearner = request.isLearner
      return MemberChange(.add, member)
    }
    // The requests to remove and to promote are one to update without its URLs.
    let request: MemberUpdateRequest = try RequestCheck.decode(body)
    member.id = request.id
    if method == .memberUpdate { member.peerURLs = request.peerURLs.sorted() }
    let action: MemberChange.Action =
      method == .memberUpdate ? .update : method == .memberRemove ? .remove : .promote
    return MemberChange(action, member)
  }

  /// Whether every member that has to read the change knows its format. One that is being removed
  /// need not, unless it leads: its disk may have been lost before the upgrade.
  func isUnderstood(_ change: MemberChange) -> Bool {
    let needed = change.action == .replace ? Promises.format : Command.Kind.memberChange.format
    let isLeaving = change.action == .remove || change.action == .replace
    return listedRoster.members.map { NodeID($0.id) }.allSatisfy { id in
      (isLeaving && id == change.id && id != raft.leader) || format(of: id) >= needed
    }
  }

  /// Returns the command, with this leader's verdict if it changes members; nil for one that must
  /// not enter the log.
  func vetted(_ command: Command) -> Command? {
    guard command.kind == .memberChange else {
      return command.kind.format == 1 || isUnderstood(command.kind) ? command : nil
    }
    guard var change = try? MemberChange(decoding: command.body) else { return nil }
    // A member was started with an older program since the origin looked.
    guard isUnderstood(change) else { return nil }
    let (vetting, asked) = (vetting, change)
    change.verdict = Result { () throws(MemberRefusal) in try vetting.roster(after: asked) }
    var vetted = command
    vetted.body = change.encoded
    return vetted
  }

  mutating func takeMoveLeader(
    _ origin: RequestOrigin, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    try keySpace.authorize(.administrator, identity)
    let target = NodeID(try RequestCheck.decode(body, as: MoveLeaderRequest.self).targetID)
    guard raft.role == .leader else { return reply.items.append(.end(origin, .notLeader)) }
    guard raft.configuration.voters.contains(target) else {
      return reply.items.append(.end(origin, .badLeaderTransferee))
    }
    advance(.transferLeadership(to: target))
    wait(for: .leader(target), toAnswer: origin)
  }

  // MARK: - Answers

  mutating func wait(for goal: AwaitedChange.Goal, toAnswer origin: RequestOrigin) {
    let deadline = requestDeadline
    membership.awaited.append(AwaitedChange(origin: origin, goal: goal, deadline: deadline))
  }

  mutating func answerAwaitedChanges() {
    let all = membership.awaited
    membership.awaited = []
    for awaited in all {
      if isReached(awaited.goal) {
        let start = reply.buffer.count
        reply.buffer.write(response(to: awaited.goal))
        reply.items.append(.answer(awaited.origin, bytes: start..<reply.buffer.count))
      } else if awaited.deadline <= now.instant {
        reply.items.append(.end(awaited.origin, .timedOut))
      } else {
        membership.awaited.append(awaited)
      }
    }
  }

  /// Whoever was answered may switch a removed member off, and count on a promoted one's vote.
  private func isReached(_ goal: AwaitedChange.Goal) -> Bool {
    let applied = membership.configuration
    switch goal {
    case .leader(let id): return raft.leader == id
    case .change(let change):
      switch change.action {
      case .add, .update: return true
      case .promote: return applied.voters.contains(change.id) && !applied.isJoint
      case .remove, .replace:
        let isOwnEnd = change.id == configuration.id && membership.isDismissed
        return isOwnEnd || !applied.members.contains(change.id)
      }
    }
  }

  private func response(to goal: AwaitedChange.Goal) -> Bytes {
    // etcd's answer to MoveLeader is empty, without even a header.
    guard case .change(let change) = goal else { return MoveLeaderResponse().encoded }
    let list = memberListResponse
    // The answers to the other three calls have the fields of MemberList's.
    guard change.action == .add else { return list.encoded }
    var response = MemberAddResponse()
    (response.header, response.member, response.members) = (
      list.header, change.member, list.members
    )
    return response.encoded
  }

  /// etcd: the header's revision is 0 where no key is touched.
  var memberListResponse: MemberListResponse {
    var header = header
    header.revision = 0
    return MemberListResponse(header: header, members: listedRoster.members)
  }
}
