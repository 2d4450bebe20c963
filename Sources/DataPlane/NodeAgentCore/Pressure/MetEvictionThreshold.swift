import Base
import Objects

/// An eviction threshold that is met. It selects the pod to evict, and produces the message.
struct MetEvictionThreshold: Equatable, Sendable {
  let signal: PressureSignal
  let threshold: Int64
  let available: Int64
  let terminationSettings: EvictionTerminationSettings

  struct EvictionCandidate {
    let uid: String
    let rank: EvictionRank
    let requests: ResourceAmounts
    let usage: PodResourceUsage
  }

  /// Returns the pod to evict, which is never a critical one. Pods that exceed their requests come
  /// first, then those with the lowest priority, then those that exceed their requests the most.
  func selectPodToEvict(among candidates: [EvictionCandidate]) -> EvictionCandidate? {
    func sortKey(_ pod: EvictionCandidate) -> (Int, Int64, Int64, String) {
      let request = signal.requestedAmount(in: pod.requests).map { max(0, $0) }
      let isWithinRequest = request.map { pod.usage.total <= $0 } ?? false
      return (isWithinRequest ? 1 : 0, pod.rank.priority, (request ?? 0) - pod.usage.total, pod.uid)
    }
    return candidates.filter { !$0.rank.isCritical }.min { sortKey($0) < sortKey($1) }
  }

  /// Returns the failure for an evicted pod, with the kubelet's message.
  func evictionFailure(of pod: EvictionCandidate) -> PodFailure {
    var message =
      "The node was low on resource: \(signal.resource). Threshold quantity: "
      + "\(signal.quantity(threshold)), available: \(signal.quantity(available)). "
    for (name, used) in pod.usage.containers.sorted(by: { $0.key < $1.key }) {
      guard let request = pod.rank.containerRequests[name].flatMap(signal.requestedAmount),
        used > request
      else { continue }
      message +=
        "Container \(name) was using \(signal.quantity(used)), request is "
        + "\(signal.quantity(request)), has larger consumption of \(signal.resource). "
    }
    return PodFailure(reason: "Evicted", message: message, disruption: terminationSettings)
  }
}

/// The amount that a pod uses of one resource.
public struct PodResourceUsage: Hashable, Sendable {
  /// The total, including usage that belongs to no container, such as volumes.
  public var total: Int64
  public var containers: [String: Int64]

  public init(total: Int64 = 0, containers: [String: Int64] = [:]) {
    self.total = total
    self.containers = containers
  }
}
