import Objects
import ReconcilerKit

extension SchedulingRound {
  /// A preempting pod is nominated first, and its victims are evicted in a later plan. The capacity
  /// is thus reserved before it is freed, even across a scheduler failover.
  mutating func placementSteps(for pod: StoredObject, _ placement: Placement) -> [WriteStep] {
    switch placement {
    case .node(let nodeIndex, let guards):
      [bindStep(pod, to: snapshot.nodes[nodeIndex], guards: guards)]
    case .awaitsClaims(let steps): steps
    case .preempting(let choice, let verdict?):
      nominationSteps(of: pod, at: choice.nodeIndex, verdict)
    case .preempting(let choice, nil): evictionSteps(for: pod, choice)
    case .unschedulable: []
    }
  }

  func nominationSteps(of pod: StoredObject, at nodeIndex: Int, _ verdict: UnschedulableDiagnosis)
    -> [WriteStep]
  {
    let node = snapshot.nodes[nodeIndex].name
    guard pod.nominatedNode != node else { return [] }
    let report = UnschedulableStatusUpdate(
      pod: pod, diagnosis: verdict, nominatedNode: node, now: context.now)
    return report.step.map { [$0] } ?? []
  }

  private func bindStep(_ pod: StoredObject, to node: NodeState, guards: [StepPrecondition])
    -> WriteStep
  {
    WriteStep(
      [.bind(pod: pod, node: node.name)], guards: [.unchanged(node.object)] + guards,
      event: .normal(pod, "Scheduled", "Successfully assigned \(pod.qualifiedName) to \(node.name)")
    )
  }

  private mutating func evictionSteps(for pod: StoredObject, _ choice: Preemption.NodeAndVictims)
    -> [WriteStep]
  {
    let node = snapshot.nodes[choice.nodeIndex]
    var options = DeleteOptions()
    options.disruption = PodDisruptionReason(
      reason: "PreemptionByScheduler",
      message: "\(pod.schedulerName): preempting to accommodate a higher priority pod")
    return choice.victims.compactMap { victim in
      var step = budgets.evictionStep(
        of: victim.pod, options, isForced: choice.isForced, at: context.now)
      step?.preconditions += [.unchanged(pod), .unchanged(node.object)]
      step?.event = PlannedEvent.normal(
        victim.pod, "Preempted", "Preempted by pod \(pod.qualifiedName) on node \(node.name)")
      return step
    }
  }
}
