/// The functions of a range vector.
extension Function {
  static let ofWindows: [String: Function] = [
    "rate": windowFunction(.constant) { $0.extrapolatedChange(isCounter: true, per: $0.seconds) },
    "increase": windowFunction(.constant) { $0.extrapolatedChange(isCounter: true) },
    "delta": windowFunction(.constant) { $0.extrapolatedChange(isCounter: false) },
    "irate": windowFunction(.constant) { $0.lastRate },
    "idelta": windowFunction(.constant) { $0.lastChange },
    "resets": windowFunction(.constant) { Double($0.resetCount) },
    "changes": windowFunction(.linear) { Double($0.changeCount) },
    "deriv": windowFunction(.linear) { $0.regression(around: $0.firstTime)?.slope },
    "predict_linear": Function(
      [.matrix, .scalar], .ofWindow(.linear) { $0.predictedValue(in: $1[0]) }),
    "holt_winters": smoothing, "double_exponential_smoothing": smoothing,
    "count_over_time": windowFunction(.constant) { Double($0.indices.count) },
    "present_over_time": windowFunction(.constant) { _ in 1 },
    "absent_over_time": Function([.matrix], .absent),
    "last_over_time": Function([.matrix], .lastOverTime),
    "sum_over_time": windowFunction(.linear) { $0.values.sum },
    "avg_over_time": windowFunction(.linear) { $0.values.mean },
    "min_over_time": windowFunction(.linear) { $0.values.least },
    "max_over_time": windowFunction(.linear) { $0.values.greatest },
    "stdvar_over_time": windowFunction(.linear) { $0.values.variance },
    "stddev_over_time": windowFunction(.linear) { $0.values.deviation },
    "quantile_over_time": Function(
      [.scalar, .matrix], .ofWindow(.sorting) { $0.values.quantile($1[0]) }),
  ]

  private static let smoothing = Function(
    [.matrix, .scalar, .scalar], .ofWindow(.linear) { try $0.smoothed(by: $1[0], trend: $1[1]) })

  private static func windowFunction(
    _ effort: Complexity, _ value: @escaping @Sendable (SampleWindow) -> Double?
  ) -> Function {
    Function([.matrix], .ofWindow(effort) { window, _ in value(window) })
  }
}
