extension Evaluator {
  func evaluateBinaryOperation(_ operation: BinaryOperation, at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    let left = try evaluateSeries(of: operation.left, at: steps)
    let right = try evaluateSeries(of: operation.right, at: steps)
    if operation.right.type == .scalar {
      return try left.mapValues(keepsName: operation.keepsName) {
        operation.apply(
          $0.value, right[0].samples[steps.index(at: $0.time)].value, keeping: $0.value)
      }
    }
    if operation.left.type == .scalar {
      return try right.mapValues(keepsName: operation.keepsName) {
        operation.apply(
          left[0].samples[steps.index(at: $0.time)].value, $0.value, keeping: $0.value)
      }
    }
    let matching = VectorMatching(operation: operation, steps: steps, evaluator: self)
    return switch operation.kind {
    case .arithmetic, .comparison: try matching.join(left, right)
    case .set(.and): try matching.samples(of: left, matchedIn: right, are: true)
    case .set(.unless): try matching.samples(of: left, matchedIn: right, are: false)
    case .set(.or):
      try (left + matching.samples(of: right, matchedIn: left, are: false)).mergedByLabels()
    }
  }
}
