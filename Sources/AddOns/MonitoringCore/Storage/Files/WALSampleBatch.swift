import Base
import PromQL

/// The samples that were appended to a head block between two writes to its write-ahead log.
///
///     log:    header | length, checksum, batch | length, checksum, batch | ...
///     batch:  the labels of new series | runs | the values' bits
///     run:    time and first row, each relative to the run before, and the number of rows
///
/// A scrape appends to the same rows in the same order each time, so it is usually a single run.
/// The bits are the same as in the chunks, which makes the log as small as a block.
struct WALSampleBatch {
  var newSeries: [Labels] = []
  private var rowRanges: [RowRange] = []
  private var values = ChunkBitWriter()

  private struct RowRange {
    var time: Int64 = 0
    var firstRow = 0
    var count = 0

    var endRow: Int { firstRow + count }
  }

  var isEmpty: Bool { rowRanges.isEmpty }

  mutating func add(_ code: ValueCodec.Code, at time: Int64, row: Int) {
    values.write(code)
    if let last = rowRanges.last, last.time == time, last.endRow == row {
      rowRanges[rowRanges.count - 1].count += 1
    } else {
      rowRanges.append(RowRange(time: time, firstRow: row, count: 1))
    }
  }

  func write(to log: inout ByteBuffer) {
    var (fields, checked) = (ByteBuffer(), ByteBuffer())
    fields.write(prefixed: SeriesLabelIndex(newSeries).encoded)
    fields.write(number: rowRanges.count)
    for (previous, run) in zip([RowRange()] + rowRanges, rowRanges) {
      fields.write(difference: run.time - previous.time)
      fields.write(difference: Int64(run.firstRow - previous.endRow))
      fields.write(number: run.count)
    }
    values.copy(to: &fields)
    checked.write(checked: fields.take())
    log.write(prefixed: checked.take())
  }

  /// Reads the next batch of a write-ahead log into a head block that has all earlier batches.
  static func replay(from log: inout FieldReader, into head: inout HeadBlock) throws(FormatError) {
    var reader = try FieldReader(checking: try log.readLengthPrefixed())
    let index = try SeriesLabelIndex(decoding: try reader.readLengthPrefixed())
    for labels in index.labels(of: Array(0..<index.count)) { _ = head.addSeries(labels) }
    let runs = try readRowRanges(from: &reader, rowCount: head.count)
    var values = ChunkBitReader(reader.rest)
    for run in runs {
      for row in run.firstRow..<run.endRow {
        var codec = head.codec(of: row)
        let sample = Sample(time: run.time, value: try codec.decode(from: &values))
        guard head.append(sample, to: row) != nil else { throw .damaged }
      }
    }
  }

  private static func readRowRanges(from reader: inout FieldReader, rowCount: Int)
    throws(FormatError) -> [RowRange]
  {
    var run = RowRange()
    return try reader.readList { reader throws(FormatError) in
      run.time &+= try reader.readZigzagVarint()
      run.firstRow = run.endRow &+ Int(try reader.readZigzagVarint())
      guard (0..<rowCount).contains(run.firstRow) else { throw .damaged }
      run.count = try reader.readNumber(atMost: rowCount - run.firstRow)
      return run
    }
  }
}
