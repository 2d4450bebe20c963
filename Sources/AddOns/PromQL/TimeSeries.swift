/// One series of a result. Its samples are ordered by time.
public struct TimeSeries: Sendable {
  public var labels: Labels
  public var samples: [Sample]

  public init(labels: Labels, samples: [Sample]) {
    self.labels = labels
    self.samples = samples
  }
}

extension [TimeSeries] {
  public var sampleCount: Int { reduce(0) { $0 + $1.samples.count } }

  func sortedByLabels() -> [TimeSeries] { sorted { $0.labels < $1.labels } }

  /// Groups the series by a key. Groups and their members keep their original order.
  func grouped(by key: (Labels) -> Labels) -> [(key: Labels, members: [TimeSeries])] {
    var groups: [(key: Labels, members: [TimeSeries])] = []
    var indexByKey: [Labels: Int] = [:]
    for series in self {
      let key = key(series.labels)
      if let index = indexByKey[key] {
        groups[index].members.append(series)
      } else {
        indexByKey[key] = groups.count
        groups.append((key, [series]))
      }
    }
    return groups
  }

  /// Drops the empty series and merges those with equal labels. Throws `collision` if two series
  /// with equal labels have a sample at the same time.
  func mergedByLabels(or collision: QueryEvaluationError = .sameLabels) throws(QueryEvaluationError)
    -> [TimeSeries]
  {
    var result: [TimeSeries] = []
    for (labels, members) in filter({ !$0.samples.isEmpty }).grouped(by: { $0 }) {
      var samples = members[0].samples
      if members.count > 1 {
        samples = members.flatMap(\.samples).sorted { $0.time < $1.time }
        if zip(samples, samples.dropFirst()).contains(where: { $0.time == $1.time }) {
          throw collision
        }
      }
      result.append(TimeSeries(labels: labels, samples: samples))
    }
    return result
  }

  /// Drops the metric names. As in Prometheus, it is an error if two series then have equal labels,
  /// even if their samples are at different times.
  func withoutNames() throws(QueryEvaluationError) -> [TimeSeries] {
    let result = map { TimeSeries(labels: $0.labels.withoutName, samples: $0.samples) }
    guard Set(result.map(\.labels)).count == count else { throw .sameLabels }
    return result
  }

  /// Replaces each sample's value, and drops the sample where `transform` returns nil.
  func mapValues(keepsName: Bool = false, _ transform: (Sample) -> Double?)
    throws(QueryEvaluationError) -> [TimeSeries]
  {
    try map { series in
      TimeSeries(
        labels: keepsName ? series.labels : series.labels.withoutName,
        samples: series.samples.compactMap { sample in
          transform(sample).map { Sample(time: sample.time, value: $0) }
        })
    }.mergedByLabels()
  }
}

/// Series in memory can be queried like stored ones. There is no index, so this suits only a few
/// series.
extension [TimeSeries]: SeriesSource {
  public func forEachSeries(
    matching matchers: [LabelMatcher], in times: ClosedRange<Int64>,
    _ visit: (Labels, [Sample]) throws -> Void
  ) rethrows {
    for series in self where matchers.allSatisfy({ $0.accepts(series.labels[$0.name]) }) {
      let samples = series.samples.filter { times.contains($0.time) }
      if !samples.isEmpty { try visit(series.labels, samples) }
    }
  }

  public func labels(matching matchers: [LabelMatcher], in times: ClosedRange<Int64>) -> [Labels] {
    var found: [Labels] = []
    forEachSeries(matching: matchers, in: times) { labels, _ in found.append(labels) }
    return found
  }
}
