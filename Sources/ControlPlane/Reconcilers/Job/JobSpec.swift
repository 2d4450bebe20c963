import JSON
import Objects

/// The validated spec of a Job, decoded once for a plan.
struct JobSpec {
  let selector: LabelSelector
  let template: CoreV1.PodTemplateSpec
  let parallelism: Int64
  /// If nil, the Job processes a work queue, and the first success means that the queue is empty.
  let completions: Int64?
  /// The number of indexes; nil for a Job that is not Indexed.
  let indexCount: Int64?
  let isSuspended: Bool
  let deadlineSeconds: Int64?
  let backoffLimit: Int64
  let backoffLimitPerIndex: Int64?
  let failedIndexesMax: Int64?
  let failurePolicy: PodFailurePolicy
  let successRules: [BatchV1.SuccessPolicyRule]
  /// Whether a deleted pod is replaced only after it has terminated (`podReplacementPolicy:
  /// Failed`).
  let awaitsTermination: Bool
  /// Whether nodes restart failed containers within their pod (`restartPolicy: OnFailure`).
  let restartsInPlace: Bool

  /// Returns nil for a Job whose selector does not match its own pods.
  init?(_ job: StoredObject) {
    guard let selector = LabelSelector(ofWorkload: job) else { return nil }
    let spec = BatchV1.Job(job).spec
    self.selector = selector
    template = spec.template
    parallelism = spec.parallelism?.asCount ?? 1
    completions = spec.completions?.asCount
    indexCount = spec.completionMode == "Indexed" ? completions : nil
    isSuspended = spec.suspend == true
    deadlineSeconds = spec.activeDeadlineSeconds?.asCount
    backoffLimit = spec.backoffLimit?.asCount ?? 6
    backoffLimitPerIndex = indexCount == nil ? nil : spec.backoffLimitPerIndex?.asCount
    failedIndexesMax = spec.maxFailedIndexes?.asCount
    failurePolicy = PodFailurePolicy(rules: spec.podFailurePolicy?.rules ?? [])
    successRules = spec.successPolicy?.rules ?? []
    awaitsTermination = spec.podReplacementPolicy == "Failed"
    restartsInPlace = template.spec.restartPolicy == "OnFailure"
  }

  static func isManagedElsewhere(_ job: StoredObject) -> Bool {
    guard let name = BatchV1.Job(job).spec.managedBy else { return false }
    return name != "kubernetes.io/job-controller"
  }
}
