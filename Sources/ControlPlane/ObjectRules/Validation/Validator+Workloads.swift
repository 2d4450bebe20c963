import Base
import JSON
import Objects

/// Validates apps/v1 (pkg/apis/apps/validation).
extension Validator {
  mutating func validateDeployment(_ object: JSONObject) {
    let spec = AppsV1.Deployment(object).spec
    withFieldPath("spec") { validator in
      validator.validateNonnegative("replicas", spec.replicas)
      validator.validateSelectorAndTemplate(spec.selector, spec.template)
      validator.validateStrategy(of: spec)
      validator.validateNonnegative("minReadySeconds", spec.minReadySeconds)
      validator.validateNonnegative("revisionHistoryLimit", spec.revisionHistoryLimit)
      validator.validateNonnegative("progressDeadlineSeconds", spec.progressDeadlineSeconds)
      if let deadline = spec.progressDeadlineSeconds, deadline <= spec.minReadySeconds {
        validator.reportInvalid(
          "progressDeadlineSeconds", deadline, "must be greater than minReadySeconds")
      }
    }
  }

  mutating func validateReplicaSet(_ object: JSONObject) {
    let spec = AppsV1.ReplicaSet(object).spec
    withFieldPath("spec") { validator in
      validator.validateNonnegative("replicas", spec.replicas)
      validator.validateNonnegative("minReadySeconds", spec.minReadySeconds)
      validator.validateSelectorAndTemplate(spec.selector, spec.template)
    }
  }

  private mutating func validateSelectorAndTemplate(
    _ selector: MetaV1.LabelSelector?, _ template: CoreV1.PodTemplateSpec
  ) {
    if let selector {
      withFieldPath("selector") { $0.validateLabelSelector(selector) }
      // Kubernetes uses the same message for ReplicaSets.
      validateNonemptySelector(selector, "deployment")
    } else {
      reportRequired("selector")
    }
    guard let parsed = try? LabelSelector(json: selector?.value) else {
      return reportInvalid(
        "selector", selector?.value, as: "v1.LabelSelector", "invalid label selector")
    }
    // As in Kubernetes' ValidatePodTemplateSpecForReplicaSet.
    withFieldPath("template") { validator in
      validator.validateTemplateLabels(template.metadata, selectedBy: parsed)
      if validator.acceptedTemplate != template.value { validator.validatePodTemplate(template) }
      validator.validateLongRunningTemplate(template, "ReplicaSet")
    }
  }

  mutating func validateTemplateLabels(
    _ meta: MetaV1.ObjectMeta, selectedBy selector: LabelSelector
  ) {
    guard !selector.isEverything, !selector.matches(meta.labels.dictionary) else { return }
    report(
      .invalid, "metadata.labels", value: GoStringFormatting.formatMap(meta.json["labels"]),
      "`selector` does not match template `labels`")
  }

  /// Validates a pod template (ValidatePodTemplateSpec). The current path must be the template.
  mutating func validatePodTemplate(_ template: CoreV1.PodTemplateSpec) {
    let meta = template.metadata
    // Kubernetes omits `metadata` from these paths.
    validateLabels("labels", meta.labels)
    validateAnnotations(meta.annotations)
    let podSpec = template.spec
    withFieldPath("spec") { validator in
      validator.validatePodSpec(podSpec, isTemplate: true)
      if !podSpec.ephemeralContainers.isEmpty {
        validator.reportForbidden(
          "ephemeralContainers", "ephemeral containers not allowed in pod template")
      }
    }
  }

  /// Requires a template for long-running pods: restart policy Always and no deadline.
  mutating func validateLongRunningTemplate(_ template: CoreV1.PodTemplateSpec, _ kind: String) {
    let podSpec = template.spec
    withFieldPath("spec") { validator in
      validator.validateOneOf(["Always"], "restartPolicy", of: podSpec.json)
      if podSpec.activeDeadlineSeconds != nil {
        validator.reportForbidden(
          "activeDeadlineSeconds", "activeDeadlineSeconds in \(kind) is not Supported")
      }
    }
  }

  private mutating func validateStrategy(of spec: AppsV1.DeploymentSpec) {
    let strategy = spec.strategy
    let rolling = strategy.rollingUpdate
    switch strategy.type {
    case "Recreate":
      if rolling != nil {
        reportForbidden(
          "strategy.rollingUpdate", "may not be specified when strategy `type` is 'Recreate'")
      }
    case "RollingUpdate":
      withFieldPath("strategy.rollingUpdate") { $0.validateRollingUpdate(rolling ?? .empty) }
    default:
      report(
        .unsupported, "strategy",
        value: GoStringFormatting.formatStruct("apps.DeploymentStrategy", spec.strategy.value),
        Self.supportedValuesMessage(["Recreate", "RollingUpdate"]))
    }
  }

  private mutating func validateRollingUpdate(_ rolling: AppsV1.RollingUpdateDeployment) {
    let unavailable = validateCountOrPercent("maxUnavailable", rolling.maxUnavailable)
    let surge = validateCountOrPercent("maxSurge", rolling.maxSurge)
    if Self.integerOrPercentValue(unavailable) == 0, Self.integerOrPercentValue(surge) == 0 {
      reportInvalid("maxUnavailable", amount: unavailable, "may not be 0 when `maxSurge` is 0")
    }
    validateAtMost100Percent("maxUnavailable", unavailable)
  }

  mutating func validateCountOrPercent(_ field: String, _ value: IntOrString?) -> IntOrString {
    let value = value ?? .int(0)
    switch value {
    case .int(let number): validateNonnegative(field, Int64(number))
    case .string(let text):
      if !NameSyntax.isPercent(text) { reportInvalid(field, amount: value, NameSyntax.percent) }
    }
    return value
  }

  static func integerOrPercentValue(_ value: IntOrString) -> Int64 {
    switch value {
    case .int(let number): Int64(number)
    case .string: value.percent ?? 0
    }
  }

  // MARK: - Updates

  mutating func validateImmutableSelector(_ object: JSONObject, replacing old: JSONObject) {
    // ReplicaSets and DaemonSets have the selector in the same field.
    let selector = AppsV1.Deployment(object).spec.selector
    guard selector != AppsV1.Deployment(old).spec.selector else { return }
    reportInvalid("spec.selector", selector?.value, as: "v1.LabelSelector", "field is immutable")
  }

  // MARK: - Status

  /// Validates the counters and their upper bounds (ValidateDeploymentStatus,
  /// ValidateReplicaSetStatus).
  mutating func validateWorkloadStatus(_ status: JSONObject, counters: [String]) {
    for counter in counters + ["observedGeneration", "collisionCount"] {
      validateNonnegative(counter, of: status)
    }
    let replicas = AnyKind.Status(status).replicas
    for counter in counters where counter != "replicas" && counter != "unavailableReplicas" {
      if let count = status[counter]?.int64, count > replicas {
        reportInvalid(counter, count, "cannot be greater than status.replicas")
      }
    }
    if let available = status["availableReplicas"]?.int64,
      available > status["readyReplicas"]?.int64 ?? 0
    {
      reportInvalid("availableReplicas", available, "cannot be greater than readyReplicas")
    }
  }
}
