import Objects

/// Pods that start together or not at all. They say so by two labels or annotations, which are
/// those of the coscheduling plugin of Kubernetes' SIG Scheduling.
struct PodGroup {
  let name: Name
  /// So many of them must have a node.
  let minimum: Int64
  /// Says what is wrong with the minimum. Such a group never starts.
  let validationError: String?

  struct Name: Hashable {
    let namespace: String
    let text: String
  }

  private static let nameKey = "pod-group.scheduling.sigs.k8s.io/name"
  private static let minimumKey = "pod-group.scheduling.sigs.k8s.io/min-available"

  /// Returns nil for a pod that names no group.
  init?(_ pod: ObjectMeta) {
    guard let text = pod.labels[Self.nameKey] ?? pod.annotations[Self.nameKey] else { return nil }
    name = Name(namespace: pod.namespace, text: text)
    let given = pod.labels[Self.minimumKey] ?? pod.annotations[Self.minimumKey]
    let number = Int64(given ?? "1")
    minimum = max(1, number ?? .max)
    validationError =
      number == nil ? "\(Self.minimumKey) of pod group \(text) must be an integer" : nil
  }
}
