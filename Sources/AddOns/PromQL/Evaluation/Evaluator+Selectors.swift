/// Reads samples from the source. Only one series' stored samples are in memory at a time.
extension Evaluator {
  /// At each step, takes the latest sample, unless that is older than the lookback period or is a
  /// stale marker.
  func evaluateInstantSelector(
    _ matchers: [LabelMatcher], _ timing: TimeModifiers, at steps: EvaluationSteps,
    value: (Sample) -> Double
  ) throws -> [TimeSeries] {
    let window = window(of: QueryLimits.lookbackMilliseconds, timing, at: steps)
    return try mapSeries(of: .stored(matchers), in: window.times) { samples in
      window.mapWindows(over: samples) { _, inside in
        let latest = samples[inside.upperBound - 1]
        return latest.isStale ? nil : value(latest)
      }
    }
  }

  /// Returns the samples of a range vector, for a query whose value is that vector.
  func samples(of range: RangeVector, at steps: EvaluationSteps) throws -> [TimeSeries] {
    let times = window(of: range.milliseconds, range.timing, at: steps).times
    return try mapSeries(of: range.sampleSource, in: times) { samples in
      samples.filter { !$0.isStale && times.contains($0.time) }
    }
  }

  /// Reduces each series' window at each step to one value. Empty windows are left out.
  func reduceWindows(
    _ range: RangeVector, at steps: EvaluationSteps,
    by value: (SampleWindow, _ step: Int) throws -> Double?
  ) throws -> [TimeSeries] {
    let sliding = window(of: range.milliseconds, range.timing, at: steps)
    return try mapSeries(of: range.sampleSource, in: sliding.times) { stored in
      let samples = stored.filter { !$0.isStale }
      var window = SampleWindow(over: samples)
      return try sliding.mapWindows(over: samples) { step, inside in
        window.indices = inside
        window.bounds = sliding.bounds(at: steps[step])
        window.evaluationTime = steps[step]
        return try value(window, step)
      }
    }
  }

  private func window(of milliseconds: Int64, _ timing: TimeModifiers, at steps: EvaluationSteps)
    -> SlidingWindow
  {
    let anchor: Int64? =
      switch timing.anchor {
      case nil: nil
      case .start: span.lowerBound
      case .end: span.upperBound
      case .time(let time): time
      }
    return SlidingWindow(
      steps: steps, length: milliseconds, anchor: anchor, offset: timing.offsetMilliseconds)
  }

  /// Transforms each series, and sorts them so that the storage order affects no sums or ties.
  private func mapSeries(
    of origin: RangeVector.SampleSource, in times: ClosedRange<Int64>,
    _ transform: ([Sample]) throws -> [Sample]
  ) throws -> [TimeSeries] {
    var result: [TimeSeries] = []
    func add(_ labels: Labels, _ input: [Sample]) throws {
      try consumeWorkBudget(WorkCost.series + input.count * WorkCost.storedSample)
      let samples = try transform(input)
      try reserveMemory(samples: samples.count)
      if !samples.isEmpty { result.append(TimeSeries(labels: labels, samples: samples)) }
    }
    switch origin {
    case .stored(let matchers): try source.forEachSeries(matching: matchers, in: times, add)
    case .subquery(let inner, let interval):
      for series in try evaluateSeries(
        of: inner, at: EvaluationSteps(multiplesOf: interval, in: times))
      {
        try add(series.labels, series.samples)
      }
    }
    return result.sortedByLabels()
  }
}
