/// Finds and adds the store member of a host.
public struct StoreMemberJoinPlan: Hashable, Sendable {
  /// The name and the peer URL that the host's member has, or will have.
  public let name: String
  public let peerURL: String
  public let members: [MemberEntry]

  public struct MemberEntry: Hashable, Sendable {
    public let id: UInt64
    /// Empty until the member has started.
    public var name: String
    public let peerURLs: [String]

    public init(id: UInt64, name: String, peerURLs: [String]) {
      (self.id, self.name, self.peerURLs) = (id, name, peerURLs)
    }
  }

  public enum Step: Hashable, Sendable {
    case remove(id: UInt64)
    case add(peerURL: String)
  }

  public init(name: String, peerURL: String, members: [MemberEntry]) {
    (self.name, self.peerURL, self.members) = (name, peerURL, members)
  }

  /// The host's member. After an interrupted change of the address, only the name matches.
  public var entry: MemberEntry? {
    members.first { $0.name == name } ?? members.first { $0.peerURLs.contains(peerURL) }
  }

  /// The steps for a host without data. A member that has lost its data is replaced, because it has
  /// lost its Raft votes.
  public var additionSteps: [Step] {
    guard let entry else { return [.add(peerURL: peerURL)] }
    return entry.name.isEmpty ? [] : [.remove(id: entry.id), .add(peerURL: peerURL)]
  }

  /// Throws if the store does not list the member of a host that has data. Two unlisted members
  /// could form a quorum, and continue the cluster from before a restore.
  public func requireMemberListed(servers: [Host]) throws(LifecycleError) {
    if entry == nil { throw .memberOutdated(name, server: servers.first?.address) }
  }
}
