public import Objects

extension Deferred: Equatable where Value: Equatable {
  public static func == (left: Deferred, right: Deferred) -> Bool { left.value == right.value }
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
