/// The samples of several series, ordered by step. A column holds the values of one step, in the
/// order of their series.
struct SamplesByStep {
  private var values: [Double]
  /// For each stored value, the index of the series that it came from.
  private(set) var owners: [Int]
  /// The offset in `values` at which each column starts. A column ends where the next one starts.
  private var starts: [Int]
  private let steps: EvaluationSteps
  /// The range of steps outside which there are no values.
  let occupied: Range<Int>

  /// Groups the samples by step with a counting sort, in time linear in the number of samples and
  /// occupied steps.
  init(_ members: [TimeSeries], at steps: EvaluationSteps) {
    let first = members.compactMap { $0.samples.first?.time }.min().map(steps.index(at:)) ?? 0
    let last = members.compactMap { $0.samples.last?.time }.max().map(steps.index(at:)) ?? -1
    self.steps = steps
    occupied = first..<(last + 1)
    values = Array(repeating: 0, count: members.sampleCount)
    owners = Array(repeating: 0, count: values.count)
    starts = Array(repeating: 0, count: occupied.count + 1)
    for series in members {
      for sample in series.samples { starts[steps.index(at: sample.time) - first + 1] += 1 }
    }
    for column in 0..<occupied.count { starts[column + 1] += starts[column] }
    var free = starts
    for (owner, series) in members.enumerated() {
      for sample in series.samples {
        let column = steps.index(at: sample.time) - first
        values[free[column]] = sample.value
        owners[free[column]] = owner
        free[column] += 1
      }
    }
  }

  subscript(step: Int) -> ArraySlice<Double> {
    guard occupied.contains(step) else { return [] }
    return values[starts[step - occupied.lowerBound]..<starts[step - occupied.lowerBound + 1]]
  }

  func reduce(_ value: (ArraySlice<Double>, _ step: Int) -> Double) -> [Sample] {
    occupied.compactMap { step in
      let column = self[step]
      return column.isEmpty ? nil : Sample(time: steps[step], value: value(column, step))
    }
  }
}

extension Evaluator {
  /// Groups the samples by step, and counts the steps against the query's work limit, because they
  /// may far outnumber the samples.
  func samplesByStep(of members: [TimeSeries], at steps: EvaluationSteps)
    throws(QueryEvaluationError) -> SamplesByStep
  {
    let columns = SamplesByStep(members, at: steps)
    try consumeWorkBudget(columns.occupied.count * WorkCost.storedSample)
    return columns
  }
}
