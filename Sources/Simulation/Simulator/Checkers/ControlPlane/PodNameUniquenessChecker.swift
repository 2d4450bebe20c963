import Base

/// Checks that two pods with the same namespace and name never run simultaneously, on one node or
/// on two.
struct PodNameUniquenessChecker {
  static let name = "identity"
  /// The name of each running pod, by node and UID.
  private var running: [String: [String: String]] = [:]

  /// Checks a node's running pods. `pods` maps each pod's UID to its namespace and name.
  mutating func checkRunningPods(_ pods: [String: String], on node: String) -> String? {
    running[node] = pods
    var locations: [String: String] = [:]
    for (node, pods) in running.sorted(by: { $0.key < $1.key }) {
      for (uid, name) in pods.sorted(by: { $0.key < $1.key }) {
        let location = "\(uid) on \(node)"
        if let other = locations.updateValue(location, forKey: name) {
          return "\(name) runs as \(other) and as \(location)"
        }
      }
    }
    return nil
  }
}
