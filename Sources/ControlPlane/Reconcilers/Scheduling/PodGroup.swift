import Objects

/// Pods that are scheduled together or not at all. They use the two labels or annotations of the
/// coscheduling plugin of Kubernetes' SIG Scheduling.
struct PodGroup {
  let name: Name
  /// The minimum number of pods that must be scheduled.
  let minimum: Int64
  /// The error if the minimum is invalid. Such a group is never scheduled.
  let validationError: String?

  struct Name: Hashable {
    let namespace: String
    let text: String
  }

  private static let nameKey = "pod-group.scheduling.sigs.k8s.io/name"
  private static let minimumKey = "pod-group.scheduling.sigs.k8s.io/min-available"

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
