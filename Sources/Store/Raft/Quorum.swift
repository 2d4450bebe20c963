public import Base

/// Quorum calculations. A quorum is a majority of the voters, or during joint consensus a majority
/// of both the incoming and the outgoing voters (thesis §4.3).
public enum Quorum {
  public enum VoteResult: Hashable, Sendable {
    case won
    case lost
    /// The missing votes can still decide the election.
    case pending
  }

  /// Returns the highest index that a quorum has reached, or zero if there are no voters.
  public static func committedIndex(
    of configuration: ClusterConfiguration, match: (NodeID) -> LogIndex
  ) -> LogIndex {
    guard !configuration.voters.isEmpty else { return .zero }
    let incoming = majorityIndex(of: configuration.voters, match: match)
    guard !configuration.outgoing.isEmpty else { return incoming }
    return min(incoming, majorityIndex(of: configuration.outgoing, match: match))
  }

  /// Returns the outcome of an election. `vote` returns nil for a voter that has not responded.
  public static func voteResult(
    of configuration: ClusterConfiguration, vote: (NodeID) -> Bool?
  ) -> VoteResult {
    guard !configuration.voters.isEmpty else { return .lost }
    let incoming = majorityVoteResult(of: configuration.voters, vote: vote)
    guard !configuration.outgoing.isEmpty else { return incoming }
    let outgoing = majorityVoteResult(of: configuration.outgoing, vote: vote)
    if incoming == .lost || outgoing == .lost { return .lost }
    return incoming == .won && outgoing == .won ? .won : .pending
  }

  /// Runs for every acknowledgement, so it avoids allocation. It is quadratic, but voters are few.
  private static func majorityIndex(of voters: [NodeID], match: (NodeID) -> LogIndex) -> LogIndex {
    let majority = voters.count / 2 + 1
    var highest = LogIndex.zero
    for voter in voters {
      let index = match(voter)
      guard index > highest else { continue }
      if voters.count(where: { match($0) >= index }) >= majority { highest = index }
    }
    return highest
  }

  private static func majorityVoteResult(of voters: [NodeID], vote: (NodeID) -> Bool?) -> VoteResult
  {
    let majority = voters.count / 2 + 1
    if voters.count(where: { vote($0) == true }) >= majority { return .won }
    return voters.count(where: { vote($0) != false }) >= majority ? .pending : .lost
  }
}
