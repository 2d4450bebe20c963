/// The samples of one series within a range vector's time range at one step. There is at least one
/// sample.
struct SampleWindow {
  private let samples: [Sample]
  private let allValues: [Double]
  /// The indexes at which the value decreases. They let a rate avoid scanning every sample of every
  /// window.
  private let resets: [Int]
  var indices = 0..<0
  /// The range's first and last millisecond.
  var bounds: ClosedRange<Int64> = 0...0
  var evaluationTime: Int64 = 0

  init(over samples: [Sample]) {
    self.samples = samples
    allValues = samples.map { $0.value }
    resets = samples.indices.dropFirst().filter { samples[$0].value < samples[$0 - 1].value }
  }

  var values: ArraySlice<Double> { allValues[indices] }
  var seconds: Double { (bounds.upperBound - bounds.lowerBound).inSeconds }
  var firstTime: Int64 { first.time }
  var resetCount: Int { ownResets.count }

  private var first: Sample { samples[indices.lowerBound] }
  private var last: Sample { samples[indices.upperBound - 1] }
  private var nextToLast: Sample? { indices.count > 1 ? samples[indices.upperBound - 2] : nil }

  private var ownResets: ArraySlice<Int> {
    let start = resets.partitionPoint { $0 > indices.lowerBound }
    return resets[start..<resets.partitionPoint { $0 >= indices.upperBound }]
  }

  var changeCount: Int {
    zip(values, values.dropFirst()).count { $0 != $1 && !($0.isNaN && $1.isNaN) }
  }

  var lastChange: Double? { nextToLast.map { last.value - $0.value } }

  var lastRate: Double? {
    guard let before = nextToLast else { return nil }
    let increase = last.value < before.value ? last.value : last.value - before.value
    return increase / (last.time - before.time).inSeconds
  }

  /// Extrapolates the change between the first and the last sample to the entire range.
  ///
  /// If the samples stop well before a boundary of the range, the series is assumed to extend by
  /// half an interval. A decrease of a counter is a reset. Counters are not extrapolated below 0.
  func extrapolatedChange(isCounter: Bool, per divisor: Double = 1) -> Double? {
    guard indices.count > 1 else { return nil }
    var change = last.value - first.value
    let sampled = (last.time - first.time).inSeconds
    var gapBefore = (first.time - bounds.lowerBound).inSeconds
    if isCounter {
      for index in ownResets { change += allValues[index - 1] }
      let sinceZero = sampled * (first.value / change)
      if change > 0, first.value >= 0, sinceZero < gapBefore { gapBefore = sinceZero }
    }
    let interval = sampled / Double(indices.count - 1)
    func extrapolatedGap(_ gap: Double) -> Double { gap < interval * 1.1 ? gap : interval / 2 }
    let covered =
      sampled + extrapolatedGap(gapBefore)
      + extrapolatedGap((bounds.upperBound - last.time).inSeconds)
    return change * (covered / sampled / divisor)
  }

  /// Fits a line by least squares. Its slope is per second, and its intercept lies at `origin`.
  func regression(around origin: Int64) -> (slope: Double, intercept: Double)? {
    guard indices.count > 1 else { return nil }
    if first.value.isFinite, values.allSatisfy({ $0 == first.value }) { return (0, first.value) }
    var (x, y, xy, xx) = (CompensatedSum(), CompensatedSum(), CompensatedSum(), CompensatedSum())
    for sample in samples[indices] {
      let seconds = (sample.time - origin).inSeconds
      x.add(seconds)
      y.add(sample.value)
      xy.add(seconds * sample.value)
      xx.add(seconds * seconds)
    }
    guard y.value.isFinite else { return (.nan, .nan) }
    let count = Double(indices.count)
    let covariance = xy.value - x.value * y.value / count
    let slope = covariance / (xx.value - x.value * x.value / count)
    return (slope, y.value / count - slope * x.value / count)
  }

  func predictedValue(in seconds: Double) -> Double? {
    regression(around: evaluationTime).map { $0.slope * seconds + $0.intercept }
  }

  /// Smooths by Holt's linear method. Both factors lie between 0 and 1.
  func smoothed(by factor: Double, trend trendFactor: Double) throws(QueryEvaluationError)
    -> Double?
  {
    if factor <= 0 || factor >= 1 { throw .smoothingFactor(factor) }
    if trendFactor <= 0 || trendFactor >= 1 { throw .trendFactor(trendFactor) }
    guard let second = values.dropFirst().first else { return nil }
    var (level, trend) = (first.value, second - first.value)
    for value in values.dropFirst() {
      let next = factor * value + (1 - factor) * (level + trend)
      trend = trendFactor * (next - level) + (1 - trendFactor) * trend
      level = next
    }
    return level
  }
}
