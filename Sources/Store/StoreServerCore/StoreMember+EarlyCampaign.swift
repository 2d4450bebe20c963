import Base
import Raft

/// A member that has just started asks for votes at once, and again whenever a peer appears.
///
/// Raft would wait for an election time-out first, so a cluster that was off would be silent for a
/// second or two. A pre-vote disturbs no leader (thesis §9.6), so asking early costs nothing.
struct EarlyCampaign {
  /// Once the term is a later one, somebody's election is under way, and must not be disturbed.
  let term: Term
  let end: Instant
}

extension StoreMember {
  mutating func startEarlyCampaign() {
    let timeout = configuration.electionTimeout
    earlyCampaign = EarlyCampaign(term: raft.term, end: now.instant + timeout)
    campaignEarly()
  }

  mutating func campaignEarly() {
    guard let early = earlyCampaign else { return }
    guard raft.leader == nil, raft.term == early.term, now.instant < early.end else {
      return earlyCampaign = nil
    }
    stepRaft(.campaign)
  }
}
