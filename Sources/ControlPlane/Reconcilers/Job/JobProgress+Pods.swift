import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// Decides which pods to create and delete. Every write requires the Job to be unchanged.
extension JobProgress {
  private var desiredActiveCount: Int {
    guard finalResult == nil, !spec.isSuspended else { return 0 }
    if let completions = spec.completions {
      return Int(min(spec.parallelism, max(0, completions - counts.successCount)))
    }
    // Without `completions`, the first success means that the work queue is empty: the running pods
    // finish, and no new ones are created.
    return counts.successCount > 0 ? pods.count(where: \.isActive) : Int(spec.parallelism)
  }

  /// Removes the finalizers of the pods that the status has counted, and deletes those that are
  /// still running.
  func finalizerRemovalSteps() -> [WriteStep] {
    countedPods.prefix(PodControl.burst).map { pod in
      pod.isActive ? deleteStep(pod.object) : finalizerStep(of: pod, isTracked: false)
    }
  }

  /// Adds the finalizer to active pods that lack it, such as adopted ones.
  func addFinalizerSteps() -> [WriteStep] {
    pods.filter { $0.isActive && !$0.isTracked }.prefix(PodControl.burst)
      .map { finalizerStep(of: $0, isTracked: true) }
  }

  private func finalizerStep(of pod: JobPod, isTracked: Bool) -> WriteStep {
    JobTrackingFinalizer.finalizerUpdateStep(
      setting: isTracked, of: pod.object, guards: [.unchanged(job)])
  }

  /// Deletes excess pods, starting with those that have made the least progress.
  func excessPodDeletions() -> [WriteStep] {
    func leastAdvancedPods(_ count: Int, of pods: [StoredObject]) -> [StoredObject] {
      count > 0 ? PodDeletionOrder(pods, related: [:], now: now).firstPodsToDelete(count) : []
    }
    var surplus: [StoredObject] = []
    var retained: [StoredObject] = []
    var positionByIndex: [Int64: Int] = [:]
    for pod in pods where pod.isActive {
      if spec.indexCount != nil, pod.index.map(counts.isIndexFinished) ?? true {
        surplus.append(pod.object)
      } else if let position = pod.index.flatMap({ positionByIndex[$0] }) {
        let duplicates = leastAdvancedPods(2, of: [retained[position], pod.object])
        surplus.append(duplicates[0])
        retained[position] = duplicates[1]
      } else {
        if let index = pod.index { positionByIndex[index] = retained.count }
        retained.append(pod.object)
      }
    }
    surplus += leastAdvancedPods(retained.count - desiredActiveCount, of: retained)
    return surplus.prefix(PodControl.burst).map(deleteStep)
  }

  /// The finalizer is removed in the same write, so that the deletion never counts as a failure.
  private func deleteStep(_ pod: StoredObject) -> WriteStep {
    var options = DeleteOptions()
    options.finalizerToRemove = ObjectIndexFields.jobFinalizer
    var step = PodControl(of: job).deleteStep(pod)
    step.intents = [.delete(pod, options)]
    return step
  }

  /// Creates the missing pods. `retryTime` is when the first pod that is still in backoff is due.
  func podCreationSteps(
    after backoff: JobBackoff, context: inout PlanContext
  ) -> (steps: [WriteStep], retryTime: WallTime?) {
    var unfinished = pods.filter { $0.outcome == nil }
    if context.plantedBug.is(.pendingPodsUncounted) {
      unfinished.removeAll { $0.object.pod?.phase == .pending }
    }
    guard desiredActiveCount > unfinished.count else { return ([], nil) }
    if spec.backoffLimitPerIndex == nil, let time = backoff.retryTime, time > now {
      return ([], time)
    }
    let control = PodControl(of: job)
    let missing = min(desiredActiveCount - unfinished.count, PodControl.burst)
    let count = control.limitedCreationCount(missing)
    guard let indexCount = spec.indexCount else {
      let newPods = (0..<count).map { _ in spec.makePod(of: job, random: &context.random) }
      return (newPods.map { control.createStep($0) }, nil)
    }
    let usedIndexes = counts.completedIndexes.union(counts.failedIndexes)
      .adding(unfinished.compactMap(\.index))
    var steps: [WriteStep] = []
    var waits: [WallTime] = []
    // An index in backoff still counts against the parallelism, which limits the number of retained
    // failed pods.
    for index in usedIndexes.firstMissingIndexes(missing, completions: indexCount)
    where steps.count < count {
      let attempts = predecessors[index]?.attempts ?? JobPod.IndexFailureCounts()
      let due = predecessors[index]?.endTime.map {
        JobBackoff.retryTime(after: attempts.total, lastAt: $0)
      }
      if let due, due > now {
        waits.append(due)
      } else {
        let pod = spec.makePod(of: job, index: index, after: attempts, random: &context.random)
        steps.append(control.createStep(pod))
      }
    }
    return (steps, waits.min())
  }
}
