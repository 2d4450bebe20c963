import Base

/// The reason why a valid query cannot be evaluated. The messages match those of Prometheus where
/// it has the same error.
public enum QueryEvaluationError: Error, Equatable, Sendable, CustomStringConvertible {
  case tooManySamples(limit: Int)
  case tooMuchWork
  case sameLabels
  /// Two series have the same matching labels on the side of the operator where they must be
  /// unique.
  case manyToMany(key: Labels, isOnLeft: Bool, Labels, Labels)
  case implicitManyToOne
  case ambiguousGrouping
  case invalidLabelName(String)
  case invalidPattern(String)
  case invalidDestination(String, function: String)
  case countOverflow(Double)
  case smoothingFactor(Double)
  case trendFactor(Double)

  public var description: String {
    let advice = "select fewer series, a shorter range or a longer step"
    return switch self {
    case .tooManySamples(let limit):
      "query processing would load too many samples into memory in query execution "
        + "(more than \(limit)): \(advice)"
    case .tooMuchWork: "query processing would take too long: \(advice)"
    case .sameLabels: "vector cannot contain metrics with the same labelset"
    case .manyToMany(let key, let isOnLeft, let first, let second):
      "found duplicate series for the match group \(key.selectorText) on the "
        + "\(isOnLeft ? "left" : "right") hand-side of the operation: "
        + "[\(second.selectorText), \(first.selectorText)];"
        + "many-to-many matching not allowed: matching labels must be unique on one side"
    case .implicitManyToOne:
      "multiple matches for labels: many-to-one matching must be explicit (group_left/group_right)"
    case .ambiguousGrouping:
      "multiple matches for labels: grouping labels must ensure unique matches"
    case .invalidLabelName(let name): "invalid label name \(GoStringFormatting.quoted(name))"
    case .invalidPattern(let text): "invalid regular expression in label_replace(): \(text)"
    case .invalidDestination(let name, let function):
      "invalid destination label name in \(function)(): \(name)"
    case .countOverflow(let count): "Scalar value \(GoFloat.formatGeneral(count)) overflows int64"
    case .smoothingFactor(let factor):
      "invalid smoothing factor. Expected: 0 < sf < 1, got: \(GoFloat.formatFixed(factor, precision: 6))"
    case .trendFactor(let factor):
      "invalid trend factor. Expected: 0 < tf < 1, got: \(GoFloat.formatFixed(factor, precision: 6))"
    }
  }
}
