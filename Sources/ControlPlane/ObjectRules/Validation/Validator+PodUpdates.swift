import Base
import JSON
import Objects

/// Validates updates of a pod's spec (ValidatePodUpdate).
extension Validator {
  private static let immutableFieldsMessage = """
    pod updates may not change fields other than `spec.containers[*].image`,\
    `spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions \
    to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it \
    was previously negative)
    """

  mutating func validatePodUpdate(_ object: JSONObject, replacing old: JSONObject) {
    validateAppArmorAnnotations(of: object, replacing: old)
    // If more than the metadata changes, the full pod validation checks the deletion cost.
    if object.without("metadata") == old.without("metadata") {
      validateDeletionCost(of: object, replacing: old)
    }
    guard object["spec"] != nil, old["spec"] != nil else { return }
    let (before, after) = (CoreV1.Pod(old).spec, CoreV1.Pod(object).spec)
    guard before != after else { return }
    withFieldPath("spec") { validator in
      let lists = after.containerLists
      for (new, old) in zip(lists, before.containerLists)
      where new.containers.count != old.containers.count {
        return validator.reportForbidden(new.field, "pod updates may not add or remove containers")
      }
      // The general pod validation also reports this; Kubernetes reports it twice.
      for (list, containers) in lists {
        validator.forEach(list, containers) { if $1.image.isEmpty { $0.reportRequired("image") } }
      }
      validator.validateDeadlineUpdate(after, before)
      validator.validateTolerationsUpdate(after, before)
      var before = before
      if !before.schedulingGates.isEmpty {
        validator.validatePlacementUpdate(after, before)
        before.json["nodeSelector"] = after.json["nodeSelector"]
        before.affinity = Self.withNodeAffinity(of: after, before)
      }
      let changed = Self.changedFields(after, before)
      guard !changed.isEmpty else { return }
      // Kubernetes appends a diff here, whose format is not part of the API.
      validator.reportForbidden(
        nil, Self.immutableFieldsMessage + "\n" + changed.joined(separator: ", ") + "\n")
    }
  }

  private mutating func validateDeadlineUpdate(_ after: CoreV1.PodSpec, _ before: CoreV1.PodSpec) {
    guard let old = before.activeDeadlineSeconds else { return }
    guard let new = after.activeDeadlineSeconds else {
      return report(
        .invalid, "activeDeadlineSeconds", value: "null",
        "must not update from a positive integer to nil value")
    }
    if new > old {
      reportInvalid("activeDeadlineSeconds", new, "must be less than or equal to previous value")
    }
  }

  /// Existing tolerations are immutable, except for `tolerationSeconds`.
  private mutating func validateTolerationsUpdate(_ after: CoreV1.PodSpec, _ before: CoreV1.PodSpec)
  {
    let current = Set(after.tolerations.map { $0.json.without("tolerationSeconds") })
    for toleration in before.tolerations
    where !current.contains(toleration.json.without("tolerationSeconds")) {
      return reportForbidden(
        "tolerations", "existing toleration can not be modified except its tolerationSeconds")
    }
  }

  // MARK: - Pods with scheduling gates

  /// A gated pod may narrow its node selection (KEP 3838), by adding labels or adding requirements
  /// to each term.
  private mutating func validatePlacementUpdate(_ after: CoreV1.PodSpec, _ before: CoreV1.PodSpec) {
    let labels = before.nodeSelector
    if labels.json.members.contains(where: { after.nodeSelector.json[$0.name] != $0.value }) {
      report(
        .invalid, "nodeSelector", value: GoStringFormatting.formatMap(after.json["nodeSelector"]),
        "only additions to spec.nodeSelector are allowed (no mutations or deletions)")
    }
    let field = "requiredDuringSchedulingIgnoredDuringExecution"
    func terms(_ spec: CoreV1.PodSpec) -> [CoreV1.NodeSelectorTerm] {
      spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms
        ?? []
    }
    let (old, new) = (terms(before), terms(after))
    guard !old.isEmpty, old != new else { return }
    withFieldPath("affinity.nodeAffinity.\(field).nodeSelectorTerms") { validator in
      guard old.count == new.count else {
        return validator.report(
          .invalid, value: GoStringFormatting.goSyntax(.array(new.map(\.value))),
          "no additions/deletions to non-empty NodeSelectorTerms list are allowed")
      }
      for (position, (old, new)) in zip(old, new).enumerated()
      where !Self.onlyAddsRequirements(new, old) {
        validator.withFieldPath(index: position) {
          $0.report(
            .invalid, value: GoStringFormatting.goSyntax(new.value),
            "only additions are allowed (no mutations or deletions)")
        }
      }
    }
  }

  /// Whether the new term starts with the old term's requirements. An empty term matches nothing
  /// and must stay empty.
  private static func onlyAddsRequirements(
    _ new: CoreV1.NodeSelectorTerm, _ old: CoreV1.NodeSelectorTerm
  )
    -> Bool
  {
    if old.matchExpressions.isEmpty, old.matchFields.isEmpty {
      return new.matchExpressions.isEmpty && new.matchFields.isEmpty
    }
    return new.matchExpressions.starts(with: old.matchExpressions)
      && new.matchFields.starts(with: old.matchFields)
  }

  /// Returns the old affinity with the new node affinity, or nil if the result is empty.
  private static func withNodeAffinity(
    of after: CoreV1.PodSpec, _ before: CoreV1.PodSpec
  ) -> CoreV1.Affinity? {
    var affinity = before.affinity ?? .empty
    affinity.nodeAffinity = after.affinity?.nodeAffinity
    return affinity.isEmpty && after.affinity == nil ? nil : affinity
  }

  /// Returns the fields that differ, ignoring the permitted changes.
  private static func changedFields(_ after: CoreV1.PodSpec, _ before: CoreV1.PodSpec) -> [String] {
    var munged = after.json
    let former = before.json
    var permitted = ["activeDeadlineSeconds", "tolerations"]
    if after.terminationGracePeriodSeconds == 1, before.terminationGracePeriodSeconds ?? 0 < 0 {
      permitted.append("terminationGracePeriodSeconds")
    }
    let gates = Set(before.schedulingGates.map(\.json))
    if after.schedulingGates.allSatisfy({ gates.contains($0.json) }) {
      permitted.append("schedulingGates")
    }
    for field in permitted { munged[field] = former[field] }
    for ((list, new), (_, old)) in zip(after.containerLists, before.containerLists)
    where !new.isEmpty {
      munged[list] = .array(
        zip(new, old).map { new, old in
          var container = new
          container.json["image"] = old.json["image"]
          return container.value
        })
    }
    let names = former.members.map(\.name) + munged.members.map(\.name).filter { former[$0] == nil }
    return names.filter { munged[$0] != former[$0] }
  }
}
