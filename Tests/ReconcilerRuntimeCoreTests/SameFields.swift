import Objects

/// Returns whether the decoded fields of two pods are equal, including lazily decoded ones.
func haveSameFields(_ left: PodSummary?, _ right: PodSummary?) -> Bool {
  guard let left, let right else { return left == nil && right == nil }
  return (left.node, left.phase, left.isReady, left.readySince, left.scheduler, left.isGated)
    == (right.node, right.phase, right.isReady, right.readySince, right.scheduler, right.isGated)
    && (left.priority, left.requirements, left.affinityRules, left.claims)
      == (right.priority, right.requirements, right.affinityRules, right.claims)
}

/// Returns whether two objects have equal values in all fields, or are both nil. A field that
/// cannot be compared counts as different.
func haveSameFields<Object: AnyObject>(_ left: Object?, _ right: Object?) -> Bool {
  guard let left, let right else { return left == nil && right == nil }
  func isEqual<Value: Equatable>(_ value: Value, _ other: Any) -> Bool { value == other as? Value }
  return zip(Mirror(reflecting: left).children, Mirror(reflecting: right).children).allSatisfy {
    guard let value = $0.value as? any Equatable else { return false }
    return isEqual(value, $1.value)
  }
}
