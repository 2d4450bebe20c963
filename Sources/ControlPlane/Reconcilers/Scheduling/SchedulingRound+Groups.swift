import Objects
import ReconcilerKit

/// Gang scheduling: pods that are scheduled together or not at all.
extension SchedulingRound {
  enum GroupPlacement {
    case steps([WriteStep])
    case unschedulable(UnschedulableDiagnosis)
  }

  /// Schedules the waiting pods of a group. No pod is bound until enough of them can be, and
  /// nothing is preempted unless that lets enough of them fit.
  mutating func schedule(_ pods: [StoredObject], of group: PodGroup) -> GroupPlacement {
    if let validationError = group.validationError {
      return .unschedulable(unschedulableGroupDiagnosis(validationError))
    }
    let placed = snapshot.groups[group.name] ?? 0
    let (missing, title) = (group.minimum - placed, "pod group \(group.name.text)")
    guard Int64(pods.count) >= missing else {
      let text = "\(title) needs \(group.minimum) pods but has only \(placed + Int64(pods.count))"
      return .unschedulable(unschedulableGroupDiagnosis(text))
    }
    let before = checkpoint
    var (placements, failure) = ([(pod: StoredObject, Placement)](), UnschedulableDiagnosis?.none)
    var failedSignatures: [PodSchedulingSignature: UnschedulableDiagnosis] = [:]
    var reportSteps: [WriteStep] = []
    for pod in pods {
      let signature = PodSchedulingSignature(pod)
      endReservation(of: pod.key)
      let placement =
        failedSignatures[signature].map(Placement.unschedulable) ?? schedule(pod, as: signature)
      if case .unschedulable(let verdict) = placement {
        (failure, failedSignatures[signature]) = (failure ?? verdict, verdict)
        // The pod's bucket may stay active for a long time, so clear its nomination now to release
        // the reserved capacity.
        let report = UnschedulableStatusUpdate(pod: pod, diagnosis: verdict, now: context.now)
        if pod.nominatedNode != nil, let step = report.step { reportSteps.append(step) }
      } else {
        placements.append((pod, placement))
      }
    }
    if let failure, Int64(placements.count) < max(1, missing) {
      undo(to: before)
      let text =
        "\(title) needs \(missing) pods scheduled together, but only \(placements.count) fit"
      return .unschedulable(missing > 0 ? failure.withMessagePrefixed(by: text) : failure)
    }
    let ready = placements.count { if case .node = $1 { true } else { false } }
    let waiting = unschedulableGroupDiagnosis(
      "\(title) is waiting until enough of its pods can start")
    return .steps(
      reportSteps
        + placements.flatMap { pod, placement in
          guard Int64(ready) < missing, case .node(let nodeIndex, _) = placement else {
            return placementSteps(for: pod, placement)
          }
          return nominationSteps(of: pod, at: nodeIndex, waiting)
        })
  }

  private func unschedulableGroupDiagnosis(_ text: String) -> UnschedulableDiagnosis {
    UnschedulableDiagnosis(text, by: "Coscheduling", nodes: snapshot.nodes.count)
  }
}
