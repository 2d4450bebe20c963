import Base
import Raft

/// The state of campaigning at startup: a member starts a pre-vote immediately, and again whenever
/// a peer connects.
///
/// Raft would first wait for an election timeout, which would delay a restarted cluster by a second
/// or two. A pre-vote does not disrupt an existing leader (thesis §9.6), so campaigning early is
/// safe.
struct StartupElection {
  /// The term at startup. A later term means that an election is in progress and must not be
  /// disrupted.
  let term: Term
  let end: Instant
}

extension StoreMember {
  mutating func beginStartupElection() {
    let timeout = configuration.electionTimeout
    earlyCampaign = StartupElection(term: raft.term, end: now.instant + timeout)
    campaignDuringStartup()
  }

  mutating func campaignDuringStartup() {
    guard let early = earlyCampaign else { return }
    guard raft.leader == nil, raft.term == early.term, now.instant < early.end else {
      return earlyCampaign = nil
    }
    stepRaft(.campaign)
  }
}
