import Base
import EtcdAPI
import JSON
import Objects

/// Checks that every write of a leader-elected component came from the process that was the leader
/// (the oldest election candidate) when the store applied it. The recorded Txns identify the
/// process, and the written keys identify the component.
struct LeadershipChecker: HistoryChecker {
  static let name = "leadership"
  /// By component: each candidate's creation revision and lease.
  private var candidates: [String: [(created: Int64, lease: Int64)]] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    let problem = violation(in: moment)
    for change in moment.changes {
      guard case .candidate(let component, let lease) = change.key else { continue }
      candidates[component]?.removeAll { $0.lease == lease }
      if let new = change.new {
        candidates[component, default: []].append((new.createRevision, lease))
      }
    }
    return problem
  }

  private func violation(in moment: ObservedRevision) -> String? {
    // Writes to election keys need no leadership, because each candidate writes its own key.
    let isElection = moment.changes.allSatisfy { $0.key.collection == .candidates }
    guard !moment.authors.isEmpty, !isElection,
      let component = Self.writingComponent(moment) ?? Self.declaredComponent(moment.authors)
    else { return nil }
    let isFromLeader = moment.authors.contains { author in
      guard case .process = author.writer else { return true }
      // Two reconcilers may have requested the same deletion, each as the leader of its own
      // component.
      let authorComponent =
        Self.writingComponent(moment) ?? Self.declaredComponent([author]) ?? component
      let leader = (candidates[authorComponent] ?? []).min { $0.created < $1.created }
      return leader.map { author.leases.contains($0.lease) } ?? false
    }
    guard !isFromLeader else { return nil }
    let writers = moment.authors.map { "\($0.writer)" }.joined(separator: ", ")
    return "\(writers) writes as \(component) and does not lead: "
      + moment.changes.map { "\($0.key)" }.joined(separator: ", ")
  }

  /// Infers the component that wrote a revision from its changes.
  private static func writingComponent(_ moment: ObservedRevision) -> String? {
    for change in moment.changes {
      guard let new = change.new else { continue }
      switch (change.kind, change.old) {
      case (.pod, nil) where new.meta.controller?.kind == "ReplicaSet": return "replicaset"
      case (.replicaSet, nil) where new.meta.controller?.kind == "Deployment": return "deployment"
      case (.pod, let old?) where old.pod?.node == "" && new.pod?.node != "": return "scheduler"
      case (.replicaSet, let old?) where Self.isStatusUpdate(old, new): return "replicaset"
      case (.deployment, let old?) where Self.isStatusUpdate(old, new): return "deployment"
      default: continue
      }
    }
    return nil
  }

  private static func isStatusUpdate(_ old: StoredObject, _ new: StoredObject) -> Bool {
    old.json["status"] != new.json["status"] && old.json["spec"] == new.json["spec"]
      && old.json["metadata"] == new.json["metadata"]
  }

  /// Returns the component whose leader election key appears in the compares of these Txns.
  private static func declaredComponent(_ authors: [TxnTracker.TrackedTxn]) -> String? {
    for compare in authors.flatMap(\.txn.compare) where compare.rangeEnd.isEmpty {
      if case .candidate(let component, _) = StoreKey(compare.key) { return component }
    }
    return nil
  }
}
