/// The evenly spaced times at which an expression is evaluated, in milliseconds.
struct EvaluationSteps: RandomAccessCollection {
  private let start: Int64
  private let interval: Int64
  let startIndex = 0
  let endIndex: Int

  init(from start: Int64, through end: Int64, by interval: Int64) {
    precondition(interval > 0)
    self.start = start
    self.interval = interval
    endIndex = end < start ? 0 : Int((end - start) / interval) + 1
  }

  /// Creates the steps of a subquery. They are multiples of its interval, so they do not shift with
  /// the query time.
  init(multiplesOf interval: Int64, in times: ClosedRange<Int64>) {
    let multiple = times.lowerBound / interval * interval
    let first = multiple < times.lowerBound ? multiple + interval : multiple
    self.init(from: first, through: times.upperBound, by: interval)
  }

  subscript(index: Int) -> Int64 { start + Int64(index) * interval }

  /// `time` must be the time of a step.
  func index(at time: Int64) -> Int { Int((time - start) / interval) }
}

extension RandomAccessCollection where Index == Int {
  /// Returns the first index at which the predicate is true, by binary search. It must be true for
  /// all later elements.
  func partitionPoint(where predicate: (Element) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = (low + high) / 2
      if predicate(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
