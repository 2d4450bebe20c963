import Base
public import EtcdAPI
import Objects

/// The candidates of the control plane's leader elections, read from `/election/`.
public struct LeaderElections: Sendable {
  private struct Candidate {
    let reconciler: String
    let identity: String
    let created: Int64
  }

  private var candidates: [Candidate] = []
  /// The host whose processes are queried, in a multi-host cluster.
  private var host: Host?

  public static var request: RangeRequest { RangeRequest(prefix: KeyCollection.candidates.prefix) }

  /// The maximum number of reconciler names in a row of `keelson status`.
  private static let listedNamesMax = 3

  public init(_ entries: [KeyValue], on host: Host? = nil) {
    self.host = host
    for entry in entries {
      guard case .candidate(let reconciler, _)? = StoreKey(entry.key) else { continue }
      candidates.append(
        Candidate(reconciler: reconciler, identity: entry.value.text, created: entry.createRevision)
      )
    }
  }

  /// Describes a candidate that leads these reconcilers.
  public static func leadershipText(leading names: [String]) -> String {
    guard !names.isEmpty else { return "standby" }
    return "leader for "
      + (names.count <= listedNamesMax
        ? names.joined(separator: ", ") : "\(names.count) reconcilers")
  }

  public var reconcilers: Set<String> { Set(candidates.map(\.reconciler)) }

  /// The hosts that have a candidate, in a multi-host cluster.
  public var hosts: Set<String> {
    Set(candidates.compactMap { $0.identity.split(atLast: "@").map { String($0.after) } })
  }

  /// Whether this process of the component is a candidate in any election.
  public func isCandidate(_ component: ClusterComponent, _ process: HostProcess) -> Bool {
    candidates.map(\.identity).contains(identity(component, process))
  }

  /// Returns the names of the elections in which this process is the oldest candidate.
  public func reconcilersLedBy(_ component: ClusterComponent, _ process: HostProcess) -> [String] {
    leaders.filter { $0.identity == identity(component, process) }.map(\.reconciler)
  }

  /// Returns the identity of a reconciler's leader, such as `scheduler-4711`, or nil if it has no
  /// candidate.
  public func leader(of reconciler: String) -> String? {
    leaders.first { $0.reconciler == reconciler }?.identity
  }

  /// The identity of each candidate, with the elections that it leads.
  public var summaries: [(identity: String, state: String)] {
    let led = Dictionary(grouping: leaders, by: \.identity)
    return Set(candidates.map(\.identity)).sorted().map {
      ($0, Self.leadershipText(leading: led[$0]?.map(\.reconciler) ?? []))
    }
  }

  private func identity(_ component: ClusterComponent, _ process: HostProcess) -> String {
    "\(component.role.rawValue)-\(process.pid)" + (host.map { "@" + $0.name } ?? "")
  }

  private var leaders: [Candidate] {
    var oldest: [String: Candidate] = [:]
    for candidate in candidates
    where candidate.created < oldest[candidate.reconciler]?.created ?? .max {
      oldest[candidate.reconciler] = candidate
    }
    return oldest.keys.sorted().compactMap { oldest[$0] }
  }
}
