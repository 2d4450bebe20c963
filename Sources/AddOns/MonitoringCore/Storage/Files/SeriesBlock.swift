import Base
import PromQL

/// An immutable file with all samples of one former head block.
///
///     header | directory | metric | metric | ...
///     directory:  for each metric its name, and the lengths of its table and of all its series
///     metric:     table | series | series | ...
///     table:      the label index, and the length of each series
///
/// Each directory, table and series has its own checksum. A query therefore reads only what it
/// needs, and corruption affects only the part that contains it.
struct SeriesBlock: Equatable {
  /// The number of the head from which the block was written.
  let number: Int
  let times: ClosedRange<Int64>
  var byteCount = 0

  /// The file name. It contains the time range, so that even an unreadable block is removed when it
  /// expires.
  var path: FilePath { FilePath("\(number)-\(times.lowerBound)-\(times.upperBound).block") }

  /// The name of a block until it is complete and durable.
  static let unfinishedPath: FilePath = "unfinished-block"

  static func encode(_ head: HeadBlock) -> Bytes {
    var directory = ByteBuffer()
    var metrics: [Bytes] = []
    let groups = Dictionary(grouping: 0..<head.count) { head[$0].labels[Labels.metricName] }
    for (name, rows) in groups.sortedByKey {
      let (table, series) = encodeMetric(rows.map { head[$0] })
      directory.write(prefixed: Bytes(name))
      directory.write(number: table.count)
      directory.write(number: series.count)
      metrics += [table, series]
    }
    var checked = ByteBuffer()
    let header = FileHeader(directoryBytes: checked.write(checked: directory.take()))
    return Bytes(joining: [header.encoded, checked.take()] + metrics)
  }

  private static func encodeMetric(_ all: [HeadBlock.SeriesRow]) -> (table: Bytes, series: Bytes) {
    var (fields, table, series) = (ByteBuffer(), ByteBuffer(), ByteBuffer())
    fields.write(prefixed: SeriesLabelIndex(all.map(\.labels)).encoded)
    fields.write(number: all.count)
    for row in all { fields.write(number: series.write(checked: row.chunks)) }
    table.write(checked: fields.take())
    return (table.take(), series.take())
  }
}

extension SeriesBlock {
  /// Returns nil if the name is not a valid block name.
  init?(name: String) {
    let numbers = name.prefix { $0 != "." }.split(byte: "-").compactMap { Int64($0) }
    guard numbers.count == 3, numbers[0] < Int32.max, numbers[1] <= numbers[2] else { return nil }
    self.init(number: Int(numbers[0]), times: numbers[1]...numbers[2])
    guard path.text == name else { return nil }
  }
}
