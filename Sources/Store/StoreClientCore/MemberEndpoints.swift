public import EtcdAPI

/// The endpoints of a client. Members that it was not configured with replace endpoints that fail.
public struct MemberEndpoints: Sendable {
  /// The endpoints among which `ClientCore` fails over. Their number never changes.
  public private(set) var active: [StoreEndpoint]
  /// The endpoints of the other members, in the order in which to try them.
  private var spare: [StoreEndpoint] = []

  /// The time between reads of the member list.
  public static let refreshInterval = Duration.seconds(10)

  public init(_ configured: [StoreEndpoint]) { active = configured }

  public mutating func update(from list: MemberListResponse) {
    let urls = list.members.filter { !$0.isLearner }.flatMap(\.clientURLs)
    spare = ((try? StoreEndpoint.parseList(urls)) ?? []).filter { member in
      !active.contains { $0.host == member.host && $0.port == member.port }
    }
  }

  /// Replaces the endpoint at `index` of `active` if there is another member. The endpoint is tried
  /// again after the other members, because the failure may be temporary.
  public mutating func recordFailure(of index: Int) {
    spare.append(active[index])
    active[index] = spare.removeFirst()
  }
}
