import JSON
import Objects
import ReconcilerKit

/// Decides which pods of a StatefulSet to create and delete next.
///
///     create missing pods upward --> delete excess pods downward --> update downward
///
/// With `OrderedReady`, the first unhealthy pod blocks all later work. With `Parallel`, only the
/// update waits.
struct StatefulSetRollout {
  var isOrdered: Bool
  private let members: StatefulSetPods
  private let claims: StatefulSetClaims
  private let control: PodControl
  private lazy var creationsMax = control.creationsMax
  private let stuck: Set<Int64>
  private var setPlan = WorkloadSetPlan()
  /// The ordinals whose pod this plan deletes.
  private var deleted: Set<Int64> = []

  /// The minimum age at which a terminal pod is replaced, so that a node that keeps rejecting the
  /// pod does not overload the store.
  private static let replacementAgeMin = Duration.seconds(1)

  init(_ members: StatefulSetPods, in view: ClusterView) {
    self.members = members
    isOrdered = members.spec.podManagementPolicy != "Parallel"
    claims = StatefulSetClaims(members, in: view)
    control = PodControl(of: members.set.object)
    stuck = members.ordinalsStuckOnBrokenRevision()
  }

  mutating func planPodChanges() -> WorkloadSetPlan {
    setPlan.status = members.status
    let pods = members.descending
    // Claims must have the right owner before their pod is deleted.
    setPlan.steps =
      claims.ownerUpdateSteps()
      + pods.compactMap { members.identity($0.ordinal).restoreLabelsStep($0.pod.object) }
    guard setPlan.steps.isEmpty else { return setPlan }
    let replicas = pods.filter { members.desiredOrdinals.contains($0.ordinal) }
    let surplus = pods.filter { !members.desiredOrdinals.contains($0.ordinal) }
    let unhealthy = members.desiredOrdinals.count - replicas.count(where: \.pod.isHealthy)
    createMissingPods()
    if isOrdered, unhealthy > 0 { return setPlan }
    deleteExcessPods(surplus)
    if isOrdered, !surplus.isEmpty { return setPlan }
    updateOutdatedPods(replicas, unhealthy: unhealthy)
    return setPlan
  }

  private mutating func createMissingPods() {
    for ordinal in members.desiredOrdinals {
      let pod = members.pods[ordinal]
      if pod?.isHealthy == true { continue }
      if let pod { repairPod(pod, at: ordinal) } else { createPod(ordinal) }
      if isOrdered || setPlan.steps.count >= creationsMax { return }
    }
  }

  private mutating func createPod(_ ordinal: Int64) {
    let identity = members.identity(ordinal)
    guard let usable = claims.usableClaims(by: identity) else {
      setPlan.steps += claims.createSteps(for: identity)
      return
    }
    let revision = ordinal < members.partitionOrdinal ? members.current : members.set.updateRevision
    var step = control.createStep(
      identity.makePod(of: revision), message: successMessage("create", ordinal))
    step.preconditions += usable.map(StepPrecondition.exists)
    if isOrdered, let predecessor = members.pods[ordinal - 1] {
      step.preconditions.append(.unchanged(predecessor.object))
    }
    setPlan.steps.append(step)
  }

  private mutating func repairPod(_ pod: WorkloadSetPod, at ordinal: Int64) {
    if pod.isTerminal {
      let wait = Self.replacementAgeMin - pod.age(at: members.set.now)
      if wait > .zero { setPlan.requeueDelays.append(wait) } else { delete(pod, at: ordinal) }
    } else if stuck.contains(ordinal) {
      delete(pod, at: ordinal)
    } else if pod.object.pod?.phase == .pending, !pod.isTerminating {
      // A claim may have been deleted before the pod was scheduled.
      setPlan.steps += claims.createSteps(for: members.identity(ordinal))
    }
  }

  /// Deletes excess pods. In ordered mode, an unhealthy pod is deleted only if all other excess
  /// pods are healthy.
  private mutating func deleteExcessPods(_ surplus: [(ordinal: Int64, pod: WorkloadSetPod)]) {
    for (ordinal, pod) in isOrdered ? surplus.prefix(1) : surplus[...] {
      let cannotRecover = pod.isTerminal || stuck.contains(ordinal)
      if !isOrdered || pod.isHealthy || cannotRecover
        || surplus.dropFirst().allSatisfy(\.pod.isHealthy)
      {
        delete(pod, at: ordinal)
      }
    }
  }

  /// Updates a pod when fewer than `maxUnavailable` higher ordinals are unavailable. If that field
  /// is set, a healthy pod also waits while that many are unavailable in the whole set.
  private mutating func updateOutdatedPods(
    _ replicas: [(ordinal: Int64, pod: WorkloadSetPod)], unhealthy: Int
  ) {
    guard let rolling = members.rollingUpdate else { return }
    let given = rolling.maxUnavailable?.resolvedValue(
      of: Int64(members.desiredOrdinals.count), rounding: .down)
    let maxUnavailable = max(1, given ?? 1)
    var unavailable = unhealthy
    var doneAbove: Int64 = 0
    for (ordinal, pod) in replicas where ordinal >= members.partitionOrdinal {
      guard members.desiredOrdinals.upperBound - 1 - ordinal - doneAbove < maxUnavailable else {
        return
      }
      if pod.isUpdated {
        if pod.isHealthy { doneAbove += 1 }
        continue
      }
      if pod.isHealthy {
        guard given == nil || unavailable < maxUnavailable else { return }
        unavailable += 1
      }
      delete(pod, at: ordinal)
    }
  }

  private mutating func delete(_ pod: WorkloadSetPod, at ordinal: Int64) {
    guard !pod.isTerminating, deleted.insert(ordinal).inserted else { return }
    setPlan.steps.append(
      control.deleteStep(pod.object, message: successMessage("delete", ordinal)))
  }

  private func successMessage(_ verb: String, _ ordinal: Int64) -> String {
    let identity = members.identity(ordinal)
    return "\(verb) Pod \(identity.podName) in StatefulSet \(identity.set.meta.name) successful"
  }
}
