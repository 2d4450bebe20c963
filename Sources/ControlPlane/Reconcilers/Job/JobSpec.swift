import JSON
import Objects

/// The wishes of a Job (batch/v1 JobSpec), read once from its untrusted JSON.
struct JobSpec {
  let selector: LabelSelector
  let template: PodTemplate
  let parallelism: Int64
  /// A Job without one works off a queue: the first success means that the queue is empty.
  let completions: Int64?
  /// The number of indexes; nil for a Job that is not Indexed.
  let indexCount: Int64?
  let isSuspended: Bool
  let deadlineSeconds: Int64?
  let backoffLimit: Int64
  let backoffLimitPerIndex: Int64?
  let failedIndexesMax: Int64?
  let failurePolicy: PodFailurePolicy
  let successRules: [JSONValue]
  /// A deleted pod is replaced only when it has ended (`podReplacementPolicy: Failed`).
  let awaitsTermination: Bool
  /// Nodes restart failed containers in their pod (`restartPolicy: OnFailure`).
  let restartsInPlace: Bool

  /// Fails for a Job whose selector would not find its own pods.
  init?(_ job: StoredObject) {
    guard let spec = job.json["spec"], let template = spec["template"],
      let selector = LabelSelector(ofWorkload: job)
    else { return nil }
    self.selector = selector
    self.template = PodTemplate(template)
    parallelism = spec.count("parallelism") ?? 1
    completions = spec.count("completions")
    indexCount = spec["completionMode"] == "Indexed" ? completions : nil
    isSuspended = spec["suspend"]?.bool == true
    deadlineSeconds = spec.count("activeDeadlineSeconds")
    backoffLimit = spec.count("backoffLimit") ?? 6
    backoffLimitPerIndex = indexCount == nil ? nil : spec.count("backoffLimitPerIndex")
    failedIndexesMax = spec.count("maxFailedIndexes")
    failurePolicy = PodFailurePolicy(rules: spec["podFailurePolicy"]?["rules"]?.array ?? [])
    successRules = spec["successPolicy"]?["rules"]?.array ?? []
    awaitsTermination = spec["podReplacementPolicy"] == "Failed"
    restartsInPlace = template["spec"]?["restartPolicy"] == "OnFailure"
  }

  /// Tells whether `spec.managedBy` hands the Job and its pods to another controller.
  static func isManagedElsewhere(_ job: StoredObject) -> Bool {
    guard let name = job.json["spec"]?["managedBy"]?.string else { return false }
    return name != "kubernetes.io/job-controller"
  }
}
