import Base

/// Decides when to apply the desired resources to the cgroups of running containers.
struct PodResizer: Sendable {
  /// The resources of the pod's cgroup. Nil if they are unknown, because the last resize failed or
  /// its supervisor was lost.
  var applied: PodResources?
  private var inProgress: ResourceSizes?
  private var lastFailure: (sizes: ResourceSizes, retry: Instant)?

  private struct ResourceSizes: Equatable {
    let pod: PodResources
    var containers: [String: ContainerResources] = [:]
  }

  /// A limit below the current memory usage is rejected, but may be accepted later.
  private static let retryDelay = Duration.seconds(5)

  mutating func planResize(
    _ desiredState: DesiredPodState, _ observedState: ObservedPodState, now: Instant
  ) -> PodSupervisorCore.Effect? {
    var desired = ResourceSizes(pod: desiredState.resources)
    for container in desiredState.containers
    where observedState[container.spec.name]?.running != nil {
      desired.containers[container.spec.name] = container.spec.oci?.resources
    }
    let isApplied =
      desired.pod == applied && desired.containers.allSatisfy { observedState[$0]?.resources == $1 }
    guard inProgress == nil, !desired.containers.isEmpty, !isApplied else { return nil }
    if let lastFailure, lastFailure.sizes == desired, now < lastFailure.retry {
      return .wake(at: lastFailure.retry)
    }
    inProgress = desired
    return .resize(desired.pod, containers: desired.containers)
  }

  mutating func handleResizeResult(
    failure: String?, in observedState: inout ObservedPodState, now: Instant
  ) {
    guard let sizes = inProgress.take() else { return }
    applied = failure == nil ? sizes.pod : nil
    lastFailure = failure == nil ? nil : (sizes, now + Self.retryDelay)
    for (index, container) in observedState.containers.enumerated() where container.running != nil {
      guard let resources = sizes.containers[container.name] else { continue }
      observedState.containers[index].resizeFailure = failure
      if failure == nil { observedState.containers[index].resources = resources }
    }
  }
}
