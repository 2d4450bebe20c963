import Base
import JSON
import Objects

/// A pod of a Job, with its completion index and outcome.
struct JobPod {
  let object: StoredObject
  /// The completion index. Nil for a non-indexed Job, or if the pod's index is missing or out of
  /// range.
  let index: Int64?
  /// Nil while the pod counts against the Job's parallelism.
  let outcome: Outcome?
  /// Whether the pod has been deleted, but may still be running.
  let isTerminating: Bool

  enum Outcome: Hashable {
    case succeeded
    case failed(PodFailurePolicy.Action)
  }

  /// The failures of one index so far. Each pod passes them to its replacement in two annotations.
  struct IndexFailureCounts {
    var counted: Int64 = 0
    var ignored: Int64 = 0

    static let countedKey = "batch.kubernetes.io/job-index-failure-count"
    static let ignoredKey = "batch.kubernetes.io/job-index-ignored-failure-count"

    var total: Int64 { counted + ignored }
  }

  /// The name of both the label and the annotation.
  static let indexKey = "batch.kubernetes.io/job-completion-index"

  init(_ object: StoredObject, of spec: JobSpec) {
    self.object = object
    index = spec.indexCount.flatMap { count in
      Self.integerAnnotation(Self.indexKey, of: object).flatMap { $0 < count ? $0 : nil }
    }
    let info = object.pod
    // No node will ever report the termination of a pod that was deleted before it was bound.
    isTerminating = object.meta.isBeingDeleted && info?.isTerminal == false && info?.node != ""
    if info?.phase == .succeeded {
      outcome = .succeeded
    } else if object.isActivePod || isTerminating && spec.awaitsTermination {
      outcome = nil
    } else {
      outcome = .failed(spec.failurePolicy.action(for: object))
    }
  }

  var uid: String { object.meta.uid }
  var isActive: Bool { outcome == nil && !isTerminating }
  var isTracked: Bool { JobTrackingFinalizer.hasTrackingFinalizer(object) }
  var hasFailed: Bool { outcome != nil && outcome != .succeeded }

  /// The failure counts for a failed pod's index, including this pod.
  var attempts: IndexFailureCounts {
    let isIgnored = outcome == .failed(.ignore)
    return IndexFailureCounts(
      counted: (Self.integerAnnotation(IndexFailureCounts.countedKey, of: object) ?? 0)
        + (isIgnored ? 0 : 1),
      ignored: (Self.integerAnnotation(IndexFailureCounts.ignoredKey, of: object) ?? 0)
        + (isIgnored ? 1 : 0))
  }

  var restartCount: Int64 {
    Self.containerStatuses(of: object).reduce(0) { $0 + max(0, $1.restartCount) }
  }

  /// The best estimate of when the pod finished. Not every failed pod has run.
  var endTime: WallTime? {
    let ends = Self.containerStatuses(of: object).map { $0.state.terminated?.finishedAt }
    if !ends.contains(nil), let last = ends.compactMap(\.self).max() { return last }
    let grace = max(0, object.meta.deletionGraceSeconds ?? 0)
    return object.meta.deletionTime?.adding(seconds: -grace) ?? object.pod?.readySince
      ?? object.meta.creationTime
  }

  static func containerStatuses(of pod: StoredObject) -> [CoreV1.ContainerStatus] {
    let status = CoreV1.Pod(pod).status
    return status.containerStatuses + status.initContainerStatuses
  }

  private static func integerAnnotation(_ annotation: String, of pod: StoredObject) -> Int64? {
    pod.meta.annotations[annotation].flatMap { UInt32($0) }.map { Int64($0) }
  }
}
