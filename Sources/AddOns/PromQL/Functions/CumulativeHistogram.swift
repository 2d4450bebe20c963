/// The cumulative buckets of one histogram at one step, in ascending order of upper bound.
struct CumulativeHistogram {
  private var buckets: [(bound: Double, count: Double)] = []

  /// Buckets must be added in order. Those with equal bounds, such as `1` and `1.0`, are summed.
  mutating func add(bound: Double, count: Double) {
    if buckets.last?.bound == bound {
      buckets[buckets.count - 1].count += count
    } else {
      buckets.append((bound, count))
    }
  }

  /// Estimates a quantile as if the observations were spread evenly within each bucket.
  func quantile(_ fraction: Double) -> Double {
    guard (0...1).contains(fraction) else { return fraction * .infinity }
    guard buckets.count > 1, buckets.last?.bound == .infinity else { return .nan }
    let counts = monotonicCounts
    let last = counts.count - 1
    guard counts[last] != 0 else { return .nan }
    let rank = fraction * counts[last]
    let index = counts[..<last].partitionPoint { $0 >= rank }
    if index == last { return buckets[last - 1].bound }
    if index == 0, buckets[0].bound <= 0 { return buckets[0].bound }
    let (start, below) = index == 0 ? (0, 0) : (buckets[index - 1].bound, counts[index - 1])
    return start + (buckets[index].bound - start) * ((rank - below) / (counts[index] - below))
  }

  /// The counts, forced to be monotonic. Buckets that were not read atomically may decrease, which
  /// would break the binary search.
  private var monotonicCounts: [Double] {
    var highest = buckets[0].count
    return buckets.map { bucket in
      if bucket.count > highest { highest = bucket.count }
      return bucket.count < highest ? highest : bucket.count
    }
  }
}

extension Evaluator {
  /// Evaluates `histogram_quantile`. Series whose label `le` is not a number are ignored.
  func histogramQuantile(
    _ fraction: QueryExpression, of vector: QueryExpression, at steps: EvaluationSteps
  ) throws -> [TimeSeries] {
    let fractions = try evaluateScalars(of: fraction, at: steps)
    let groups = try evaluateSeries(of: vector, at: steps).grouped(
      by: Grouping.allBut(["le"]).filter)
    return try groups.map { key, members in
      let buckets = members.compactMap { series in
        Double(series.labels["le"]).map { (bound: $0, series: series) }
      }.sorted { $0.bound < $1.bound }
      let columns = try samplesByStep(of: buckets.map(\.series), at: steps)
      let samples = columns.reduce { counts, step in
        var histogram = CumulativeHistogram()
        for index in counts.indices {
          histogram.add(bound: buckets[columns.owners[index]].bound, count: counts[index])
        }
        return histogram.quantile(fractions[step])
      }
      return TimeSeries(labels: key.withoutName, samples: samples)
    }.mergedByLabels()
  }
}
