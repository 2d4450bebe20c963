import Base
import Deflate
import PromQL

/// Finds series by their labels. The series are rows, numbered from 0 in insertion order.
struct SeriesLabelIndex {
  private(set) var count = 0
  /// The rows for each label name and value, in ascending order.
  private var postings: [String: [String: [Int32]]] = [:]

  init(_ series: [Labels] = []) {
    for labels in series { append(labels) }
  }

  mutating func append(_ labels: Labels) {
    for pair in labels.pairs {
      postings[pair.name, default: [:]][pair.value, default: []].append(Int32(count))
    }
    count += 1
  }

  /// Returns the rows that all matchers accept, in ascending order.
  func rows(matching matchers: [LabelMatcher]) -> [Int] {
    var chosen: [Int32]?
    // Matchers that require their label come first, because they avoid building the list of all
    // rows.
    for matcher in matchers.filter({ !$0.accepts("") }) + matchers.filter({ $0.accepts("") }) {
      let needsLabel = !matcher.accepts("")
      let listed = rows(where: matcher, returns: needsLabel)
      if chosen == nil, needsLabel {
        chosen = listed
      } else {
        chosen = Self.filterRows(of: chosen ?? Array(0..<Int32(count)), in: listed, are: needsLabel)
      }
      if chosen?.isEmpty == true { break }
    }
    return chosen?.map { Int($0) } ?? Array(0..<count)
  }

  /// Returns the rows that have the matcher's label, and for whose value the matcher's result
  /// equals `isAccepted`.
  private func rows(where matcher: LabelMatcher, returns isAccepted: Bool) -> [Int32] {
    let values = postings[matcher.name] ?? [:]
    if matcher.relation == (isAccepted ? .equals : .differs) { return values[matcher.value] ?? [] }
    return values.flatMap { matcher.accepts($0.key) == isAccepted ? $0.value : [] }.sorted()
  }

  private static func filterRows(of all: [Int32], in listed: [Int32], are isMember: Bool) -> [Int32]
  {
    var position = 0
    return all.filter { row in
      while position < listed.count, listed[position] < row { position += 1 }
      return (position < listed.count && listed[position] == row) == isMember
    }
  }

  /// Reconstructs the labels of some rows. This takes one pass over the entire index.
  func labels(of rows: [Int]) -> [Labels] {
    var positions = [Int?](repeating: nil, count: count)
    for (position, row) in rows.enumerated() { positions[row] = position }
    var series = [Labels](repeating: [:], count: rows.count)
    for (name, values) in postings {
      for (value, rows) in values {
        for row in rows {
          if let position = positions[Int(row)] { series[position][name] = value }
        }
      }
    }
    return series
  }
}

// MARK: - Encoding

extension SeriesLabelIndex {
  private static let inflatedBytesMax = 1 << 30

  /// The encoded index. Rows are delta-encoded, and the deltas repeat between targets, so they
  /// compress well.
  var encoded: Bytes {
    guard count > 0 else { return Bytes() }
    var fields = ByteBuffer()
    fields.write(number: count)
    for (name, values) in postings.sorted(by: { $0.key < $1.key }) {
      fields.write(prefixed: Bytes(name))
      fields.write(number: values.count)
      for (value, rows) in values.sorted(by: { $0.key < $1.key }) {
        fields.write(prefixed: Bytes(value))
        fields.write(number: rows.count)
        for (previous, row) in zip([-1] + rows, rows) { fields.write(number: row - previous - 1) }
      }
    }
    var deflater = Deflater(.raw)
    return deflater.deflate(fields.take(), isLast: true)
  }

  init(decoding bytes: Bytes) throws(FormatError) {
    guard !bytes.isEmpty else { return }
    guard let fields = try? Inflater.inflate(bytes, .raw, bytesMax: Self.inflatedBytesMax) else {
      throw .damaged
    }
    var reader = FieldReader(fields)
    count = try reader.readNumber(atMost: reader.rest.count)
    while !reader.isAtEnd {
      let name = try reader.readLengthPrefixed().text
      for _ in 0..<(try reader.readNumber(atMost: count)) {
        let value = try reader.readLengthPrefixed().text
        postings[name, default: [:]][value] = try readRows(from: &reader)
      }
    }
  }

  private func readRows(from reader: inout FieldReader) throws(FormatError) -> [Int32] {
    var row = -1
    return try reader.readList { reader throws(FormatError) in
      row += try reader.readNumber(atMost: count - row - 2) + 1
      return Int32(row)
    }
  }
}
