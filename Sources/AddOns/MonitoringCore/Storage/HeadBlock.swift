import Base
import PromQL

/// The head block, which holds the latest samples in memory. Each head starts empty, so inactive
/// series use no memory once their head has been written to disk as a block.
struct HeadBlock {
  /// The head's log and its block have the same number.
  let number: Int
  private(set) var index = SeriesLabelIndex()
  /// The time range of the samples, or nil until the first sample.
  private(set) var times: ClosedRange<Int64>?
  /// The series, one in each row, divided into pages. While a query holds a copy of the head block,
  /// an append therefore copies only one page instead of all rows.
  private var pages: [[SeriesRow]] = []

  private static let rowsPerPage = 128

  struct SeriesRow {
    let labels: Labels
    fileprivate var lastTime: Int64 = -1
    fileprivate var fullChunks: [Bytes] = []
    fileprivate var openChunk = Chunk()

    var chunkCount: Int { fullChunks.count + (openChunk.isEmpty ? 0 : 1) }

    /// The encoded chunks, for `Chunk.read`.
    var chunks: Bytes {
      var buffer = ByteBuffer()
      for chunk in fullChunks { buffer.write(chunk) }
      openChunk.write(to: &buffer)
      return buffer.take()
    }

    fileprivate mutating func append(_ sample: Sample) -> ValueCodec.Code? {
      guard sample.time > lastTime, sample.time <= Chunk.timeMax else { return nil }
      lastTime = sample.time
      let code = openChunk.append(sample)
      if openChunk.isFull {
        var buffer = ByteBuffer()
        openChunk.write(to: &buffer)
        fullChunks.append(buffer.take())
        openChunk = Chunk()
      }
      return code
    }
  }

  init(number: Int) { self.number = number }

  var count: Int { index.count }

  subscript(row: Int) -> SeriesRow { pages[row / Self.rowsPerPage][row % Self.rowsPerPage] }

  func codec(of row: Int) -> ValueCodec { self[row].openChunk.codec }

  /// Adds a series that the head does not have, and returns its row.
  mutating func addSeries(_ labels: Labels) -> Int {
    if count.isMultiple(of: Self.rowsPerPage) { pages.append([]) }
    pages[pages.count - 1].append(SeriesRow(labels: labels))
    index.append(labels)
    return count - 1
  }

  /// Appends a sample to a row, and returns the encoded bits of its value. Returns nil if the
  /// sample is not later than the row's last sample.
  mutating func append(_ sample: Sample, to row: Int) -> ValueCodec.Code? {
    let (page, offset) = row.quotientAndRemainder(dividingBy: Self.rowsPerPage)
    guard let code = pages[page][offset].append(sample) else { return nil }
    let known = times ?? sample.time...sample.time
    times = min(known.lowerBound, sample.time)...max(known.upperBound, sample.time)
    return code
  }
}
