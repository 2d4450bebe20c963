import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Explains the workloads that keep a number of pods running.
extension ObjectStatusExplainer {
  func explain(workload: StoredObject) -> StatusExplanation {
    let (spec, status) = (AnyKind.Workload(workload).spec, AnyKind.Workload(workload).status)
    let kind = workload.objectKey?.kind
    let replicas =
      kind == .daemonSet ? AppsV1.DaemonSet(workload).status.desiredNumberScheduled : spec.replicas
    let desired = max(0, replicas ?? 0)
    let pods = view.pods(of: workload).sorted { $0.createRevision > $1.createRevision }
    let active = pods.filter(\.isActivePod)
    let minReady = spec.minReadySeconds
    let unavailable = active.filter {
      !isServing($0) || $0.pod?.timeUntilAvailable(minReadySeconds: minReady, now: now) != .zero
    }
    let available = active.count - unavailable.count
    let progress = status.conditions["Progressing"]
    if progress?.reason == DeploymentRollout.replicaOverrideReason, unavailable.isEmpty,
      !status.conditions.isTrue("ReplicaFailure"), let message = progress?.message
    {
      return StatusExplanation("\(workload.title) is following its rollout strategy (\(message))")
    }
    let updated = kind == .deployment ? AppsV1.Deployment(workload).status.updatedReplicas : desired
    var state = "has \(available) of \(pluralize(desired, "pod")) available"
    if available >= desired {
      if status.observedGeneration < workload.meta.generation {
        state = "has a spec change that is not applied yet"
      } else if updated < desired || !unavailable.isEmpty {
        state = "has not finished its rollout"
      } else {
        return StatusExplanation("\(workload.title) \(state)")
      }
    }
    let missing = max(1, desired - Int64(active.count))
    let cause =
      unavailable.first.map { explainUnavailability(of: $0, minReadySeconds: minReady) }
      ?? explainStall(of: workload, pods: pods, missing: missing)
    return cause.prependingEffect("\(workload.title) \(state)")
  }

  private func explainUnavailability(of pod: StoredObject, minReadySeconds: Int64)
    -> StatusExplanation
  {
    guard isServing(pod) else { return explain(pod: pod) }
    return explainClockSkew("\(pod.title) became ready", at: pod.pod?.readySince)
      ?? StatusExplanation(
        "\(pod.title) has not been ready for minReadySeconds (\(minReadySeconds)) yet")
  }

  func explainStall(of workload: StoredObject, pods: [StoredObject], missing: Int64)
    -> StatusExplanation
  {
    let status = AnyKind.Workload(workload).status
    let isUntouched = status.observedGeneration == 0 && pods.isEmpty
    let reconciler = workload.objectKey?.kind.name.lowercased() ?? ""
    let since = isUntouched ? workload.meta.creationTime : nil
    if let notRunning = explainMissingLeader(of: reconciler, waitingSince: since) {
      return notRunning
    }
    if AppsV1.Deployment(workload).spec.paused {
      let command = "kubectl rollout resume\(workload.namespaceFlag) \(workload.title)"
      return StatusExplanation("it is paused", suggestion: "run '\(command)'")
    }
    if !isPartial,
      let admissionFailure = explainAdmissionFailure(ofPodOf: workload, missing: missing)
    {
      return admissionFailure
    }
    // A webhook's rejection is only known from the controller's real attempt, which this condition
    // reports.
    if let failure = status.conditions["ReplicaFailure"]?.message {
      return StatusExplanation("its new pods are rejected", formatAsClause(of: failure))
    }
    if let terminating = pods.first(where: \.meta.isBeingDeleted) {
      return explainDeletion(of: terminating)
    }
    if let failed = pods.first(where: { $0.pod?.phase == .failed }) {
      return explain(pod: failed).prependingEffect("it is backing off after a pod failure")
    }
    if let progress = status.conditions["Progressing"], progress.status == "False" {
      return StatusExplanation(formatAsClause(of: progress.message))
    }
    return StatusExplanation(
      newestWarningMessage(about: workload) ?? "its controller has not finished reconciling it yet")
  }

  /// Runs admission for one more pod of the template. Returns nil if it would be admitted.
  private func explainAdmissionFailure(ofPodOf workload: StoredObject, missing: Int64)
    -> StatusExplanation?
  {
    let template = AnyKind.Workload(workload).spec.template
    let pod = template.makePod(named: "trial-\(workload.meta.uid)", of: workload).json
    var registry = ObjectRegistry(writer: "why")
    registry.hasServiceAccounts = !view.objects(.serviceAccount).isEmpty
    var context = PlanContext(now: now, random: PRNG(seed: 0))
    // A query must not call webhooks. Their rejections appear in the workload's Events.
    context.admission.isExempt = true
    do {
      _ = try registry.transaction(
        for: WriteStep([.create(.pod, pod)]), in: view, context: &context)
      return nil
    } catch .forbidden(_, _, let reason) {
      return ExceededQuota(reason)?.explanation(forPods: missing)
        ?? StatusExplanation("its new pods are rejected", formatAsClause(of: reason))
    } catch {
      // Controllers add fields to their templates, so validation errors of the bare template are
      // ignored.
      return nil
    }
  }
}

extension ClusterView {
  /// Returns the pods that a workload controls, also through its ReplicaSets.
  func pods(of workload: StoredObject) -> [StoredObject] {
    let owned = dependents(of: workload.meta.uid).filter {
      $0.meta.controller?.uid == workload.meta.uid
    }
    let sets = workload.objectKey?.kind == .deployment ? owned : []
    return owned.filter { $0.pod != nil }
      + sets.filter { $0.objectKey?.kind == .replicaSet }.flatMap { pods(of: $0) }
  }
}
