import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// Decides which pods come and go. Every step compares the Job.
extension JobProgress {
  /// The number of pods that should be active.
  private var desiredActiveCount: Int {
    guard verdict == nil, !spec.isSuspended else { return 0 }
    if let completions = spec.completions {
      return Int(min(spec.parallelism, max(0, completions - counts.successCount)))
    }
    // The queue is empty: its workers finish what they have, and none is added.
    return counts.successCount > 0 ? pods.count(where: \.isActive) : Int(spec.parallelism)
  }

  /// Lets go of the pods that the status accounts for, and stops those of them that still run.
  func finalizerRemovalSteps() -> [Step] {
    countedPods.prefix(PodControl.burst).map { pod in
      pod.isActive
        ? deleteStep(pod.object)
        : JobTracking.step(setting: false, of: pod.object, guards: [.unchanged(job)])
    }
  }

  /// Gives the finalizer to active pods that lack it, such as adopted ones.
  func addFinalizerSteps() -> [Step] {
    pods.filter { $0.isActive && !JobTracking.isTracked($0.object) }.prefix(PodControl.burst)
      .map { JobTracking.step(setting: true, of: $0.object, guards: [.unchanged(job)]) }
  }

  /// Deletes the pods that are too many, those first that have got least far.
  func excessPodDeletions() -> [Step] {
    func leastAdvanced(_ count: Int, of pods: [StoredObject]) -> [StoredObject] {
      count > 0 ? DeletionOrder(pods, related: [:], now: now).first(count) : []
    }
    var surplus: [StoredObject] = []
    var retained: [StoredObject] = []
    var positionByIndex: [Int64: Int] = [:]
    for pod in pods where pod.isActive {
      if spec.indexCount != nil, pod.index.map(counts.isFinished) ?? true {
        surplus.append(pod.object)
      } else if let position = pod.index.flatMap({ positionByIndex[$0] }) {
        let duplicates = leastAdvanced(2, of: [retained[position], pod.object])
        surplus.append(duplicates[0])
        retained[position] = duplicates[1]
      } else {
        if let index = pod.index { positionByIndex[index] = retained.count }
        retained.append(pod.object)
      }
    }
    surplus += leastAdvanced(retained.count - desiredActiveCount, of: retained)
    return surplus.prefix(PodControl.burst).map(deleteStep)
  }

  /// The finalizer goes in the write that deletes, so that the deletion is never seen as a failure.
  private func deleteStep(_ pod: StoredObject) -> Step {
    var options = DeleteOptions()
    options.finalizerToRemove = ObjectIndexFields.jobFinalizer
    var step = PodControl(of: job).delete(pod)
    step.intents = [.delete(pod, options)]
    return step
  }

  /// Makes the missing pods. `retryTime` is when the first of those is due that must still wait.
  func createSteps(
    after backoff: JobBackoff, context: inout PlanContext
  ) -> (steps: [Step], retryTime: WallTime?) {
    var unfinished = pods
    unfinished.removeAll { $0.outcome != nil }
    if context.plantedBug.is(.pendingPodsUncounted) {
      unfinished.removeAll { $0.object.pod?.phase == .pending }
    }
    guard desiredActiveCount > unfinished.count else { return ([], nil) }
    if spec.backoffLimitPerIndex == nil, let time = backoff.retryTime, time > now {
      return ([], time)
    }
    let control = PodControl(of: job)
    let missing = min(desiredActiveCount - unfinished.count, PodControl.burst)
    let count = min(missing, control.creationsMax)
    guard let indexCount = spec.indexCount else {
      return (
        (0..<count).map { _ in control.create(spec.pod(of: job, random: &context.random)) }, nil
      )
    }
    let usedIndexes = counts.completedIndexes.union(counts.failedIndexes)
      .adding(unfinished.compactMap(\.index))
    var steps: [Step] = []
    var waits: [WallTime] = []
    // An index that waits keeps its place, so that no more failed pods are kept than places exist.
    for index in usedIndexes.firstMissing(missing, completions: indexCount)
    where steps.count < count {
      let attempts = predecessors[index]?.attempts ?? JobPod.Attempts()
      let due = predecessors[index]?.endTime.map {
        JobBackoff.retryTime(after: attempts.total, lastAt: $0)
      }
      if let due, due > now {
        waits.append(due)
      } else {
        let pod = spec.pod(of: job, index: index, after: attempts, random: &context.random)
        steps.append(control.create(pod))
      }
    }
    return (steps, waits.min())
  }
}
