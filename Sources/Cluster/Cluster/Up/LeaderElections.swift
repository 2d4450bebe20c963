import Base
import ClusterCore
import EtcdAPI
import Linux
import Objects
import StoreClient

/// The candidates of the control plane's leader elections, read from `/election/`.
struct LeaderElections {
  private struct Candidate {
    let reconciler: String
    let identity: String
    let created: Int64
  }

  private var candidates: [Candidate] = []
  /// The host whose processes are queried, in a multi-host cluster.
  private var host: Host?

  static func read(_ client: StoreClient, on host: Host? = nil) async throws(StoreError)
    -> LeaderElections
  {
    var elections = LeaderElections()
    elections.host = host
    for kv in try await client.range(RangeRequest(prefix: KeyCollection.candidates.prefix)).kvs {
      guard case .candidate(let reconciler, _)? = StoreKey(kv.key) else { continue }
      elections.candidates.append(
        Candidate(
          reconciler: reconciler, identity: kv.value.text, created: kv.createRevision))
    }
    return elections
  }

  var reconcilers: Set<String> { Set(candidates.map(\.reconciler)) }

  /// The hosts that have a candidate, in a multi-host cluster.
  var hosts: Set<String> {
    Set(candidates.compactMap { $0.identity.split(atLast: "@").map { String($0.after) } })
  }

  /// Whether this process of the component is a candidate in any election.
  func isCandidate(_ component: ClusterComponent, _ process: ProcessStatus) -> Bool {
    candidates.map(\.identity).contains(identity(component, process))
  }

  /// Returns the names of the elections in which this process is the oldest candidate.
  func reconcilersLedBy(_ component: ClusterComponent, _ process: ProcessStatus) -> [String] {
    leaders.filter { $0.identity == identity(component, process) }.map(\.reconciler)
  }

  /// Returns the identity of a reconciler's leader, such as `scheduler-4711`, or nil if it has no
  /// candidate.
  func leader(of reconciler: String) -> String? {
    leaders.first { $0.reconciler == reconciler }?.identity
  }

  /// The identity of each candidate, with the elections that it leads.
  var summaries: [(identity: String, state: String)] {
    let led = Dictionary(grouping: leaders, by: \.identity)
    return Set(candidates.map(\.identity)).sorted().map {
      ($0, ClusterStatus.leadershipText(leading: led[$0]?.map(\.reconciler) ?? []))
    }
  }

  private func identity(_ component: ClusterComponent, _ process: ProcessStatus) -> String {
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
