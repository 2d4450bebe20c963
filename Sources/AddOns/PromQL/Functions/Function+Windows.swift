/// The functions of a range vector.
extension Function {
  static let ofWindows: [String: Function] = [
    "rate": window(.constant) { $0.extrapolatedChange(isCounter: true, per: $0.seconds) },
    "increase": window(.constant) { $0.extrapolatedChange(isCounter: true) },
    "delta": window(.constant) { $0.extrapolatedChange(isCounter: false) },
    "irate": window(.constant) { $0.lastRate },
    "idelta": window(.constant) { $0.lastChange },
    "resets": window(.constant) { Double($0.resetCount) },
    "changes": window(.linear) { Double($0.changeCount) },
    "deriv": window(.linear) { $0.regression(around: $0.firstTime)?.slope },
    "predict_linear": Function(
      [.matrix, .scalar], .ofWindow(.linear) { $0.prediction(in: $1[0]) }),
    "holt_winters": smoothing,
    "double_exponential_smoothing": smoothing,
    "count_over_time": window(.constant) { Double($0.indices.count) },
    "present_over_time": window(.constant) { _ in 1 },
    "absent_over_time": Function([.matrix], .absent),
    "last_over_time": Function([.matrix], .lastOverTime),
    "sum_over_time": window(.linear) { $0.values.sum },
    "avg_over_time": window(.linear) { $0.values.mean },
    "min_over_time": window(.linear) { $0.values.least },
    "max_over_time": window(.linear) { $0.values.greatest },
    "stdvar_over_time": window(.linear) { $0.values.variance },
    "stddev_over_time": window(.linear) { $0.values.deviation },
    "quantile_over_time": Function(
      [.scalar, .matrix], .ofWindow(.sorting) { $0.values.quantile($1[0]) }),
  ]

  private static let smoothing = Function(
    [.matrix, .scalar, .scalar], .ofWindow(.linear) { try $0.smoothed(by: $1[0], trend: $1[1]) })

  private static func window(_ effort: Complexity, _ value: @escaping @Sendable (Window) -> Double?)
    -> Function
  {
    Function([.matrix], .ofWindow(effort) { window, _ in value(window) })
  }
}
