import Base

/// Decides when the control groups of running containers are brought to the ordered resources.
struct PodResizing: Sendable {
  /// The resources of the pod's own group. Nil where nobody knows how far the last resize came: it
  /// failed, or its supervisor was lost.
  var inForce: PodResources?
  private var asked: Sizes?
  private var refused: (sizes: Sizes, retry: Instant)?

  private struct Sizes: Equatable {
    let pod: PodResources
    var containers: [String: ContainerResources] = [:]
  }

  /// A limit below the memory in use is refused, and may fit a little later.
  private static let retryDelay = Duration.seconds(5)

  /// The effect that is due now, if there is one.
  mutating func plan(
    _ orders: DesiredPodState, _ record: ObservedPodState, now: Instant
  ) -> PodSupervision.Effect? {
    var wanted = Sizes(pod: orders.resources)
    for order in orders.containers where record[order.spec.name]?.running != nil {
      wanted.containers[order.spec.name] = order.spec.oci?.resources
    }
    let isInForce =
      wanted.pod == inForce && wanted.containers.allSatisfy { record[$0]?.resources == $1 }
    guard asked == nil, !wanted.containers.isEmpty, !isInForce else { return nil }
    if let refused, refused.sizes == wanted, now < refused.retry { return .wake(at: refused.retry) }
    asked = wanted
    return .resize(wanted.pod, containers: wanted.containers)
  }

  mutating func answered(failure: String?, in record: inout ObservedPodState, now: Instant) {
    guard let sizes = asked.take() else { return }
    inForce = failure == nil ? sizes.pod : nil
    refused = failure == nil ? nil : (sizes, now + Self.retryDelay)
    for (index, container) in record.containers.enumerated() where container.running != nil {
      guard let resources = sizes.containers[container.name] else { continue }
      record.containers[index].resizeFailure = failure
      if failure == nil { record.containers[index].resources = resources }
    }
  }
}
