import Base
import EtcdAPI
import KVStore
import Raft

/// The cluster as its leader sees it: it judges changes of the roster, and says which configuration
/// comes next.
///
/// A new voter is a learner of Raft until it has started and caught up. So adding one never costs
/// the quorum, not even under a wrong address.
struct MemberVetting {
  var roster: MemberList
  /// Those that vote in Raft's configuration now.
  var voters: [NodeID]
  /// These have published their names.
  var started: Set<NodeID>
  /// The leader, and those that answer it.
  var alive: Set<NodeID>
  /// These have nearly all of the log.
  var caughtUp: Set<NodeID>
  var learnersMax: Int

  /// Far more than Raft serves well, and fewer than a configuration can name.
  static let membersMax = 32
  /// So many of the latest removals may still be under way somewhere.
  private static let removedURLsKept = 8

  /// Returns the roster that follows from a change. The rules are those of etcd's
  /// `--strict-reconfig-check`.
  func roster(after change: MemberChange) throws(MemberRefusal) -> MemberList {
    var (members, removed) = (roster.members, roster.removed)
    let place = members.firstIndex { $0.id == change.member.id }
    switch (change.action, place) {
    case (.add, _):
      try checkAddition(of: change.member)
      members.append(change.member)
    case (.remove, let place?), (.replace, let place?):
      try checkRemoval(of: change.id)
      let gone = members.remove(at: place)
      removed.append(gone)
      for old in removed.indices.dropLast(Self.removedURLsKept) { removed[old].peerURLs = [] }
      guard change.action == .replace else { break }
      var successor = Member()
      successor.id = change.successor
      (successor.peerURLs, successor.isLearner) = (gone.peerURLs, gone.isLearner)
      try checkID(of: successor)
      members.append(successor)
    case (.update, let place?):
      try checkURLs(of: change.member)
      members[place].peerURLs = change.member.peerURLs
    case (.promote, let place?):
      guard members[place].isLearner else { throw .notLearner }
      guard isReady(change.id) else { throw .learnerNotReady }
      guard hasMajority(of: keptVoters + [change.id]) else { throw .unhealthy }
      members[place].isLearner = false
    case (.remove, nil), (.update, nil), (.promote, nil), (.replace, nil): throw .notFound
    }
    return MemberList(version: roster.version + 1, members: members, removed: removed)
  }

  /// The configuration that the roster calls for by now; nil where it would have no quorum.
  var nextConfiguration: ClusterConfiguration? {
    let next = roster.voters.filter { voters.contains($0) || isReady($0) }
    guard hasMajority(of: next) else { return nil }
    let learners = roster.members.map { NodeID($0.id) }.filter { !next.contains($0) }
    return ClusterConfiguration(voters: next, learners: learners)
  }

  private func checkID(of member: Member) throws(MemberRefusal) {
    let id = NodeID(member.id)
    guard id.value != 0, roster[id] == nil, !roster.hasRemoved(id) else { throw .idExists }
  }

  private func checkAddition(of member: Member) throws(MemberRefusal) {
    try checkID(of: member)
    try checkURLs(of: member)
    guard roster.members.count < Self.membersMax else { throw .tooManyMembers }
    if member.isLearner {
      guard roster.members.count(where: \.isLearner) < learnersMax else { throw .tooManyLearners }
    } else if roster.voters.count > 1 {
      let next = roster.voters + [NodeID(member.id)]
      guard next.count(where: started.contains) > next.count / 2 else { throw .notEnoughStarted }
      guard hasMajority(of: next) else { throw .unhealthy }
    }
  }

  private func checkRemoval(of id: NodeID) throws(MemberRefusal) {
    guard voters.contains(id) else { return }
    let rest = keptVoters.filter { $0 != id }
    guard !rest.isEmpty else { throw .notEnoughStarted }
    guard hasMajority(of: rest) else { throw .unhealthy }
  }

  private func checkURLs(of member: Member) throws(MemberRefusal) {
    let taken = roster.members.filter { $0.id != member.id }.flatMap(\.peerURLs)
    if member.peerURLs.contains(where: taken.contains) { throw .peerURLsExist }
  }

  private var keptVoters: [NodeID] { voters.filter { roster[$0] != nil } }

  private func isReady(_ id: NodeID) -> Bool {
    started.contains(id) && alive.contains(id) && caughtUp.contains(id)
  }

  private func hasMajority(of voters: [NodeID]) -> Bool {
    voters.count(where: alive.contains) > voters.count / 2
  }
}
