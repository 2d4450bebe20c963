import PromQL

/// The stored samples, overlaid with those that a group's rules have produced so far in one
/// evaluation.
struct OverlaySeriesSource: SeriesSource {
  private let stored: any SeriesSource
  private let time: Int64
  /// The new values, by the metric's name and then by series.
  private var overlayValues: [String: [Labels: Double]] = [:]

  init(stored: any SeriesSource, time: Int64) {
    self.stored = stored
    self.time = time
  }

  /// The new samples, which have not been stored yet.
  var samples: [(labels: Labels, sample: Sample)] {
    overlayValues.valuesByKey.flatMap(\.sortedByKey).map { ($0, Sample(time: time, value: $1)) }
  }

  mutating func set(_ labels: Labels, to value: Double) {
    overlayValues[labels[Labels.metricName], default: [:]][labels] = value
  }

  /// Marks series as stale, unless a rule sets their value before or after this call.
  mutating func markStale(_ series: [Labels]) {
    for labels in series where overlayValues[labels[Labels.metricName]]?[labels] == nil {
      set(labels, to: Sample.staleMarker)
    }
  }

  func forEachSeries(
    matching matchers: [LabelMatcher], in times: ClosedRange<Int64>,
    _ visit: (Labels, [Sample]) throws -> Void
  ) throws {
    var unvisited = overlaySamples(matching: matchers, in: times)
    try stored.forEachSeries(matching: matchers, in: times) { labels, samples in
      guard let sample = unvisited.removeValue(forKey: labels) else {
        return try visit(labels, samples)
      }
      try visit(labels, samples.prefix { $0.time < time } + [sample])
    }
    for (labels, sample) in unvisited { try visit(labels, [sample]) }
  }

  func labels(matching matchers: [LabelMatcher], in times: ClosedRange<Int64>) throws -> [Labels] {
    let known = try stored.labels(matching: matchers, in: times)
    return Array(Set(known).union(overlaySamples(matching: matchers, in: times).keys))
  }

  private func overlaySamples(matching matchers: [LabelMatcher], in times: ClosedRange<Int64>)
    -> [Labels: Sample]
  {
    guard times.contains(time) else { return [:] }
    let ofName = matchers.filter { $0.name == Labels.metricName }
    var found: [Labels: Sample] = [:]
    for (name, values) in overlayValues where ofName.allSatisfy({ $0.accepts(name) }) {
      for (labels, value) in values where matchers.allSatisfy({ $0.accepts(labels[$0.name]) }) {
        found[labels] = Sample(time: time, value: value)
      }
    }
    return found
  }
}
