public import JSON
import Objects

/// The requests, usage and limits of one pod.
public struct PodResourceSummary: Sendable {
  let meta: ObjectMeta
  let summary: PodSummary
  let used: [TopResource: Int64]
  /// The limits of the main containers and the sidecars.
  private let limits: [ResourceAmounts]
  /// The limits in `spec.resources`.
  private let podLimits: ResourceAmounts

  static let resources: [TopResource] = [.cpu, .memory, .storage]

  /// Returns nil for a terminated pod, which holds no resources.
  public init?(_ pod: JSONValue, measured: UsageMeasurements) {
    guard let pod = pod.object else { return nil }
    meta = ObjectMeta(of: pod)
    summary = PodSummary(pod)
    guard !summary.isTerminal else { return nil }
    used = measured.pods[meta.uid] ?? [:]
    let main = pod["spec"]?["containers"]?.array ?? []
    let initContainers = pod["spec"]?["initContainers"]?.array ?? []
    let sidecars = initContainers.filter { $0["restartPolicy"]?.string == "Always" }
    limits = (main + sidecars).map { ResourceAmounts(CoreV1.Container(value: $0).resources.limits) }
    podLimits = ResourceAmounts(CoreV1.Pod(pod).spec.resources?.limits ?? .empty)
  }

  func requestedAmount(_ resource: TopResource) -> Int64 {
    resource.amount(in: summary.requirements.requests, pods: 1)
  }

  /// Returns the pod-level limit, or else the sum for the containers; nil if one of them has none.
  func limit(_ resource: TopResource) -> Int64? {
    let podLimit = resource.amount(in: podLimits, pods: 1)
    guard podLimit == 0 else { return podLimit }
    let amounts = limits.map { resource.amount(in: $0, pods: 1) }
    return amounts.contains(0) ? nil : amounts.sum
  }
}
