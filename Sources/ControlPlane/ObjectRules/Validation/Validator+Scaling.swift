import Base
import JSON
import Objects

/// Validates autoscaling/v2 (pkg/apis/autoscaling/validation) and policy/v1
/// (pkg/apis/policy/validation).
extension Validator {
  mutating func validateHorizontalPodAutoscaler(_ object: JSONObject) {
    let spec = AutoscalingV2.HorizontalPodAutoscaler(object).spec
    let minReplicas = spec.minReplicas
    let maxReplicas = spec.maxReplicas
    withFieldPath("spec") { validator in
      if let minReplicas, minReplicas < 1 {
        validator.reportInvalid("minReplicas", minReplicas, "must be greater than or equal to 1")
      }
      if maxReplicas < 1 {
        validator.reportInvalid("maxReplicas", maxReplicas, "must be greater than 0")
      }
      if let minReplicas, maxReplicas < minReplicas {
        validator.reportInvalid(
          "maxReplicas", maxReplicas, "must be greater than or equal to `minReplicas`")
      }
      validator.validateScaleTarget("scaleTargetRef", spec.scaleTargetRef)
      let version = spec.scaleTargetRef.apiVersion
      if version.split(byte: "/").count != 2, spec.scaleTargetRef.kind != "ReplicationController" {
        validator.reportInvalid(
          "scaleTargetRef.apiVersion", version, "must have the form GROUP/VERSION")
      }
      validator.validateMetrics(of: spec, toZero: minReplicas == 0)
      validator.withObjectIfPresent("behavior", spec.behavior) { validator, behavior in
        validator.withObjectIfPresent("scaleUp", behavior.scaleUp) { $0.validateScalingRules($1) }
        validator.withObjectIfPresent("scaleDown", behavior.scaleDown) {
          $0.validateScalingRules($1)
        }
      }
    }
  }

  private mutating func validateScaleTarget(
    _ field: String, _ target: AutoscalingV2.CrossVersionObjectReference
  ) {
    withFieldPath(field) { validator in
      for (part, text) in [("kind", target.kind), ("name", target.name)] {
        if text.isEmpty { validator.reportRequired(part) }
        validator.reportInvalid(part, text, NameSyntax.validatePathSegment(text))
      }
    }
  }

  // MARK: - Metrics

  private static let sources: [(type: String, field: String)] = [
    ("ContainerResource", "containerResource"), ("External", "external"), ("Object", "object"),
    ("Pods", "pods"), ("Resource", "resource"),
  ]

  private mutating func validateMetrics(
    of spec: AutoscalingV2.HorizontalPodAutoscalerSpec, toZero: Bool
  ) {
    forEach("metrics", spec.metrics) { $0.validateMetric($1) }
    let types = spec.metrics.map(\.type)
    if toZero, !types.contains("Object"), !types.contains("External") {
      reportForbidden(
        "metrics",
        "must specify at least one Object or External metric to support scaling to zero replicas")
    }
  }

  private mutating func validateMetric(_ metric: AutoscalingV2.MetricSpec) {
    let type = metric.type
    if type.isEmpty { reportRequired("type", "must specify a metric source type") }
    let known = Self.sources.map(\.type)
    // Kubernetes reports this twice: once for the type and once for its source field.
    if !known.contains(type) {
      reportUnsupported("type", type, known)
      reportUnsupported("type", type, known)
    }
    let present = Self.sources.filter { metric.json[$0.field]?.object != nil }
    if present.count == 1, let source = metric.json[present[0].field]?.object {
      withFieldPath(present[0].field) { $0.validateMetricSource(source, present[0].type) }
    }
    let expected = Self.sources.first { $0.type == type }
    if let expected, metric.json[expected.field]?.object == nil {
      reportRequired(expected.field, "must populate information for the given metric source")
    }
    guard present.count != 1 else { return }
    for other in present where other.type != type {
      reportForbidden(other.field, "must populate the given metric source only")
    }
  }

  private mutating func validateMetricSource(_ source: JSONObject, _ type: String) {
    // All sources have a target, and those with a metric have it in the same field.
    let objectSource = AutoscalingV2.ObjectMetricSource(source)
    let target = objectSource.target
    let (hasValue, average) = (target.value != nil, target.averageValue)
    switch type {
    case "Resource", "ContainerResource":
      let resource = AutoscalingV2.ContainerResourceMetricSource(source)
      if resource.name.isEmpty { reportRequired("name", "must specify a resource name") }
      if type == "ContainerResource", resource.container.isEmpty {
        reportRequired("container", "must specify a container")
      }
      validateMetricTarget(target)
      switch (target.averageUtilization != nil, average != nil) {
      case (true, true):
        reportForbidden(
          "target.averageValue", "may not set both a target raw value and a target utilization")
      case (false, false):
        reportRequired(
          "target.averageUtilization",
          "must set either a target raw value or a target utilization")
      case (true, false), (false, true): break
      }
    case "Object":
      validateScaleTarget("describedObject", objectSource.describedObject)
      validateMetricName(objectSource.metric.name)
      validateMetricTarget(target)
      if !hasValue, average == nil {
        reportRequired("target.averageValue", "must set either a target value or averageValue")
      }
    case "Pods":
      validateMetricName(objectSource.metric.name)
      validateMetricTarget(target)
      if average == nil || average?.isZero == true || average?.isNegative == true {
        reportRequired("target.averageValue", "must specify a positive target averageValue")
      }
    default:
      validateMetricName(objectSource.metric.name)
      validateMetricTarget(target)
      switch (hasValue, average != nil) {
      case (true, true):
        reportForbidden(
          "target.value",
          "may not set both a target value for metric and a per-pod target")
      case (false, false):
        reportRequired(
          "target.averageValue",
          "must set either a target value for metric or a per-pod target")
      case (true, false), (false, true): break
      }
    }
  }

  private mutating func validateMetricName(_ name: String) {
    if name.isEmpty { reportRequired("metric.name", "must specify a metric name") }
    reportInvalid("metric.name", name, NameSyntax.validatePathSegment(name))
  }

  private mutating func validateMetricTarget(_ target: AutoscalingV2.MetricTarget) {
    withFieldPath("target") { validator in
      let type = target.type
      if type.isEmpty { validator.reportRequired("type", "must specify a metric target type") }
      if !["Utilization", "Value", "AverageValue"].contains(type) {
        validator.reportInvalid(
          "type", type, "must be either Utilization, Value, or AverageValue")
      }
      for (field, value) in [("value", target.value), ("averageValue", target.averageValue)] {
        guard let value, value.isZero || value.isNegative else { continue }
        validator.reportInvalid(field, value.description, "must be positive")
      }
      if let percent = target.averageUtilization, percent < 1 {
        validator.reportInvalid("averageUtilization", percent, "must be greater than 0")
      }
    }
  }

  // MARK: - Behavior

  private static let stabilizationSecondsMax: Int64 = 3600
  private static let periodSecondsMax: Int64 = 1800

  private mutating func validateScalingRules(_ rules: AutoscalingV2.HPAScalingRules) {
    if let window = rules.stabilizationWindowSeconds {
      if window < 0 {
        reportInvalid(
          "stabilizationWindowSeconds", window, "must be greater than or equal to zero")
      }
      if window > Self.stabilizationSecondsMax {
        reportInvalid(
          "stabilizationWindowSeconds", window,
          "must be less than or equal to \(Self.stabilizationSecondsMax)")
      }
    }
    validateOneOf(["Disabled", "Max", "Min"], "selectPolicy", rules.selectPolicy)
    if rules.policies.isEmpty { reportRequired("policies", "must specify at least one Policy") }
    forEach("policies", rules.policies) { validator, policy in
      validator.validateOneOf(["Percent", "Pods"], "type", policy.type)
      let period = policy.periodSeconds
      for (field, number) in [("value", policy.value), ("periodSeconds", period)] {
        if number <= 0 { validator.reportInvalid(field, number, "must be greater than zero") }
      }
      if period > Self.periodSecondsMax {
        validator.reportInvalid(
          "periodSeconds", period, "must be less than or equal to \(Self.periodSecondsMax)")
      }
    }
  }

  // MARK: - PodDisruptionBudget

  mutating func validatePodDisruptionBudget(_ object: JSONObject) {
    let spec = PolicyV1.PodDisruptionBudget(object).spec
    if spec.minAvailable != nil, spec.maxUnavailable != nil {
      reportInvalid(
        "spec", spec.value, as: "policy.PodDisruptionBudgetSpec",
        "minAvailable and maxUnavailable cannot be both set")
    }
    withFieldPath("spec") { validator in
      for case (let field, let bound?) in [
        ("minAvailable", spec.minAvailable), ("maxUnavailable", spec.maxUnavailable),
      ] {
        let value = validator.validateCountOrPercent(field, bound)
        validator.validateAtMost100Percent(field, value)
      }
      validator.withObjectIfPresent("selector", spec.selector) { $0.validateLabelSelector($1) }
      validator.validateOneOf(
        ["AlwaysAllow", "IfHealthyBudget"], "unhealthyPodEvictionPolicy",
        spec.unhealthyPodEvictionPolicy)
    }
  }

  mutating func validateDisruptionStatus(_ status: JSONObject) {
    for field in ["disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"] {
      validateNonnegative(field, of: status)
    }
  }
}
