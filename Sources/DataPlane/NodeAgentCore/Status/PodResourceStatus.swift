import Objects

/// The state of a pod's resources, which a resize changes in three steps:
///
///     spec --admission--> desired state --supervisor--> observed state
///      PodResizePending            PodResizeInProgress
struct PodResourceStatus {
  private let setup: OCIPodConfiguration
  private let desiredState: DesiredPodState
  private let input: PodPlanner.PlanInput

  /// Returns nil for host processes, and until the pod has a desired state.
  init?(of pod: Pod, input: PodPlanner.PlanInput) {
    guard let setup = pod.ociConfiguration, let desiredState = input.desiredState else {
      return nil
    }
    (self.setup, self.desiredState, self.input) = (setup, desiredState, input)
  }

  /// The resources of the whole pod; nil if it has no requests or limits.
  var reported: ReportedResources? {
    let allocated = desiredState.resources
    guard allocated != PodResources() else { return nil }
    return ReportedResources(
      allocated: allocated.total.requests, applied: appliedToPod.total,
      declared: setup.podLevelResources)
  }

  /// Stored format: the observed state may not record what is applied to the pod's cgroup.
  private var appliedToPod: PodResources {
    input.observedState?.resources ?? desiredState.resources
  }

  /// The reason of the condition `PodResizeInProgress`; nil if the running containers and their pod
  /// have the resources that the node has admitted.
  var resizeInProgress: WaitingReason? {
    let running = (input.observedState?.containers ?? []).filter { $0.running != nil }
    if let failure = running.lazy.compactMap(\.resizeFailure).first {
      return WaitingReason(reason: "Error", message: failure)
    }
    guard case .run = input.intent, desiredState.failure == nil, !running.isEmpty,
      appliedToPod != (input.resizeRejection == nil ? setup.resources : desiredState.resources)
        || running.contains(where: { $0.resources != admittedResources(of: $0.name) })
    else { return nil }
    return WaitingReason(reason: "", message: "")
  }

  /// A container that is restarted for a resize has its old resources in the desired state.
  private func admittedResources(of container: String) -> ContainerResources? {
    input.resizeRejection == nil
      ? setup[container]?.resources : desiredState[container]?.spec.oci?.resources
  }
}
