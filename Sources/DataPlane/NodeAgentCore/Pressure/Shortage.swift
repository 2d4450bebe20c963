import Base
import Objects

/// A resource that is so short that a pod must go. It chooses that pod, and says why.
struct Shortage: Equatable, Sendable {
  let signal: PressureSignal
  let threshold: Int64
  let available: Int64
  let disruption: DisruptionTerms

  struct Candidate {
    let uid: String
    let rank: PodRank
    let requests: ResourceAmounts
    let use: PodUse
  }

  /// Pods that use more than they requested go first. Among equals in that the lowest priority
  /// goes, and then the one that is furthest above its request. Critical pods never go.
  func victim(among candidates: [Candidate]) -> Candidate? {
    func place(_ pod: Candidate) -> (Int, Int64, Int64, String) {
      let request = signal.request(in: pod.requests).map { max(0, $0) }
      let isWithinRequest = request.map { pod.use.total <= $0 } ?? false
      return (isWithinRequest ? 1 : 0, pod.rank.priority, (request ?? 0) - pod.use.total, pod.uid)
    }
    return candidates.filter { !$0.rank.isCritical }.min { place($0) < place($1) }
  }

  /// Returns the record of a pod's eviction, in the kubelet's words.
  func failure(of pod: Candidate) -> PodFailure {
    var message =
      "The node was low on resource: \(signal.resource). Threshold quantity: "
      + "\(signal.quantity(threshold)), available: \(signal.quantity(available)). "
    for (name, used) in pod.use.containers.sorted(by: { $0.key < $1.key }) {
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
public struct PodUse: Hashable, Sendable {
  /// This includes what belongs to no single container, such as volumes.
  public var total: Int64
  public var containers: [String: Int64]

  public init(total: Int64 = 0, containers: [String: Int64] = [:]) {
    self.total = total
    self.containers = containers
  }
}
