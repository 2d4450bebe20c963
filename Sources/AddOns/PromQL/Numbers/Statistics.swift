/// A sum that compensates for rounding errors (Neumaier's variant of Kahan summation).
struct CompensatedSum {
  private var sum = 0.0
  private var error = 0.0

  var value: Double { sum.isInfinite ? sum : sum + error }

  mutating func add(_ term: Double) {
    let next = sum + term
    error += sum.magnitude >= term.magnitude ? (sum - next) + term : (term - next) + sum
    sum = next
  }
}

/// The statistics for aggregations across series and over time. There must be at least one value.
extension ArraySlice<Double> {
  var sum: Double { reduce(into: CompensatedSum()) { $0.add($1) }.value }

  var mean: Double {
    let (total, count) = (sum, Double(count))
    // If the sum has overflowed, divide each value first, because the mean may still be finite.
    return total.isFinite ? total / count : reduce(0) { $0 + $1 / count }
  }

  /// The minimum and maximum values. They are NaN only if all values are NaN.
  var least: Double { reduce(.nan) { $1 < $0 || $0.isNaN ? $1 : $0 } }
  var greatest: Double { reduce(.nan) { $1 > $0 || $0.isNaN ? $1 : $0 } }

  /// The population variance, by Welford's method.
  var variance: Double {
    var (seen, mean, squares) = (0.0, CompensatedSum(), CompensatedSum())
    for value in self {
      seen += 1
      let distance = value - mean.value
      mean.add(distance / seen)
      squares.add(distance * (value - mean.value))
    }
    return squares.value / seen
  }

  var deviation: Double { variance.squareRoot() }

  /// Returns a quantile by interpolating between the two nearest values. NaN sorts before all other
  /// values. A fraction below 0 gives -Inf, and one above 1 gives +Inf.
  func quantile(_ fraction: Double) -> Double {
    guard (0...1).contains(fraction) else { return fraction * .infinity }
    let ordered = sorted { $0 < $1 || ($0.isNaN && !$1.isNaN) }
    let rank = fraction * Double(count - 1)
    let (lower, weight) = (Int(rank), rank - rank.rounded(.down))
    return ordered[lower] * (1 - weight) + ordered[Swift.min(lower + 1, count - 1)] * weight
  }
}
