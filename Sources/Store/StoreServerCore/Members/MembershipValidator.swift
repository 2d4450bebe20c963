import Base
import EtcdAPI
import KVStore
import Raft

/// Validates membership changes and determines the next Raft configuration, from what the leader
/// knows about the members.
///
/// A new voter is a Raft learner until it has started and caught up. Adding one therefore never
/// loses the quorum, even with a wrong address.
struct MembershipValidator {
  var memberList: MemberList
  var voters: [NodeID]
  /// The members that have published their names.
  var started: Set<NodeID>
  /// The leader and the members that respond to it.
  var alive: Set<NodeID>
  /// The members that have nearly all of the log.
  var caughtUp: Set<NodeID>
  var learnersMax: Int

  /// The maximum number of members: far more than Raft handles well, and fewer than a configuration
  /// can encode.
  static let membersMax = 32
  /// The number of removed members whose URLs are kept, as their removal may be in progress.
  private static let removedURLsMax = 8

  /// Returns the member list after a change. The rules are those of etcd's
  /// `--strict-reconfig-check`.
  func memberList(after change: MemberChange) throws(MemberChangeError) -> MemberList {
    var (members, removed) = (memberList.members, memberList.removed)
    let index = members.firstIndex { $0.id == change.member.id }
    switch (change.action, index) {
    case (.add, _):
      try checkAddition(of: change.member)
      members.append(change.member)
    case (.remove, let index?), (.replace, let index?):
      try checkRemoval(of: change.id)
      let removedMember = members.remove(at: index)
      removed.append(removedMember)
      for old in removed.indices.dropLast(Self.removedURLsMax) { removed[old].peerURLs = [] }
      guard change.action == .replace else { break }
      let successor = Member(
        id: change.replacementID, peerURLs: removedMember.peerURLs,
        isLearner: removedMember.isLearner)
      try checkID(of: successor)
      members.append(successor)
    case (.update, let index?):
      try checkURLs(of: change.member)
      members[index].peerURLs = change.member.peerURLs
    case (.promote, let index?):
      guard members[index].isLearner else { throw .notLearner }
      guard isReady(change.id) else { throw .learnerNotReady }
      guard hasMajority(of: remainingVoters + [change.id]) else { throw .unhealthy }
      members[index].isLearner = false
    case (.remove, nil), (.update, nil), (.promote, nil), (.replace, nil): throw .notFound
    }
    return MemberList(version: memberList.version + 1, members: members, removed: removed)
  }

  /// The Raft configuration that the member list currently requires, or nil if it would have no
  /// quorum.
  var nextConfiguration: ClusterConfiguration? {
    let next = memberList.voters.filter { voters.contains($0) || isReady($0) }
    guard hasMajority(of: next) else { return nil }
    let learners = memberList.members.map { NodeID($0.id) }.filter { !next.contains($0) }
    return ClusterConfiguration(voters: next, learners: learners)
  }

  private func checkID(of member: Member) throws(MemberChangeError) {
    let id = NodeID(member.id)
    guard id.value != 0, memberList[id] == nil, !memberList.hasRemoved(id) else { throw .idExists }
  }

  private func checkAddition(of member: Member) throws(MemberChangeError) {
    try checkID(of: member)
    try checkURLs(of: member)
    guard memberList.members.count < Self.membersMax else { throw .tooManyMembers }
    if member.isLearner {
      guard memberList.members.count(where: \.isLearner) < learnersMax else {
        throw .tooManyLearners
      }
    } else if memberList.voters.count > 1 {
      let next = memberList.voters + [NodeID(member.id)]
      guard next.count(where: started.contains) > next.count / 2 else { throw .notEnoughStarted }
      guard hasMajority(of: next) else { throw .unhealthy }
    }
  }

  private func checkRemoval(of id: NodeID) throws(MemberChangeError) {
    guard voters.contains(id) else { return }
    let remaining = remainingVoters.filter { $0 != id }
    guard !remaining.isEmpty else { throw .notEnoughStarted }
    guard hasMajority(of: remaining) else { throw .unhealthy }
  }

  private func checkURLs(of member: Member) throws(MemberChangeError) {
    let usedURLs = memberList.members.filter { $0.id != member.id }.flatMap(\.peerURLs)
    if member.peerURLs.contains(where: usedURLs.contains) { throw .peerURLsExist }
  }

  private var remainingVoters: [NodeID] { voters.filter { memberList[$0] != nil } }

  private func isReady(_ id: NodeID) -> Bool {
    started.contains(id) && alive.contains(id) && caughtUp.contains(id)
  }

  private func hasMajority(of voters: [NodeID]) -> Bool {
    voters.count(where: alive.contains) > voters.count / 2
  }
}
