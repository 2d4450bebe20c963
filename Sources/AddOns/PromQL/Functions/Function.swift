/// A function of PromQL: its types, and how it is evaluated.
struct Function: Sendable {
  private(set) var name = ""
  /// Any further arguments have the type of the last parameter.
  let parameters: [QueryValueType]
  let argumentCounts: ClosedRange<Int>
  let result: QueryValueType
  let body: Implementation

  struct ScalarArguments {
    let columns: [[Double]]
    let step: Int

    subscript(index: Int) -> Double { columns[index][step] }
  }

  typealias OfValue = @Sendable (Double, ScalarArguments) -> Double?
  typealias OfWindow = @Sendable (SampleWindow, ScalarArguments) throws -> Double?

  enum Implementation {
    /// Maps each sample of an instant vector. Nil drops the sample.
    case ofValue(OfValue)
    /// Reduces each window of a range vector. Nil gives no sample.
    case ofWindow(Complexity, OfWindow)
    case sort(isDescending: Bool)
    case time, pi, scalar, vector, timestamp, lastOverTime, absent
    case labelReplace, labelJoin, histogramQuantile
  }

  enum Complexity {
    case constant, linear, sorting

    func workUnits(for count: Int) -> Int {
      switch self {
      case .constant: 1
      case .linear: count
      case .sorting: 2 * count * (Int.bitWidth - count.leadingZeroBitCount)
      }
    }
  }

  init(
    _ parameters: [QueryValueType], counts: ClosedRange<Int>? = nil,
    result: QueryValueType = .vector, _ body: Implementation
  ) {
    self.parameters = parameters
    argumentCounts = counts ?? parameters.count...parameters.count
    self.result = result
    self.body = body
  }

  static let named = Dictionary(
    uniqueKeysWithValues: [ofVectors, ofNumbers, ofDates, ofWindows].joined().map {
      ($0, $1.withName($0))
    })

  private func withName(_ name: String) -> Function {
    var function = self
    function.name = name
    return function
  }

  private static let ofVectors: [String: Function] = [
    "time": Function([], result: .scalar, .time), "pi": Function([], result: .scalar, .pi),
    "scalar": Function([.vector], result: .scalar, .scalar), "vector": Function([.scalar], .vector),
    "timestamp": Function([.vector], .timestamp), "absent": Function([.vector], .absent),
    "sort": Function([.vector], .sort(isDescending: false)),
    "sort_desc": Function([.vector], .sort(isDescending: true)),
    "label_replace": Function([.vector, .string], counts: 5...5, .labelReplace),
    "label_join": Function([.vector, .string], counts: 3...Int.max, .labelJoin),
    "histogram_quantile": Function([.scalar, .vector], .histogramQuantile),
    // These functions return no samples, because they apply only to native histograms, which are
    // never stored. Dashboards that support both kinds of histograms call them, and use `or` to
    // fall back to classic buckets.
    "histogram_count": Function([.vector], .ofValue { _, _ in nil }),
    "histogram_sum": Function([.vector], .ofValue { _, _ in nil }),
    "histogram_fraction": Function([.scalar, .scalar, .vector], .ofValue { _, _ in nil }),
  ]
}
