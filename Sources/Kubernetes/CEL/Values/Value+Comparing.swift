import Base

extension Value {
  /// Implements `==`. Numbers are compared by value across types; other values of different types
  /// are unequal.
  public func equals(_ other: Value) -> Bool {
    switch (self, other) {
    case (.null, .null), (.optional(nil), .optional(nil)): true
    case (.type(let left), .type(let right)): left == right
    case (.optional(let left?), .optional(let right?)): left.equals(right)
    case (.opaque(let left), .opaque(let right)): left.equals(right)
    case (.list(let left), .list(let right)): left.equals(right)
    case (.map(let left), .map(let right)):
      left.entries.count == right.entries.count
        && left.entries.allSatisfy { right[$0.key]?.equals($0.value) == true }
    default: order(relativeTo: other) == 0
    }
  }

  /// Returns -1, 0 or 1, or nil for values that are unordered, such as NaN.
  func order(relativeTo other: Value) -> Int? {
    func compare<Side: Comparable>(_ left: Side, _ right: Side) -> Int? {
      left < right ? -1 : left > right ? 1 : left == right ? 0 : nil
    }
    switch (self, other) {
    case (.bool(let left), .bool(let right)): return compare(left ? 1 : 0, right ? 1 : 0)
    case (.string(let left), .string(let right)), (.bytes(let left), .bytes(let right)):
      return compare(left, right)
    case (.duration(let left), .duration(let right)): return compare(left, right)
    case (.timestamp(let left), .timestamp(let right)):
      return compare(left.nanoseconds, right.nanoseconds)
    // An integer is converted to the nearest double for comparison with a double.
    case (.double(let left), _): return other.approximation.flatMap { compare(left, $0) }
    case (_, .double(let right)): return approximation.flatMap { compare($0, right) }
    default:
      guard let left = integerValue, let right = other.integerValue else { return nil }
      return compare(left, right)
    }
  }

  var integerValue: Int128? {
    switch self {
    case .int(let number): Int128(number)
    case .uint(let number): Int128(number)
    case .double(let number): Int128(exactly: number)
    default: nil
    }
  }

  private var approximation: Double? {
    switch self {
    case .int(let number): Double(number)
    case .uint(let number): Double(number)
    case .double(let number): number
    default: nil
    }
  }
}
