/// The steps of `keelson up --server`, after the host has fetched the current server list.
public enum HostReconnectionPlan {
  public enum Step: Hashable, Sendable {
    case stopHost
    /// Fetches the server list again, because the host agent may have overwritten it with the old
    /// list before it stopped.
    case fetchServers
    case moveMemberDataAside
    /// Restarts the host agent, and the processes that have the old server addresses.
    case restartComponents
    /// Fails if the host agent has saved the list of old servers, which are still running.
    case checkServers
  }

  /// `member` is nil if the host has no member, or if the store has no other one.
  public static func steps(member: StoreMemberJoinPlan?) -> [Step] {
    guard let member, member.entry == nil else { return [.restartComponents, .checkServers] }
    return [.stopHost, .fetchServers, .moveMemberDataAside]
  }
}
