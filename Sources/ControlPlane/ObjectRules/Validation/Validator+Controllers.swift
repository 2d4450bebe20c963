import Base
import JSON
import Objects

/// Validates DaemonSet, StatefulSet, ControllerRevision (pkg/apis/apps/validation),
/// ReplicationController and PodTemplate (pkg/apis/core/validation).
extension Validator {
  // MARK: - DaemonSet

  mutating func validateDaemonSet(_ object: JSONObject) {
    let spec = AppsV1.DaemonSet(object).spec
    let template = spec.template
    withFieldPath("spec") { validator in
      validator.withObjectIfPresent("selector", spec.selector) { $0.validateLabelSelector($1) }
      validator.validateTemplateMatch(spec.template, spec.selector)
      if let selector = spec.selector { validator.validateNonemptySelector(selector, "daemonset") }
      validator.withFieldPath("template") { validator in
        validator.validatePodTemplate(template)
        validator.validateLongRunningTemplate(template, "DaemonSet")
      }
      validator.validateNonnegative("minReadySeconds", spec.minReadySeconds)
      validator.validateDaemonSetStrategy(of: spec)
      validator.validateNonnegative("revisionHistoryLimit", spec.revisionHistoryLimit)
    }
  }

  /// An invalid selector is reported separately.
  mutating func validateTemplateMatch(
    _ template: CoreV1.PodTemplateSpec, _ selector: MetaV1.LabelSelector?
  ) {
    guard let selector = try? LabelSelector(json: selector?.value) else { return }
    withFieldPath("template") { $0.validateTemplateLabels(template.metadata, selectedBy: selector) }
  }

  mutating func validateNonemptySelector(_ selector: MetaV1.LabelSelector, _ kind: String) {
    guard selector.matchLabels.isEmpty, selector.matchExpressions.isEmpty else { return }
    reportInvalid(
      "selector", selector.value, as: "v1.LabelSelector", "empty selector is invalid for \(kind)")
  }

  private mutating func validateDaemonSetStrategy(of spec: AppsV1.DaemonSetSpec) {
    let strategy = spec.updateStrategy
    switch strategy.type {
    case "OnDelete": break
    case "RollingUpdate":
      guard let rolling = strategy.rollingUpdate else {
        return reportRequired("updateStrategy.rollingUpdate")
      }
      withFieldPath("updateStrategy.rollingUpdate") { $0.validateDaemonSetRollingUpdate(rolling) }
    default:
      report(
        .unsupported, "updateStrategy",
        value: GoStringFormatting.formatStruct("apps.DaemonSetUpdateStrategy", strategy.value),
        Self.supportedValuesMessage(["OnDelete", "RollingUpdate"]))
    }
  }

  private mutating func validateDaemonSetRollingUpdate(_ rolling: AppsV1.RollingUpdateDaemonSet) {
    let unavailable = validateCountOrPercent("maxUnavailable", rolling.maxUnavailable)
    let surge = validateCountOrPercent("maxSurge", rolling.maxSurge)
    validateAtMost100Percent("maxUnavailable", unavailable)
    validateAtMost100Percent("maxSurge", surge)
    switch (Self.integerOrPercentValue(unavailable) != 0, Self.integerOrPercentValue(surge) != 0) {
    case (true, true):
      reportInvalid("maxSurge", amount: surge, "may not be set when maxUnavailable is non-zero")
    case (false, false): reportRequired("maxUnavailable", "cannot be 0 when maxSurge is 0")
    case (true, false), (false, true): break
    }
  }

  mutating func validateAtMost100Percent(_ field: String, _ value: IntOrString) {
    guard let percent = value.percent, percent > 100 else { return }
    reportInvalid(field, amount: value, "must not be greater than 100%")
  }

  mutating func validateDaemonSetStatus(_ status: JSONObject) {
    for counter in [
      "currentNumberScheduled", "numberMisscheduled", "desiredNumberScheduled", "numberReady",
      "observedGeneration", "updatedNumberScheduled", "numberAvailable", "numberUnavailable",
      "collisionCount",
    ] {
      validateNonnegative(counter, of: status)
    }
  }

  // MARK: - StatefulSet

  mutating func validateStatefulSet(_ object: JSONObject) {
    let spec = AppsV1.StatefulSet(object).spec
    withFieldPath("spec") { validator in
      validator.validatePodManagement(of: spec)
      validator.validateStatefulSetStrategy(of: spec)
      validator.withObjectIfPresent(
        "persistentVolumeClaimRetentionPolicy", spec.persistentVolumeClaimRetentionPolicy
      ) { validator, policy in
        for field in ["whenDeleted", "whenScaled"] {
          validator.validateOneOf(["Delete", "Retain"], field, of: policy.json)
        }
      }
      validator.validateNonnegative("replicas", spec.replicas)
      validator.validateNonnegative("minReadySeconds", spec.minReadySeconds)
      validator.withObjectIfPresent("ordinals", spec.ordinals) {
        $0.validateNonnegative("start", $1.start)
      }
      if let selector = spec.selector {
        validator.withFieldPath("selector") { $0.validateLabelSelector(selector) }
        validator.validateNonemptySelector(selector, "statefulset")
      } else {
        validator.reportRequired("selector")
      }
      validator.validateTemplateMatch(spec.template, spec.selector)
      validator.forEach("volumeClaimTemplates", spec.volumeClaimTemplates) { validator, claim in
        validator.validatePersistentVolumeClaim(claim.json)
      }
      let template = Self.templateWithClaims(of: spec)
      validator.withFieldPath("template") { validator in
        validator.validatePodTemplate(template)
        validator.validateLongRunningTemplate(template, "StatefulSet")
      }
    }
  }

  /// Returns a StatefulSet's pod template with a volume for each claim template, and without
  /// `hostname` and `subdomain`, which the controller sets.
  private static func templateWithClaims(of spec: AppsV1.StatefulSetSpec) -> CoreV1.PodTemplateSpec
  {
    var template = spec.template
    // A claim template without a name gets no volume.
    let names = Set(spec.volumeClaimTemplates.compactMap { $0.metadata.json["name"]?.string })
    let claims = names.sorted().map { name in
      CoreV1.Volume {
        $0.name = name
        $0.persistentVolumeClaim = .init { $0.claimName = name }
      }
    }
    template.spec.volumes = template.spec.volumes.filter { !names.contains($0.name) } + claims
    template.spec.hostname = ""
    template.spec.subdomain = ""
    return template
  }

  private mutating func validatePodManagement(of spec: AppsV1.StatefulSetSpec) {
    switch spec.podManagementPolicy {
    case "": reportRequired("podManagementPolicy")
    case "OrderedReady", "Parallel": break
    case let policy:
      reportInvalid("podManagementPolicy", policy, "must be 'OrderedReady' or 'Parallel'")
    }
  }

  private mutating func validateStatefulSetStrategy(of spec: AppsV1.StatefulSetSpec) {
    let strategy = spec.updateStrategy
    let rolling = strategy.rollingUpdate
    switch strategy.type {
    case "": reportRequired("updateStrategy")
    case "OnDelete":
      if let rolling {
        reportInvalid(
          "updateStrategy.rollingUpdate", rolling.value,
          as: "apps.RollingUpdateStatefulSetStrategy",
          "only allowed for updateStrategy 'RollingUpdate'")
      }
    case "RollingUpdate":
      withObjectIfPresent("updateStrategy.rollingUpdate", rolling) {
        $0.validateStatefulSetRollingUpdate($1)
      }
    default:
      reportInvalid(
        "updateStrategy", strategy.value, as: "apps.StatefulSetUpdateStrategy",
        "must be 'RollingUpdate' or 'OnDelete'")
    }
  }

  private mutating func validateStatefulSetRollingUpdate(
    _ rolling: AppsV1.RollingUpdateStatefulSetStrategy
  ) {
    validateNonnegative("partition", rolling.partition)
    guard rolling.maxUnavailable != nil else { return }
    let unavailable = validateCountOrPercent("maxUnavailable", rolling.maxUnavailable)
    if Self.integerOrPercentValue(unavailable) == 0 {
      reportInvalid("maxUnavailable", amount: unavailable, "cannot be 0")
    }
    validateAtMost100Percent("maxUnavailable", unavailable)
  }

  private static let statefulSetImmutableMessage = """
    updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', \
    'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and \
    'minReadySeconds' are forbidden
    """

  mutating func validateStatefulSetUpdate(_ object: JSONObject, replacing old: JSONObject) {
    func immutablePart(_ object: JSONObject) -> JSONObject? {
      object["spec"]?.object?.without(
        "replicas", "ordinals", "template", "updateStrategy", "revisionHistoryLimit",
        "persistentVolumeClaimRetentionPolicy", "minReadySeconds")
    }
    if immutablePart(object) != immutablePart(old) {
      reportForbidden("spec", Self.statefulSetImmutableMessage)
    }
  }

  mutating func validateStatefulSetStatus(_ status: JSONObject) {
    let counters = ["readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas"]
    for counter in ["replicas"] + counters + ["observedGeneration", "collisionCount"] {
      validateNonnegative(counter, of: status)
    }
    let counts = AppsV1.StatefulSetStatus(status)
    for counter in counters {
      if let count = status[counter]?.int64, count > counts.replicas {
        reportInvalid(counter, count, "cannot be greater than status.replicas")
      }
    }
    if let available = status["availableReplicas"]?.int64, available > counts.readyReplicas {
      reportInvalid("availableReplicas", available, "cannot be greater than status.readyReplicas")
    }
  }

  // MARK: - ReplicationController, PodTemplate, ControllerRevision

  mutating func validateReplicationController(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let labels = spec["selector"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      validator.validateNonnegative("minReadySeconds", of: spec)
      if labels.isEmpty { validator.reportRequired("selector") }
      validator.validateNonnegative("replicas", of: spec)
      guard let template = spec["template"]?.object.map({ CoreV1.PodTemplateSpec($0) }) else {
        return validator.reportRequired("template")
      }
      validator.withFieldPath("template") { validator in
        validator.validateControllerLabels(template, labels)
        validator.validatePodTemplate(template)
        validator.validateLongRunningTemplate(template, "ReplicationController")
      }
    }
  }

  private mutating func validateControllerLabels(
    _ template: CoreV1.PodTemplateSpec, _ selector: JSONObject
  ) {
    let labels = template.metadata.json["labels"]
    guard selector.members.contains(where: { labels?[$0.name] != $0.value }) else { return }
    report(
      .invalid, "metadata.labels", value: GoStringFormatting.formatMap(labels),
      "`selector` does not match template `labels`")
  }

  mutating func validatePodTemplateObject(_ object: JSONObject) {
    let template = CoreV1.PodTemplateSpec(value: object["template"])
    withFieldPath("template") { $0.validatePodTemplate(template) }
  }

  mutating func validateControllerRevision(_ object: JSONObject) {
    if object["data"]?.isNull != false { reportRequired("data", "data is mandatory") }
    validateNonnegative("revision", AppsV1.ControllerRevision(object).revision)
  }

  mutating func validateControllerRevisionUpdate(_ object: JSONObject, replacing old: JSONObject) {
    guard object["data"] != old["data"] else { return }
    reportInvalid("data", object["data"], as: "runtime.RawExtension", "field is immutable")
  }
}
