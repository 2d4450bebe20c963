import Base
public import EtcdAPI
import Objects

/// The candidates of the control plane's leader elections, read from `/election/`.
public struct LeaderElections: Sendable {
  private var identities: Set<String> = []
  /// The identity of the oldest candidate of each reconciler.
  private var leaders: [String: String] = [:]
  /// The host whose processes are queried, in a multi-host cluster.
  private let host: Host?

  public static var request: RangeRequest { RangeRequest(prefix: KeyCollection.candidates.prefix) }

  /// The maximum number of reconciler names in a row of `keelson status`.
  private static let listedNamesMax = 3

  public init(_ entries: [KeyValue], on host: Host? = nil) {
    self.host = host
    for entry in entries.sorted(by: { $0.createRevision < $1.createRevision }) {
      guard case .candidate(let reconciler, _)? = StoreKey(entry.key) else { continue }
      identities.insert(entry.value.text)
      if leaders[reconciler] == nil { leaders[reconciler] = entry.value.text }
    }
  }

  /// Describes a candidate that leads these reconcilers.
  public static func leadershipText(leading names: [String]) -> String {
    guard !names.isEmpty else { return "standby" }
    return "leader for "
      + (names.count <= listedNamesMax
        ? names.joined(separator: ", ") : "\(names.count) reconcilers")
  }

  public var reconcilers: Set<String> { Set(leaders.keys) }

  /// The hosts that have a candidate, in a multi-host cluster.
  public var hosts: Set<String> {
    Set(identities.compactMap { $0.split(atLast: "@").map { String($0.after) } })
  }

  /// Whether this process of the component is a candidate in any election.
  public func isCandidate(_ component: ClusterComponent, _ process: HostProcess) -> Bool {
    identities.contains(identity(component, process))
  }

  /// Returns the names of the elections in which this process is the oldest candidate.
  public func reconcilersLedBy(_ component: ClusterComponent, _ process: HostProcess) -> [String] {
    reconcilers(ledBy: identity(component, process))
  }

  /// Returns the identity of a reconciler's leader, such as `scheduler-4711`, or nil if it has no
  /// candidate.
  public func leader(of reconciler: String) -> String? { leaders[reconciler] }

  /// The identity of each candidate, with the elections that it leads.
  public var summaries: [(identity: String, state: String)] {
    identities.sorted().map { ($0, Self.leadershipText(leading: reconcilers(ledBy: $0))) }
  }

  private func identity(_ component: ClusterComponent, _ process: HostProcess) -> String {
    "\(component.role.rawValue)-\(process.pid)" + (host.map { "@" + $0.name } ?? "")
  }

  private func reconcilers(ledBy identity: String) -> [String] {
    leaders.filter { $0.value == identity }.keys.sorted()
  }
}
