import JSON
import Objects

/// Validates meta/v1 LabelSelector and core/v1 NodeSelector.
extension Validator {
  static let valuesRequiredMessage = "must be specified when `operator` is 'In' or 'NotIn'"
  static let valuesForbiddenMessage =
    "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"

  mutating func validateLabelSelector(_ selector: MetaV1.LabelSelector) {
    validateLabels("matchLabels", selector.matchLabels)
    forEach("matchExpressions", selector.matchExpressions) { validator, requirement in
      validator.validateSelectorOperator(of: requirement)
      validator.validateQualifiedName("key", requirement.key)
      validator.forEach("values", requirement.values) {
        $0.reportInvalid(nil, $1, NameSyntax.validateLabelValue($1))
      }
    }
  }

  mutating func validateSelectorOperator(of requirement: MetaV1.LabelSelectorRequirement) {
    let values = requirement.values
    switch requirement.operator {
    case "In", "NotIn": if values.isEmpty { reportRequired("values", Self.valuesRequiredMessage) }
    case "Exists", "DoesNotExist":
      if !values.isEmpty { reportForbidden("values", Self.valuesForbiddenMessage) }
    case let other: reportInvalid("operator", other, "not a valid selector operator")
    }
  }

  mutating func validateAffinity(_ affinity: CoreV1.Affinity) {
    let required = "requiredDuringSchedulingIgnoredDuringExecution"
    let preferred = "preferredDuringSchedulingIgnoredDuringExecution"
    withObjectIfPresent("nodeAffinity", affinity.nodeAffinity) { validator, affinity in
      validator.withObjectIfPresent(
        required, affinity.requiredDuringSchedulingIgnoredDuringExecution
      ) {
        $0.validateNodeSelector($1)
      }
      validator.forEach(preferred, affinity.preferredDuringSchedulingIgnoredDuringExecution) {
        validator, term in
        validator.validateWeight(term.weight)
        validator.withFieldPath("preference") { $0.validateNodeSelectorTerm(term.preference) }
      }
    }
    // Affinity and anti-affinity have the same fields.
    let antiAffinity = affinity.podAntiAffinity.map { CoreV1.PodAffinity($0.json) }
    for (field, affinity) in [
      ("podAffinity", affinity.podAffinity), ("podAntiAffinity", antiAffinity),
    ] {
      withObjectIfPresent(field, affinity) { validator, affinity in
        validator.forEach(required, affinity.requiredDuringSchedulingIgnoredDuringExecution) {
          $0.validatePodAffinityTerm($1)
        }
        validator.forEach(preferred, affinity.preferredDuringSchedulingIgnoredDuringExecution) {
          validator, term in
          validator.validateWeight(term.weight)
          validator.withObjectIfPresent("podAffinityTerm", of: term.json) {
            $0.validatePodAffinityTerm(.init($1))
          }
        }
      }
    }
  }

  private mutating func validateWeight(_ weight: Int64) {
    if !(1...100).contains(weight) { reportInvalid("weight", weight, "must be in the range 1-100") }
  }

  mutating func validateNodeSelector(_ selector: CoreV1.NodeSelector) {
    if selector.nodeSelectorTerms.isEmpty {
      reportRequired("nodeSelectorTerms", "must have at least one node selector term")
    }
    forEach("nodeSelectorTerms", selector.nodeSelectorTerms) { $0.validateNodeSelectorTerm($1) }
  }

  private mutating func validateNodeSelectorTerm(_ term: CoreV1.NodeSelectorTerm) {
    forEach("matchExpressions", term.matchExpressions) { validator, requirement in
      validator.validateNodeRequirement(requirement)
      validator.validateQualifiedName("key", requirement.key)
    }
    forEach("matchFields", term.matchFields) { validator, requirement in
      if requirement.values.count != 1 {
        validator.reportRequired(
          "values",
          "must be only one value when `operator` is 'In' or 'NotIn' for node field selector")
      }
      if requirement.key != "metadata.name" {
        validator.reportInvalid("key", requirement.key, "not a valid field selector key")
      }
    }
  }

  private mutating func validateNodeRequirement(_ requirement: CoreV1.NodeSelectorRequirement) {
    guard requirement.operator == "Gt" || requirement.operator == "Lt" else {
      return validateSelectorOperator(of: .init(requirement.json))
    }
    if requirement.values.count != 1 {
      reportRequired("values", "must be specified single value when `operator` is 'Lt' or 'Gt'")
    }
  }

  /// Checks a list of label keys whose values, taken from the pod, extend `labelSelector`.
  private mutating func validateLabelKeys(
    _ field: String, _ keys: [String], extending selector: MetaV1.LabelSelector?
  ) {
    if !keys.isEmpty, selector == nil { reportForbidden(field, "needs a labelSelector") }
    forEach(field, keys) { $0.reportInvalid(nil, $1, NameSyntax.validateQualifiedName($1)) }
  }

  private mutating func validatePodAffinityTerm(_ term: CoreV1.PodAffinityTerm) {
    withObjectIfPresent("labelSelector", term.labelSelector) { $0.validateLabelSelector($1) }
    withObjectIfPresent("namespaceSelector", term.namespaceSelector) {
      $0.validateLabelSelector($1)
    }
    validateLabelKeys("matchLabelKeys", term.matchLabelKeys, extending: term.labelSelector)
    validateLabelKeys("mismatchLabelKeys", term.mismatchLabelKeys, extending: term.labelSelector)
    // These errors have the path of the field, not of the element.
    for namespace in term.namespaces {
      reportInvalid("namespace", namespace, NameSyntax.validateDNSLabel(namespace))
    }
    if term.topologyKey.isEmpty { reportRequired("topologyKey", "can not be empty") }
    validateQualifiedName("topologyKey", term.topologyKey)
  }

  mutating func validateTopologySpread(_ spec: CoreV1.PodSpec) {
    var seen: Set<[String]> = []
    forEach("topologySpreadConstraints", spec.topologySpreadConstraints) { validator, constraint in
      let skew = constraint.maxSkew
      if skew <= 0 { validator.reportInvalid("maxSkew", skew, "must be greater than zero") }
      if constraint.topologyKey.isEmpty {
        validator.reportRequired("topologyKey", "can not be empty")
      } else {
        validator.validateQualifiedName("topologyKey", constraint.topologyKey)
      }
      let unsatisfiable = constraint.whenUnsatisfiable
      validator.validateOneOf(
        ["DoNotSchedule", "ScheduleAnyway"], "whenUnsatisfiable", unsatisfiable)
      let key = constraint.topologyKey
      if !seen.insert([key, unsatisfiable]).inserted {
        validator.reportDuplicate("{topologyKey, whenUnsatisfiable}", "{\(key), \(unsatisfiable)}")
      }
      if let domains = constraint.minDomains {
        if domains <= 0 {
          validator.reportInvalid("minDomains", domains, "must be greater than zero")
        }
        if unsatisfiable != "DoNotSchedule" {
          validator.reportInvalid(
            "minDomains", domains,
            "can only use minDomains if whenUnsatisfiable=DoNotSchedule, not \(unsatisfiable)")
        }
      }
      validator.withObjectIfPresent("labelSelector", constraint.labelSelector) {
        $0.validateLabelSelector($1)
      }
      validator.validateLabelKeys(
        "matchLabelKeys", constraint.matchLabelKeys, extending: constraint.labelSelector)
      validator.validateOneOf(
        ["Honor", "Ignore"], "nodeAffinityPolicy", constraint.nodeAffinityPolicy)
      validator.validateOneOf(["Honor", "Ignore"], "nodeTaintsPolicy", constraint.nodeTaintsPolicy)
    }
  }

  static let taintEffects = ["NoSchedule", "PreferNoSchedule", "NoExecute"]

  mutating func validateTolerations(_ tolerations: [CoreV1.Toleration]) {
    forEach("tolerations", tolerations) { validator, toleration in
      let (key, operation) = (toleration.key, toleration.operator)
      let (value, effect) = (toleration.value, toleration.effect)
      if !key.isEmpty { validator.validateQualifiedName("key", key) }
      if key.isEmpty, operation != "Exists" {
        validator.reportInvalid(
          "operator", operation,
          "operator must be Exists when `key` is empty, which means \"match all values and all "
            + "keys\"")
      }
      if toleration.tolerationSeconds != nil, effect != "NoExecute" {
        validator.reportInvalid(
          "effect", effect, "effect must be 'NoExecute' when `tolerationSeconds` is set")
      }
      switch operation {
      case "", "Equal":
        let messages = NameSyntax.validateLabelValue(value)
        if !messages.isEmpty {
          validator.reportInvalid("operator", value, messages.joined(separator: ";"))
        }
      case "Exists":
        if !value.isEmpty {
          validator.reportInvalid(
            "operator", value, "value must be empty when `operator` is 'Exists'")
        }
      default: validator.reportUnsupported("operator", operation, ["Equal", "Exists"])
      }
      if !effect.isEmpty { validator.validateOneOf(Self.taintEffects, "effect", effect) }
    }
  }
}
