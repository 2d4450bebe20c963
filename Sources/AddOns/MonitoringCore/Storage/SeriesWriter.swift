public import PromQL

/// A series' labels, and where the storage last had them. Keeping it spares a look-up per sample.
public struct SeriesHandle: Sendable {
  public let labels: Labels
  let namespace: String
  fileprivate let ignoresLimit: Bool
  fileprivate var head = -1
  fileprivate var row = 0

  /// The series counts for `namespace`, or for the cluster if that is empty. One that ignores the
  /// limit is taken even by a head that is full.
  public init(_ labels: Labels, namespace: String = "", ignoresLimit: Bool = false) {
    (self.labels, self.namespace) = (labels, namespace)
    self.ignoresLimit = ignoresLimit
  }
}

/// Takes samples into the present head. Queries see them at once, and the log gets them soon.
public struct SeriesWriter: Sendable {
  private(set) var head: Head
  private var batch = LogBatch()
  private var rows: [Labels: Int] = [:]
  private var shares: SeriesShares
  private var hasRejectedSeries = false
  /// A head takes no more series than this.
  public let seriesMax: Int
  /// This many samples were stored since the process began.
  public private(set) var sampleCount = 0

  /// Tells what became of a sample.
  public enum Outcome: Sendable {
    case stored
    /// The series has a sample of this time, or of a later one.
    case outOfOrder
    case tooManySeries
  }

  init(headNumber: Int, seriesMax: Int) {
    head = Head(number: headNumber)
    self.seriesMax = seriesMax
    let (capacity, overflow) = seriesMax.multipliedReportingOverflow(
      by: 4 * SeriesStorageLimits.labelBytesPerSeries)
    shares = SeriesShares(capacity: (overflow ? .max : capacity) / 4)
  }

  /// The present head has this many series.
  public var seriesCount: Int { head.count }

  /// Whether the head has reached its limit, or has refused a series.
  var isFull: Bool { hasRejectedSeries || head.count >= seriesMax }

  @discardableResult
  public mutating func append(_ sample: Sample, to series: inout SeriesHandle) -> Outcome {
    if series.head != head.number {
      guard let row = rows[series.labels] ?? add(series) else { return .tooManySeries }
      (series.head, series.row) = (head.number, row)
    }
    guard let code = head.append(sample, to: series.row) else { return .outOfOrder }
    batch.add(code, at: sample.time, row: series.row)
    sampleCount += 1
    return .stored
  }

  private mutating func add(_ series: SeriesHandle) -> Int? {
    let size = max(series.labels.byteCount, SeriesStorageLimits.labelBytesPerSeries)
    guard series.ignoresLimit || shares.allocate(size, for: series.namespace) else {
      hasRejectedSeries = true
      return nil
    }
    let row = head.add(series.labels)
    rows[series.labels] = row
    batch.newSeries.append(series.labels)
    return row
  }

  /// Returns the samples that came since the last call, or nil if none did.
  mutating func takeBatch() -> LogBatch? {
    guard !batch.isEmpty else { return nil }
    defer { batch = LogBatch() }
    return batch
  }

  /// Begins the next head, and returns the present one.
  mutating func rotateHead() -> Head {
    precondition(batch.isEmpty, "the log has all samples of a head that ends")
    (shares, hasRejectedSeries) = (shares.next, false)
    defer { (head, rows, batch) = (Head(number: head.number + 1), [:], LogBatch()) }
    return head
  }
}
