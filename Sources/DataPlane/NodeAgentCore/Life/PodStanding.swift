/// Where a pod's containers stand: what was ordered of them beside what was recorded.
struct PodStanding {
  let orders: DesiredPodState?
  let record: ObservedPodState?

  enum Position {
    /// The supervisor has yet to take the order up.
    case pending
    case running
    /// It was stopped before it began; there is no exit to report.
    case never
    case exited(ContainerExit)
  }

  func position(of order: ContainerOrder) -> Position {
    if let known = record?[order.spec.name] {
      switch known.state {
      case .running: return .running
      case .exited(let exit) where exit.attempt >= order.attempt: return .exited(exit)
      case .exited: break
      }
    }
    guard let stop = order.stop, let record, record.generation >= stop.generation
    else { return .pending }
    return .never
  }

  func hasEnded(_ order: ContainerOrder) -> Bool {
    switch position(of: order) {
    case .pending, .running: false
    case .never, .exited: true
    }
  }

  /// How a container ended for good; nil where it has not, or was never ordered.
  private func lastExit(of container: String, rules: RestartRules) -> ContainerExit? {
    guard let order = orders?[container], case .exited(let exit) = position(of: order) else {
      return nil
    }
    return order.isRepeated(after: exit, by: rules) ? nil : exit
  }

  /// Whether a container was last ordered for the sandbox that the pod has now; false where it was
  /// never ordered.
  func isOfPresentSandbox(_ container: String) -> Bool {
    guard let order = orders?[container] else { return false }
    return orders?.sandbox.map { $0.id == order.spec.oci?.sandboxID } ?? true
  }

  /// Whether the pod is past its init containers.
  func hasBegun(_ pod: Pod) -> Bool { pod.containers.contains { isOfPresentSandbox($0.name) } }

  /// Whether an init container has succeeded, and need not run again.
  func hasDoneItsWork(_ container: String) -> Bool {
    isOfPresentSandbox(container)
      && lastExit(of: container, rules: RestartRules(policy: .onFailure)) != nil
  }

  /// Every container has ended for good, or an init container that is not started again has failed.
  func isOver(_ pod: Pod) -> Bool {
    let haveEnded = pod.containers.allSatisfy { spec in
      lastExit(of: spec.name, rules: pod.restartRules(of: spec.name)) != nil
    }
    return haveEnded || cannotBegin(pod)
  }

  /// Whether an init container has failed that is not started again.
  func cannotBegin(_ pod: Pod) -> Bool {
    pod.initContainers.contains { spec in
      !pod.isSidecar(spec.name)
        && lastExit(of: spec.name, rules: pod.restartRules(of: spec.name))?.isFailure == true
    }
  }

  /// Whether a container has exited with a code that restarts all containers.
  func restartsAll(_ pod: Pod) -> Bool {
    (orders?.containers ?? []).contains { order in
      guard pod.traits[order.spec.name]?.restartRules.isEmpty == false,
        isOfPresentSandbox(order.spec.name),
        !order.isCalledOff, case .exited(let exit) = position(of: order)
      else { return false }
      return pod.restartRules(of: order.spec.name).restartsPod(after: exit)
    }
  }
}
