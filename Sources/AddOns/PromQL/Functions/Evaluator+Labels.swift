import Regex

/// Evaluates `label_replace` and `label_join`. Nested calls can double a label's length repeatedly,
/// so its size is counted against the query's limits before it is allocated.
extension Evaluator {
  func replaceLabel(_ arguments: [QueryExpression], at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    let (template, name, text) = (arguments[2].string, arguments[3].string, arguments[4].string)
    guard let pattern = try? CapturingPattern("^(?:\(text))$") else {
      throw QueryEvaluationError.invalidPattern(text)
    }
    let references = template.count { $0 == "$" }
    return try setLabel(arguments, in: "label_replace", at: steps) { labels in
      let length = labels[name].utf8.count
      let bytesMax = template.utf8.count + references * length
      try consumeWorkBudget(pattern.size * (length + 1) + bytesMax * WorkCost.labelByte)
      return pattern.expandTemplateForFirstMatch(template, in: labels[name])
    }
  }

  func joinLabels(_ arguments: [QueryExpression], at steps: EvaluationSteps) throws -> [TimeSeries]
  {
    let (separator, names) = (arguments[2].string, arguments.dropFirst(3).map(\.string))
    return try setLabel(arguments, in: "label_join", at: steps) { labels in
      let parts = names.map { labels[$0] }
      for part in parts {
        try consumeWorkBudget((1 + part.utf8.count + separator.utf8.count) * WorkCost.labelByte)
      }
      return parts.joined(separator: separator)
    }
  }

  /// Sets a label on each series. The first two arguments are the vector and the label name. A nil
  /// value leaves a series unchanged.
  private func setLabel(
    _ arguments: [QueryExpression], in function: String, at steps: EvaluationSteps,
    to value: (Labels) throws -> String?
  ) throws -> [TimeSeries] {
    let name = arguments[1].string
    guard Labels.isValidUnquoted(name: name) else {
      throw QueryEvaluationError.invalidDestination(name, function: function)
    }
    var vector = try evaluateSeries(of: arguments[0], at: steps)
    for index in vector.indices {
      if let value = try value(vector[index].labels) { vector[index].labels[name] = value }
    }
    return try vector.mergedByLabels()
  }
}
