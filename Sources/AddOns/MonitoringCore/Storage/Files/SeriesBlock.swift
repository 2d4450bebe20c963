import Base
import PromQL

/// A file with all samples of one former head. It never changes.
///
///     header | directory | metric | metric | ...
///     directory:  for each metric its name, and the lengths of its table and of all its series
///     metric:     table | series | series | ...
///     table:      the label index, and the length of each series
///
/// Each directory, table and series has a checksum of its own. So a query reads only what it needs,
/// and damage costs only the part that it is in.
struct SeriesBlock: Equatable {
  /// The head had this number.
  let number: Int
  let times: ClosedRange<Int64>
  var byteCount = 0

  /// The name holds the times, so that even an unreadable block is removed when it is due.
  var path: FilePath { FilePath("\(number)-\(times.lowerBound)-\(times.upperBound).block") }

  /// A block has this name until it is whole and durable.
  static let unfinishedPath: FilePath = "unfinished-block"

  static func encode(_ head: Head) -> Bytes {
    var directory = ByteBuffer()
    var metrics: [Bytes] = []
    let groups = Dictionary(grouping: 0..<head.count) { head[$0].labels[Labels.metricName] }
    for (name, rows) in groups.sorted(by: { $0.key < $1.key }) {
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

  private static func encodeMetric(_ all: [Head.Row]) -> (table: Bytes, series: Bytes) {
    var (fields, table, series) = (ByteBuffer(), ByteBuffer(), ByteBuffer())
    fields.write(prefixed: SeriesLabelIndex(all.map(\.labels)).encoded)
    fields.write(number: all.count)
    for row in all { fields.write(number: series.write(checked: row.chunks)) }
    table.write(checked: fields.take())
    return (table.take(), series.take())
  }
}

extension SeriesBlock {
  /// Returns nil if no block has such a name.
  init?(name: String) {
    let numbers = name.prefix { $0 != "." }.split(byte: "-").compactMap { Int64($0) }
    guard numbers.count == 3, numbers[0] < Int32.max, numbers[1] <= numbers[2] else { return nil }
    self.init(number: Int(numbers[0]), times: numbers[1]...numbers[2])
    guard path.text == name else { return nil }
  }
}
