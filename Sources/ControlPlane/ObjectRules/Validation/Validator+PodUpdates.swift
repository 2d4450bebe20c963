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

  mutating func podUpdate(_ object: JSONObject, replacing old: JSONObject) {
    appArmorAnnotations(of: object, replacing: old)
    // If more than the metadata changes, the full pod validation checks the annotation.
    if object.without("metadata") == old.without("metadata") {
      deletionCost(of: object, replacing: old)
    }
    guard let before = old["spec"]?.object, let after = object["spec"]?.object, before != after
    else { return }
    within("spec") { validator in
      for list in ["containers", "initContainers"]
      where before[list]?.array?.count ?? 0 != after[list]?.array?.count ?? 0 {
        return validator.forbidden(list, "pod updates may not add or remove containers")
      }
      // The general pod validation also reports this; Kubernetes reports it twice.
      for list in ["containers", "initContainers"] {
        validator.each(list, of: after) { validator, container, _ in
          if (container["image"]?.string ?? "").isEmpty { validator.required("image") }
        }
      }
      validator.deadlineUpdate(after, before)
      validator.tolerationsUpdate(after, before)
      var before = before
      if !(before["schedulingGates"]?.array ?? []).isEmpty {
        validator.placementUpdate(after, before)
        before["nodeSelector"] = after["nodeSelector"]
        before["affinity"] = Self.withNodeAffinity(of: after, before)
      }
      let changed = Self.changedFields(after, before)
      guard !changed.isEmpty else { return }
      // Kubernetes appends a diff here, whose format is not part of the API.
      validator.forbidden(
        nil, Self.immutableFieldsMessage + "\n" + changed.joined(separator: ", ") + "\n")
    }
  }

  private mutating func deadlineUpdate(_ after: JSONObject, _ before: JSONObject) {
    guard let old = before["activeDeadlineSeconds"]?.int64 else { return }
    guard let new = after["activeDeadlineSeconds"]?.int64 else {
      return report(
        .invalid, "activeDeadlineSeconds", value: "null",
        "must not update from a positive integer to nil value")
    }
    if new > old {
      invalid("activeDeadlineSeconds", new, "must be less than or equal to previous value")
    }
  }

  /// Existing tolerations are immutable, except for `tolerationSeconds`.
  private mutating func tolerationsUpdate(_ after: JSONObject, _ before: JSONObject) {
    let current = Set(
      (after["tolerations"]?.array ?? []).map { $0.object?.without("tolerationSeconds") })
    for toleration in before["tolerations"]?.array ?? []
    where !current.contains(toleration.object?.without("tolerationSeconds")) {
      return forbidden(
        "tolerations", "existing toleration can not be modified except its tolerationSeconds")
    }
  }

  // MARK: - Pods with scheduling gates

  /// A gated pod may narrow its node selection (KEP 3838), by adding labels or adding requirements
  /// to each term.
  private mutating func placementUpdate(_ after: JSONObject, _ before: JSONObject) {
    let labels = before["nodeSelector"]?.object ?? JSONObject()
    if labels.members.contains(where: { after["nodeSelector"]?[$0.name] != $0.value }) {
      report(
        .invalid, "nodeSelector", value: GoText.map(after["nodeSelector"]),
        "only additions to spec.nodeSelector are allowed (no mutations or deletions)")
    }
    let field = "requiredDuringSchedulingIgnoredDuringExecution"
    func terms(_ spec: JSONObject) -> [JSONValue] {
      spec["affinity"]?["nodeAffinity"]?[field]?["nodeSelectorTerms"]?.array ?? []
    }
    let (old, new) = (terms(before), terms(after))
    guard !old.isEmpty, old != new else { return }
    within("affinity.nodeAffinity.\(field).nodeSelectorTerms") { validator in
      guard old.count == new.count else {
        return validator.report(
          .invalid, value: GoText.value(.array(new)),
          "no additions/deletions to non-empty NodeSelectorTerms list are allowed")
      }
      for (position, (old, new)) in zip(old, new).enumerated() where !Self.narrows(new, old) {
        validator.within(index: position) {
          $0.report(
            .invalid, value: GoText.value(new),
            "only additions are allowed (no mutations or deletions)")
        }
      }
    }
  }

  /// Whether the new term starts with the old term's requirements. An empty term matches nothing
  /// and must stay empty.
  private static func narrows(_ new: JSONValue, _ old: JSONValue) -> Bool {
    let lists = ["matchExpressions", "matchFields"]
    if lists.allSatisfy({ (old[$0]?.array ?? []).isEmpty }) {
      return lists.allSatisfy { (new[$0]?.array ?? []).isEmpty }
    }
    return lists.allSatisfy { (new[$0]?.array ?? []).starts(with: old[$0]?.array ?? []) }
  }

  /// Returns the old affinity with the new node affinity, or nil if the result is empty.
  private static func withNodeAffinity(of after: JSONObject, _ before: JSONObject) -> JSONValue? {
    var affinity = before["affinity"]?.object ?? JSONObject()
    affinity["nodeAffinity"] = after["affinity"]?["nodeAffinity"]
    return affinity.isEmpty && after["affinity"] == nil ? nil : .object(affinity)
  }

  /// Returns the fields that differ, ignoring the permitted changes.
  private static func changedFields(_ after: JSONObject, _ before: JSONObject) -> [String] {
    var munged = after
    for field in ["activeDeadlineSeconds", "tolerations"] { munged[field] = before[field] }
    if after["terminationGracePeriodSeconds"] == 1,
      let old = before["terminationGracePeriodSeconds"]?.int64, old < 0
    {
      munged["terminationGracePeriodSeconds"] = before["terminationGracePeriodSeconds"]
    }
    for list in ["containers", "initContainers"] {
      guard let oldContainers = before[list]?.array, let newContainers = munged[list]?.array else {
        continue
      }
      munged[list] = .array(
        zip(newContainers, oldContainers).map { new, old in
          guard var container = new.object else { return new }
          container["image"] = old["image"]
          return .object(container)
        })
    }
    let gates = Set(before["schedulingGates"]?.array ?? [])
    if (after["schedulingGates"]?.array ?? []).allSatisfy(gates.contains) {
      munged["schedulingGates"] = before["schedulingGates"]
    }
    var names = before.members.map(\.name)
    names += munged.members.map(\.name).filter { before[$0] == nil }
    return names.filter { munged[$0] != before[$0] }
  }
}
