import Objects

/// Tells whether the facts of two pods are equal, including those that are decoded on first use.
func haveSameFields(_ left: PodFacts?, _ right: PodFacts?) -> Bool {
  guard let left, let right else { return left == nil && right == nil }
  return (left.node, left.phase, left.isReady, left.readySince, left.scheduler, left.isGated)
    == (right.node, right.phase, right.isReady, right.readySince, right.scheduler, right.isGated)
    && (left.priority, left.demands, left.neighbours, left.claims)
      == (right.priority, right.demands, right.neighbours, right.claims)
}

/// Tells whether two objects hold equal values in all their fields, or are both absent. A field
/// that cannot be compared counts as different.
func haveSameFields<Facts: AnyObject>(_ left: Facts?, _ right: Facts?) -> Bool {
  guard let left, let right else { return left == nil && right == nil }
  func isEqual<Value: Equatable>(_ value: Value, _ other: Any) -> Bool { value == other as? Value }
  return zip(Mirror(reflecting: left).children, Mirror(reflecting: right).children).allSatisfy {
    guard let value = $0.value as? any Equatable else { return false }
    return isEqual(value, $1.value)
  }
}
