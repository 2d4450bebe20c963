/// Pairs the series of two instant vectors, according to `on`, `ignoring` and `group_left`.
///
/// A match must be unique at each step, but not over the entire range: a pod's series may be
/// followed by that of its replacement.
struct VectorMatching {
  let operation: BinaryOperation
  let steps: EvaluationSteps
  let evaluator: Evaluator

  private var modifiers: BinaryOperation.Modifiers { operation.modifiers }
  /// Whether the left operand is the "one" side of the match, as with `group_right`.
  private var isSwapped: Bool { modifiers.cardinality == .oneToMany }

  /// Returns the samples of `vector` that have a matching sample in `other` at the same step or, if
  /// `isMatched` is false, those that have none.
  func samples(of vector: [TimeSeries], matchedIn other: [TimeSeries], are isMatched: Bool) throws
    -> [TimeSeries]
  {
    var result = vector
    let indicesByKey = indicesByKey(in: vector)
    let partners = Dictionary(grouping: other) { modifiers.matching.key(of: $0.labels) }
    for (key, indices) in indicesByKey {
      let columns = try evaluator.samplesByStep(of: partners[key] ?? [], at: steps)
      for index in indices {
        result[index].samples.removeAll { columns[steps.index(at: $0.time)].isEmpty == isMatched }
      }
    }
    return result.filter { !$0.samples.isEmpty }
  }

  /// Applies the operator to each matching pair of series. The result has the order of the "many"
  /// side.
  func join(_ left: [TimeSeries], _ right: [TimeSeries]) throws -> [TimeSeries] {
    let (many, one) = isSwapped ? (right, left) : (left, right)
    let indicesByKey = indicesByKey(in: many)
    let sizes = many.seriesCounts(at: steps)
    var results = [[TimeSeries]](repeating: [], count: many.count)
    for (key, partners) in one.grouped(by: modifiers.matching.key) {
      let columns = try evaluator.samplesByStep(of: partners, at: steps)
      // Prometheus ignores duplicates at the steps where the other side is empty.
      if let step = columns.occupied.first(where: { columns[$0].count > 1 && sizes[$0] > 0 }) {
        let duplicates = columns[step].indices.map { partners[columns.owners[$0]].labels }
        throw QueryEvaluationError.manyToMany(
          key: key, isOnLeft: isSwapped, duplicates[0], duplicates[1])
      }
      let indices = indicesByKey[key] ?? []
      for index in indices { results[index] = try joinSeries(many[index], with: partners, columns) }
      if indices.count > 1 { try checkUnique(indices.flatMap { results[$0] }) }
    }
    return try Array(results.joined()).mergedByLabels()
  }

  private func indicesByKey(in vector: [TimeSeries]) -> [Labels: [Int]] {
    Dictionary(grouping: vector.indices) { modifiers.matching.key(of: vector[$0].labels) }
  }

  /// Applies the operator to one series and its matching series on the other side. It starts a new
  /// result series whenever the matching series changes, because labels may be copied from it.
  private func joinSeries(
    _ series: TimeSeries, with partners: [TimeSeries], _ columns: SamplesByStep
  ) throws -> [TimeSeries] {
    var runs: [TimeSeries] = []
    var lastPartner: Int?
    for sample in series.samples {
      let column = columns[steps.index(at: sample.time)]
      guard let other = column.first else { continue }
      let (left, right) = isSwapped ? (other, sample.value) : (sample.value, other)
      guard let value = operation.apply(left, right, keeping: left) else { continue }
      let partner = columns.owners[column.startIndex]
      if partner != lastPartner {
        try evaluator.consumeWorkBudget(Evaluator.WorkCost.series)
        let labels = resultLabels(series.labels, partner: partners[partner].labels)
        runs.append(TimeSeries(labels: labels, samples: []))
        lastPartner = partner
      }
      runs[runs.count - 1].samples.append(Sample(time: sample.time, value: value))
    }
    return runs
  }

  private func resultLabels(_ own: Labels, partner: Labels) -> Labels {
    var labels = operation.keepsName ? own : own.withoutName
    if modifiers.cardinality == .oneToOne { return modifiers.matching.filter(labels) }
    for name in modifiers.copiedLabels { labels[name] = partner[name] }
    return labels
  }

  /// Throws if the results for one set of matching labels are ambiguous at any step.
  private func checkUnique(_ results: [TimeSeries]) throws(QueryEvaluationError) {
    guard modifiers.cardinality == .oneToOne else {
      _ = try results.mergedByLabels(or: .ambiguousGrouping)
      return
    }
    let columns = SamplesByStep(results, at: steps)
    if columns.occupied.contains(where: { columns[$0].count > 1 }) { throw .implicitManyToOne }
  }
}

extension [TimeSeries] {
  /// Returns, for each step, the number of series that have a sample at that step.
  func seriesCounts(at steps: EvaluationSteps) -> [Int] {
    var sizes = [Int](repeating: 0, count: steps.count)
    for series in self {
      for sample in series.samples { sizes[steps.index(at: sample.time)] += 1 }
    }
    return sizes
  }
}
