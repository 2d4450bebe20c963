/// A firing alert, with the PrometheusRule that defines it and the active silences that match it.
struct FiringAlert {
  let alert: Alert
  let rule: SourceObjectReference
  let silences: [Silence]

  /// Returns the silences that stop the notifications to the receivers in a namespace. If a rule
  /// watches another namespace, that namespace cannot stop the notifications to the rule's owner.
  func silences(for namespace: String) -> [Silence] {
    guard namespace == rule.namespace else { return silences }
    return silences.filter { $0.origin.isPrivileged || $0.origin.namespace == namespace }
  }
}
