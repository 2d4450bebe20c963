import Base
import JSON
import Objects
import ReconcilerKit

/// Checks pods and workload templates against the standards that their namespace's labels select,
/// like Kubernetes' PodSecurity admission.
enum PodSecurity {
  /// The maximum number of existing pods that are checked when a namespace's level changes.
  private static let checkedPodsMax = 3000

  private static let templatePaths: [String: [String]] = [
    "podtemplates": ["template"], "replicationcontrollers": ["spec", "template"],
    "replicasets": ["spec", "template"], "deployments": ["spec", "template"],
    "statefulsets": ["spec", "template"], "daemonsets": ["spec", "template"],
    "jobs": ["spec", "template"], "cronjobs": ["spec", "jobTemplate", "spec", "template"],
  ]

  /// Returns the path to the pod or pod template in an object, or nil if the kind has none.
  static func podTemplateFieldPath(in kind: Kind) -> [String]? {
    kind.isCustom ? nil : kind == .pod ? [] : templatePaths[kind.plural]
  }

  /// Returns a pod, or the pod template of a workload.
  static func podTemplate(of object: JSONObject, _ kind: Kind) -> CoreV1.Pod? {
    podTemplateFieldPath(in: kind)?.reduce(JSONValue.object(object)) { $0?[$1] }
      .map { CoreV1.Pod(value: $0) }
  }

  /// Rejects a pod that violates the enforced standard, and a namespace with invalid labels.
  ///
  /// As in Kubernetes, a namespace's own level rejects only the pods of a workload. The default
  /// level `baseline` also rejects the workload, because its author does not expect any level.
  static func validate(
    _ object: JSONObject, _ attempt: ObjectRegistry.WriteAttempt, in view: ClusterView,
    notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) {
    let kind = attempt.kind
    let isEphemeral = attempt.subresource == WriteIntent.Subresource.ephemeralContainers.rawValue
    guard !kind.isCustom, attempt.subresource.isEmpty || isEphemeral else { return }
    if kind == .namespace {
      return try validate(namespace: object, replacing: attempt.old, in: view, notes: &notes)
    }
    guard let pod = podTemplate(of: object, kind) else { return }
    let namespace = object.metadata.namespace
    let labels = PodSecurityLabels(of: view[ObjectKey(.namespace, name: namespace)], in: view)
    guard !labels.restrictsNothing else { return }
    // An existing pod can still be updated, for example to remove finalizers, unless its images
    // change.
    if kind == .pod, let old = attempt.old, images(of: pod) == images(of: CoreV1.Pod(old)) {
      return
    }
    func violationMessage(of standard: SecurityStandard) -> String? {
      let violations = standard.violations(of: pod, in: view).map(\.description)
      return violations.isEmpty
        ? nil : "PodSecurity \"\(standard)\": \(violations.joined(separator: ", "))"
    }
    notes.auditAnnotations[PodSecurityLabels.prefix + "audit-violations"] =
      violationMessage(of: labels.audit).map { "would violate \($0)" }
    if kind == .pod {
      notes.auditAnnotations[PodSecurityLabels.prefix + "enforce-policy"] = "\(labels.enforce)"
    }
    var isEnforcedOnWorkload: Bool {
      labels.isDefault && labels.enforce.level == .baseline
        && attempt.old.flatMap { podTemplate(of: $0.json, kind) }?.spec != pod.spec
    }
    if kind == .pod || isEnforcedOnWorkload, let message = violationMessage(of: labels.enforce) {
      let advice = labels.isDefault ? DefaultPodSecurity.exemptionAdvice(for: namespace) : ""
      throw .forbidden(kind, name: object.metadata.name, reason: "violates \(message)\(advice)")
    }
    if let violationMessage = violationMessage(of: labels.warn) {
      notes.warnings.append("would violate \(violationMessage)")
    }
  }

  private static func images(of pod: CoreV1.Pod) -> [Bytes] {
    pod.spec.allContainers.map { Bytes($0.image) }
  }

  private static func validate(
    namespace: JSONObject, replacing old: StoredObject?, in view: ClusterView,
    notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) {
    let name = namespace.metadata.name
    try DefaultPodSecurity.validateDefaultLevelLabel(namespace, replacing: old)
    let new = StoredObject(
      key: .object(ObjectKey(.namespace, name: name)), json: namespace, createRevision: 0,
      modRevision: 0)
    let labels = PodSecurityLabels(of: new, in: view)
    let before = PodSecurityLabels(of: old, in: view)
    guard labels.errors.isEmpty || labels.errors == before.errors else {
      throw .invalid(.namespace, name: name, labels.errors)
    }
    guard let old else { return }
    notes.warnings += warnings(aboutDefaultOf: new, replacing: old, view)
    // Always check existing pods when a namespace first gets its own level, because they may have
    // been created before the default level was set.
    let hadLevel = old.meta.labels[DefaultPodSecurity.enforceLabel] != nil
    let hasLevel = new.meta.labels[DefaultPodSecurity.enforceLabel] != nil
    let (now, was) = (labels.enforce, hasLevel && !hadLevel ? SecurityStandard() : before.enforce)
    let isRelaxed = was.level == .restricted && now.minorVersion == was.minorVersion
    guard now != was, now.level != .privileged, !isRelaxed else { return }
    notes.warnings += warnings(aboutPodsIn: name, under: now, view)
  }

  /// Returns the warnings about the pods of all namespaces to which a new default level applies.
  private static func warnings(
    aboutDefaultOf new: StoredObject, replacing old: StoredObject, _ view: ClusterView
  ) -> [String] {
    guard let text = new.meta.labels[DefaultPodSecurity.label],
      text != old.meta.labels[DefaultPodSecurity.label],
      let level = SecurityStandard.Level(rawValue: text), level != .privileged
    else { return [] }
    let standard = SecurityStandard(level: level)
    var (checked, found) = (0, [String]())
    for namespace in view.objects(.namespace) where namespace.usesDefaultPodSecurity {
      guard checked < checkedPodsMax else {
        return found + ["new PodSecurity default level only checked against \(checked) pods"]
      }
      checked += view.count(of: .pod, in: namespace.meta.name)
      found += warnings(aboutPodsIn: namespace.meta.name, under: standard, view)
    }
    return found
  }

  /// Pods that violate the same controls share one warning.
  private static func warnings(
    aboutPodsIn namespace: String, under standard: SecurityStandard, _ view: ClusterView
  ) -> [String] {
    let pods = view.objects(.pod, in: namespace)
    var names: [String: [String]] = [:]
    for pod in pods.prefix(checkedPodsMax) {
      let reasons = standard.violations(of: CoreV1.Pod(pod), in: view).map(\.reason)
      if !reasons.isEmpty {
        names[reasons.joined(separator: ", "), default: []].append(pod.meta.name)
      }
    }
    var warnings: [String] = []
    if pods.count > checkedPodsMax {
      warnings.append(
        "new PodSecurity enforce level only checked against the first \(checkedPodsMax) of "
          + "\(pods.count) existing pods")
    }
    guard !names.isEmpty else { return warnings }
    warnings.append(
      "existing pods in namespace \"\(namespace)\" violate the new PodSecurity enforce level "
        + "\"\(standard)\"")
    return warnings
      + names.map { reasons, names in
        let others = names.count - 1
        let more =
          others == 0 ? "" : " (and \(others) \(PodSecurityChecks.pluralize("other pod", others)))"
        return "\(names.min() ?? "")\(more): \(reasons)"
      }.sorted()
  }
}
