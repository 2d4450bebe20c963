import Objects
import ReconcilerKit

/// Turns a placement into the writes that carry it out.
extension SchedulingRound {
  /// A pod that preempts is first nominated, and its victims go in a later plan. So the room is
  /// promised before it is made, also to the scheduler that comes after this one.
  mutating func steps(for pod: StoredObject, _ placement: Placement) -> [Step] {
    switch placement {
    case .node(let place, let guards): [bind(pod, to: snapshot.nodes[place], guards: guards)]
    case .awaitsClaims(let steps): steps
    case .preempting(let choice, let verdict?): nomination(of: pod, at: choice.place, verdict)
    case .preempting(let choice, nil): evictions(for: pod, choice)
    case .nowhere: []
    }
  }

  func nomination(of pod: StoredObject, at place: Int, _ verdict: SchedulingVerdict) -> [Step] {
    let node = snapshot.nodes[place].name
    guard pod.nominatedNode != node else { return [] }
    let note = UnschedulableNote(pod: pod, verdict: verdict, nominatedNode: node, now: context.now)
    return note.step.map { [$0] } ?? []
  }

  private func bind(_ pod: StoredObject, to node: NodeState, guards: [Guard]) -> Step {
    Step(
      [.bind(pod: pod, node: node.name)], guards: [.unchanged(node.object)] + guards,
      event: EventNote(
        regarding: pod, reason: "Scheduled",
        message: "Successfully assigned \(pod.qualifiedName) to \(node.name)"))
  }

  private mutating func evictions(for pod: StoredObject, _ choice: Preemption.Choice) -> [Step] {
    let node = snapshot.nodes[choice.place]
    var options = DeleteOptions()
    options.disruption = Disruption(
      reason: "PreemptionByScheduler",
      message: "\(pod.schedulerName): preempting to accommodate a higher priority pod")
    return choice.victims.compactMap { victim in
      var step = budgets.eviction(
        of: victim.pod, options, isForced: choice.isForced, at: context.now)
      step?.guards += [.unchanged(pod), .unchanged(node.object)]
      step?.event = EventNote(
        regarding: victim.pod, reason: "Preempted",
        message: "Preempted by pod \(pod.qualifiedName) on node \(node.name)")
      return step
    }
  }
}
