import Objects

/// Checks that no pod has a desired-state key on two nodes simultaneously, and that a pod's binding
/// never changes.
struct SingleNodePerPodChecker: HistoryChecker {
  static let name = "one-node"
  private var nodes: [String: String] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    for change in moment.changes {
      if case .desiredPod(let node, let uid) = change.key {
        if change.new == nil {
          if nodes[uid] == node { nodes[uid] = nil }
        } else if let other = nodes.updateValue(node, forKey: uid), other != node {
          return "pod \(uid) is desired on \(node) and on \(other)"
        }
      }
      if let old = change.old, let new = change.new, change.kind == .pod,
        old.meta.uid == new.meta.uid, let before = old.pod?.node, !before.isEmpty,
        new.pod?.node != before
      {
        return "\(new.meta.name) moves from \(before) to \(new.pod?.node ?? "nowhere")"
      }
    }
    return nil
  }
}
