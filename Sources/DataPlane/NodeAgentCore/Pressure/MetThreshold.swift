import Base
import Objects

/// A resource that is so short that a pod must go. It chooses that pod, and says why.
struct MetThreshold: Equatable, Sendable {
  let signal: PressureSignal
  let threshold: Int64
  let available: Int64
  let disruption: DisruptionSettings

  struct Candidate {
    let uid: String
    let rank: EvictionRank
    let requests: ResourceAmounts
    let usage: PodResourceUsage
  }

  /// Pods that use more than they requested go first. Among equals in that the lowest priority
  /// goes, and then the one that is furthest above its request. Critical pods never go.
  func victim(among candidates: [Candidate]) -> Candidate? {
    func sortKey(_ pod: Candidate) -> (Int, Int64, Int64, String) {
      let request = signal.request(in: pod.requests).map { max(0, $0) }
      let isWithinRequest = request.map { pod.usage.total <= $0 } ?? false
      return (isWithinRequest ? 1 : 0, pod.rank.priority, (request ?? 0) - pod.usage.total, pod.uid)
    }
    return candidates.filter { !$0.rank.isCritical }.min { sortKey($0) < sortKey($1) }
  }

  /// Returns the record of a pod's eviction, in the kubelet's words.
  func failure(of pod: Candidate) -> PodFailure {
    var message =
      "The node was low on resource: \(signal.resource). Threshold quantity: "
      + "\(signal.quantity(threshold)), available: \(signal.quantity(available)). "
    for (name, used) in pod.usage.containers.sorted(by: { $0.key < $1.key }) {
      guard let request = pod.rank.containerRequests[name].flatMap(signal.request), used > request
      else { continue }
      message +=
        "Container \(name) was using \(signal.quantity(used)), request is "
        + "\(signal.quantity(request)), has larger consumption of \(signal.resource). "
    }
    return PodFailure(reason: "Evicted", message: message, disruption: disruption)
  }
}

/// The amount that a pod uses of one resource.
public struct PodResourceUsage: Hashable, Sendable {
  /// This includes what belongs to no single container, such as volumes.
  public var total: Int64
  public var containers: [String: Int64]

  public init(total: Int64 = 0, containers: [String: Int64] = [:]) {
    self.total = total
    self.containers = containers
  }
}
