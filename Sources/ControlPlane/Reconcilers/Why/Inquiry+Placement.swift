import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Explains pods that have no node.
extension Inquiry {
  func placement(of pod: StoredObject) -> PlacementTrial {
    PlacementTrial(pod, in: view, by: scheduling.profiles[pod.schedulerName] ?? SchedulerProfile())
  }

  func explainWait(of pod: StoredObject) -> Explanation {
    if isPartial { return reportedWait(of: pod) }
    if let obstacle = obstacleOnAllNodes(to: pod) { return obstacle }
    let trial = placement(of: pod)
    guard !trial.snapshot.nodes.isEmpty else {
      return absence(of: "node-lifecycle", waitingSince: pod.meta.creationTime)
        ?? Explanation("the cluster has no nodes", remedy: "start one with 'keelson agent'")
    }
    if trial.fits, let group = trial.group, group.needed - group.held > 1 {
      return Explanation(
        "other pods in its pod group \(group.name) do not fit on any node",
        remedy: "run 'keelson why' on those pods")
    }
    var explanation = trial.fits ? delay(of: pod) : shortage(of: pod, trial)
    explanation.table = trial.fits ? trial.scores : trial.verdicts
    guard !trial.fits, let group = trial.group, group.needed > 1 else { return explanation }
    return explanation.causing(
      "its pod group \(group.name) needs \(group.needed) pods scheduled together, "
        + "but there is room for only \(group.held)")
  }

  /// Repeats the scheduler's own words, for a user who may not read what it decides by.
  private func reportedWait(of pod: StoredObject) -> Explanation {
    let message = CoreV1.Pod(pod).status.conditions["PodScheduled"]?.message ?? ""
    return (message.isEmpty ? nil : Explanation(clause(of: message)))
      ?? absence(of: scheduling.election, waitingSince: pod.meta.creationTime)
      ?? Explanation("it has not been scheduled yet")
  }

  private func obstacleOnAllNodes(to pod: StoredObject) -> Explanation? {
    let isAnswered = CoreV1.Pod(pod).status.conditions["PodScheduled"] != nil
    guard scheduling.profiles[pod.schedulerName] != nil || isAnswered else {
      return Explanation(
        "it requests the scheduler \(pod.schedulerName), which has not processed it",
        remedy: "start a scheduler with that profile, or recreate the pod without schedulerName")
    }
    let gates = CoreV1.Pod(pod).spec.schedulingGates.map(\.name)
    if !gates.isEmpty {
      return Explanation(
        "it has the scheduling gate \(listed(gates))",
        remedy: "it will be scheduled when spec.schedulingGates is empty")
    }
    do {
      _ = try DeviceLedger(view).filter(for: pod)
    } catch {
      return Explanation(error.message)
    }
    if let group = PodGroup(pod.meta) {
      if let mistake = group.mistake { return Explanation(mistake, remedy: "correct that value") }
      let members = view.objects(.pod, in: group.name.namespace).count {
        $0.isActivePod && PodGroup($0.meta)?.name == group.name
      }
      if members < group.minimum {
        return Explanation(
          "its pod group \(group.name.text) needs \(group.minimum) pods but has only \(members)",
          remedy: "create the remaining pods")
      }
    }
    var volumes = VolumeLedger(view)
    do {
      _ = try volumes.filter(for: pod)
      return nil
    } catch {
      return unboundClaim(of: pod) {
        !$0.volumeName.isEmpty || $0.storageClass(in: view)?.waitsForConsumer != true
      } ?? Explanation(error.message)
    }
  }

  private func unboundClaim(
    of pod: StoredObject, where matters: (VolumeClaim) -> Bool
  ) -> Explanation? {
    pod.claimKeys.compactMap { VolumeClaim(view[$0]) }
      .first { $0.phase != "Bound" && !$0.meta.isBeingDeleted && matters($0) }
      .map { explain(claim: $0, asksPods: false) }
  }

  /// Explains a pod that some node would take, if need be by preemption.
  private func delay(of pod: StoredObject) -> Explanation {
    if let claim = unboundClaim(of: pod, where: { $0.selectedNode != nil }) { return claim }
    if let absence = absence(of: scheduling.election, waitingSince: pod.meta.creationTime) {
      return absence
    }
    return unboundClaim(of: pod) { _ in true }
      ?? Explanation("the scheduler has not assigned it to a node yet")
  }

  /// Explains a pod that no node takes.
  private func shortage(of pod: StoredObject, _ trial: PlacementTrial) -> Explanation {
    if let node = pod.nominatedNode,
      let victim = view.pods(onNode: node).first(where: \.meta.isBeingDeleted)
    {
      return explainDeletion(of: victim).causing("it is waiting for preempted pods to terminate")
    }
    if let group = trial.group, group.needed - group.held > 1 {
      let remedy = "free up capacity for \(group.needed - group.held) more pods of the group"
      return Explanation(trial.outcome, trial.obstacles, remedy: remedy)
    }
    let preemption = trial.preemption(in: view)
    if case .possible(let node) = preemption {
      return delay(of: pod).causing("preemption on \(node) has not started yet")
    }
    var explanation = Explanation(trial.outcome, trial.obstacles)
    let remedies = Remedies(trial, in: view, now: now).all
    if !remedies.isEmpty {
      explanation.remedy = "it would fit " + remedies.prefix(3).joined(separator: ", or ")
    } else if let trouble = troubleOfAllNodes(trial) {
      return trouble.causing(trial.outcome)
    } else {
      explanation.remedy = "no single change was found that would make it fit"
    }
    explanation.notes = remedies.map { "The pod would fit \($0)." }
    if case .hindered(let hindrance) = preemption {
      explanation.notes.append("Preemption is not possible: \(hindrance.rawValue).")
      if hindrance == .budget { explanation.remedy? += "; " + protection(against: trial) }
    }
    return explanation
  }

  private func protection(against trial: PlacementTrial) -> String {
    let lesser = trial.nodes.flatMap(\.residents).filter { $0.priority < trial.applicant.priority }
    let spent = Dictionary(grouping: lesser.map(\.pod), by: \.meta.namespace).values
      .flatMap { DisruptionBudget.covering($0, in: view) }.filter {
        VoluntaryEviction.allowance(of: $0, in: view) == 0
      }
    let names = Set(spent.map(\.stored.qualifiedName)).sorted().prefix(3).joined(separator: ", ")
    return SchedulingVerdict.PreemptionNote.budget.rawValue + (names.isEmpty ? "" : " (\(names))")
  }

  /// Returns the first node's trouble, if every node has some.
  private func troubleOfAllNodes(_ trial: PlacementTrial) -> Explanation? {
    let troubles = trial.nodes.map { trouble(ofNode: $0.name) }
    return troubles.contains(nil) ? nil : troubles.first ?? nil
  }
}
