import Base
import PromQL

/// Searches one block at a time for the series that match a list of label matchers.
///
/// Adjacent blocks mostly have the same series, so the search caches its match results.
struct BlockSearch {
  private let matchers: [LabelMatcher]
  private let reader: BlockReader
  private var acceptsName: [Bytes: Bool] = [:]
  private var lastSelections: [Bytes: RowSelection] = [:]

  /// A metric's location in a block. Its series follow its table.
  private struct MetricLocation {
    let name: Bytes
    let table: Range<Int>
  }

  /// The series in one encoded label index that the matchers accept.
  private struct RowSelection {
    let index: Bytes
    let rows: [Int]
    let labels: [Labels]
  }

  init(_ matchers: [LabelMatcher], reader: BlockReader) {
    self.matchers = matchers
    self.reader = reader
  }

  /// Returns each accepted series with the byte range of its chunks in the file.
  mutating func series(in block: SeriesBlock) -> [(labels: Labels, bytes: Range<Int>)] {
    let reader = reader
    return metrics(in: block).flatMap { metric in
      reader.decode(metric.table, of: block) { bytes throws(FormatError) in
        try series(of: metric, table: bytes)
      } ?? []
    }
  }

  private mutating func metrics(in block: SeriesBlock) -> [MetricLocation] {
    let (reader, start) = (reader, FileHeader.byteCount)
    guard let header = reader.decode(0..<start, of: block, FileHeader.init(decoding:)) else {
      return []
    }
    var offset = start + header.directoryBytes
    return reader.decode(start..<offset, of: block) { bytes throws(FormatError) in
      var directory = try FieldReader(checking: bytes)
      var accepted: [MetricLocation] = []
      while !directory.isAtEnd {
        let name = try directory.readLengthPrefixed()
        let table = offset..<offset + (try directory.readNumber())
        offset = table.upperBound + (try directory.readNumber())
        if acceptsMetricName(name) { accepted.append(MetricLocation(name: name, table: table)) }
      }
      return accepted
    } ?? []
  }

  private mutating func acceptsMetricName(_ name: Bytes) -> Bool {
    if let isAccepted = acceptsName[name] { return isAccepted }
    let isAccepted = matchers.allSatisfy { $0.name != Labels.metricName || $0.accepts(name.text) }
    acceptsName[name] = isAccepted
    return isAccepted
  }

  private mutating func series(of metric: MetricLocation, table bytes: Bytes)
    throws(FormatError) -> [(labels: Labels, bytes: Range<Int>)]
  {
    var table = try FieldReader(checking: bytes)
    let selection = try matchingRows(from: try table.readLengthPrefixed(), of: metric.name)
    var range = metric.table
    let ranges = try table.readList { table throws(FormatError) in
      range = range.upperBound..<range.upperBound + (try table.readNumber())
      return range
    }
    guard selection.rows.allSatisfy(ranges.indices.contains) else { throw .damaged }
    return zip(selection.labels, selection.rows).map { ($0, ranges[$1]) }
  }

  private mutating func matchingRows(from encoded: Bytes, of name: Bytes)
    throws(FormatError) -> RowSelection
  {
    if let last = lastSelections[name], last.index == encoded { return last }
    let index = try SeriesLabelIndex(decoding: encoded)
    let rows = index.rows(matching: matchers)
    let selection = RowSelection(index: encoded, rows: rows, labels: index.labels(of: rows))
    lastSelections[name] = selection
    return selection
  }
}
