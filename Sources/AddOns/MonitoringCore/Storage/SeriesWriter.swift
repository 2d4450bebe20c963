public import PromQL

/// A series' labels, and where the storage last had them. Keeping it spares a look-up per sample.
public struct SeriesHandle: Sendable {
  public let labels: Labels
  fileprivate let ignoresLimit: Bool
  fileprivate var head = -1
  fileprivate var row = 0

  /// A series that ignores the limit is taken even by a head that is full.
  public init(_ labels: Labels, ignoresLimit: Bool = false) {
    self.labels = labels
    self.ignoresLimit = ignoresLimit
  }
}

/// Takes samples into the present head. Queries see them at once, and the log gets them soon.
public struct SeriesWriter: Sendable {
  private(set) var head: Head
  private var batch = LogBatch()
  private var rows: [Labels: Int] = [:]
  private var labelBytes = 0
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
  }

  /// The present head has this many series.
  public var seriesCount: Int { head.count }

  /// Tells whether the head refuses further series. Very long labels fill it early.
  var isFull: Bool { max(head.count, labelBytes / StorageLimits.labelBytesPerSeries) >= seriesMax }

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
    guard !isFull || series.ignoresLimit else { return nil }
    let row = head.add(series.labels)
    labelBytes += series.labels.byteCount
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
  mutating func takeHead() -> Head {
    precondition(batch.isEmpty, "the log has all samples of a head that ends")
    labelBytes = 0
    defer { (head, rows, batch) = (Head(number: head.number + 1), [:], LogBatch()) }
    return head
  }
}
