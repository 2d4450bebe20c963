import Base

extension RaftNode {
  /// Starts a change to the voters and learners of `target`. A change of voters uses joint
  /// consensus (Raft §6), which the leader leaves automatically once it is committed. Throws if
  /// nothing was appended. Traps if `target` has no voters or is joint.
  public mutating func proposeConfiguration(
    _ target: ClusterConfiguration, into effects: inout [RaftEffect]
  ) throws(ProposalError) -> EntryID {
    precondition(!target.voters.isEmpty && !target.isJoint, "not a configuration to arrive at")
    guard role == .leader else { throw .notLeader(leader: leader) }
    guard leadership.transfer == nil else { throw .transferring }
    let current = log.configuration
    guard hasCommittedInTerm, !current.isJoint, log.configurationIndex <= commitIndex else {
      throw .configurationPending
    }
    let newConfiguration =
      target.voters == current.voters
      ? target
      : ClusterConfiguration(
        voters: target.voters, outgoing: current.voters, learners: target.learners)
    return appendAsLeader(newConfiguration.encoded(), kind: .configuration, into: &effects)
  }

  /// Updates the tracked peers, because a configuration takes effect as soon as it is appended
  /// (Raft §6).
  mutating func handleConfigurationAppended() {
    let oldProgress = leadership.progress
    leadership.progress = log.configuration.members.filter { $0 != id }.map { peer in
      oldProgress.first { $0.id == peer }
        ?? Progress(id: peer, next: log.last.index, isActive: true)
    }
    if let target = leadership.transfer?.target, !log.configuration.isVoter(target) {
      leadership.transfer = nil
    }
  }

  /// Once the latest configuration is committed, leaves joint consensus, or steps down if this node
  /// is no longer a voter (Raft §6).
  mutating func handleConfigurationCommitted(into effects: inout [RaftEffect]) {
    guard role == .leader, log.configurationIndex <= commitIndex else { return }
    let current = log.configuration
    if current.isJoint {
      let target = ClusterConfiguration(voters: current.voters, learners: current.learners)
      _ = appendAsLeader(target.encoded(), kind: .configuration, into: &effects)
    } else if !current.isVoter(id) {
      becomeFollower(term: hardState.term, leader: nil, into: &effects)
    }
  }
}
