public import JSON
import Objects

/// Tells how much one pod requests, uses and may use.
public struct PodBalance: Sendable {
  let meta: ObjectMeta
  let facts: PodFacts
  let used: [Measure: Int64]
  /// Holds the limits of the main containers and the sidecars.
  private let limits: [ResourceAmounts]

  static let measures: [Measure] = [.cpu, .memory, .storage]

  /// Reads a core/v1 Pod. Returns nil for one that has ended, since it holds nothing.
  public init?(_ pod: JSONValue, measured: Measurements) {
    guard let pod = pod.object else { return nil }
    meta = ObjectMeta(of: pod)
    facts = PodFacts(pod)
    guard !facts.hasEnded else { return nil }
    used = measured.pods[meta.uid] ?? [:]
    let main = pod["spec"]?["containers"]?.array ?? []
    let initial = pod["spec"]?["initContainers"]?.array ?? []
    let sidecars = initial.filter { $0["restartPolicy"]?.string == "Always" }
    limits = (main + sidecars).map { ResourceAmounts(CoreV1.Container(value: $0).resources.limits) }
  }

  func requested(_ measure: Measure) -> Int64 {
    measure.amount(in: facts.demands.requests, pods: 1)
  }

  /// Returns nil if a container has no limit.
  func limit(_ measure: Measure) -> Int64? {
    let amounts = limits.map { measure.amount(in: $0, pods: 1) }
    return amounts.contains(0) ? nil : amounts.sum
  }
}
