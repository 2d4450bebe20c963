/// The time range that a selector covers, as it moves from step to step. All times are in
/// milliseconds.
struct SlidingWindow {
  let steps: EvaluationSteps
  let length: Int64
  /// The time of the `@` modifier. With it, the window is fixed, and ends at this time minus the
  /// offset.
  let anchor: Int64?
  let offset: Int64

  var times: ClosedRange<Int64> {
    bounds(at: steps[0]).lowerBound...bounds(at: steps[steps.count - 1]).upperBound
  }

  /// Returns the window at an evaluation time. Both ends are inclusive, as in Prometheus 2.
  func bounds(at time: Int64) -> ClosedRange<Int64> {
    let end = (anchor ?? time) - offset
    return (end - length)...end
  }

  /// Calls `value` with the sample indexes of each step whose window has samples. Both ends only
  /// move forward and gaps are skipped, so the cost is linear in samples and values.
  func mapWindows(over samples: [Sample], value: (_ step: Int, Range<Int>) throws -> Double?)
    rethrows
    -> [Sample]
  {
    var result: [Sample] = []
    var (step, first, end) = (0, 0, 0)
    while step < steps.endIndex {
      let window = bounds(at: steps[step])
      while end < samples.count, samples[end].time <= window.upperBound { end += 1 }
      while first < end, samples[first].time < window.lowerBound { first += 1 }
      guard first < samples.count else { break }
      guard first < end else {
        step = steps.partitionPoint { bounds(at: $0).upperBound >= samples[first].time }
        continue
      }
      if let value = try value(step, first..<end) {
        result.append(Sample(time: steps[step], value: value))
      }
      step += 1
    }
    return result
  }
}
