/// Reads a scrape response line by line, in the Prometheus text format 0.0.4 or in OpenMetrics 1.0.
///
/// It only finds the end of each series' text. `SeriesLabelParser` parses the labels, once for each
/// series.
struct ExpositionReader {
  private let page: [UInt8]
  private let isOpenMetrics: Bool
  private var offset = 0
  /// The 1-based number of the last line that was read.
  private(set) var lineNumber = 0

  /// One line. Ranges are byte offsets in the response, and times are in milliseconds since 1970.
  enum Line {
    case sample(series: Range<Int>, value: Double, time: Int64?)
    case comment(Range<Int>)
  }

  init(_ page: [UInt8], isOpenMetrics: Bool) {
    self.page = page
    self.isOpenMetrics = isOpenMetrics
    if page.starts(with: [0xEF, 0xBB, 0xBF]) { offset = 3 }
  }

  mutating func next() throws(ExpositionSyntaxError) -> Line? {
    while offset < page.count {
      lineNumber += 1
      skip(while: \.isBlank)
      defer { offset += 1 }
      switch current {
      case .newline: continue
      case UInt8(ascii: "#"):
        let comment = skip { $0 != .newline }
        let isEnd = isOpenMetrics && page[comment].starts(with: "# EOF".utf8)
        return isEnd ? nil : .comment(comment)
      default: return try readSample()
      }
    }
    guard !isOpenMetrics else { throw .missingEnd }
    return nil
  }

  /// The current byte. The end of the input counts as a newline.
  private var current: UInt8 { offset < page.count ? page[offset] : .newline }

  private mutating func readSample() throws(ExpositionSyntaxError) -> Line {
    let series = try scanSeriesText()
    guard let value = Double(exposed: page[scanWord()]) else { throw .value }
    let stamp = scanWord()
    let time = stamp.isEmpty ? nil : try parseTimestamp(page[stamp])
    skip(while: \.isBlank)
    // Skip the exemplar, which is not stored.
    if current == UInt8(ascii: "#") { skip { $0 != .newline } }
    guard current == .newline else { throw .lineEnd }
    return .sample(series: series, value: value, time: time)
  }

  private mutating func scanSeriesText() throws(ExpositionSyntaxError) -> Range<Int> {
    let name = skip(while: \.isOfMetricName)
    let gap = skip(while: \.isBlank)
    guard current == UInt8(ascii: "{") else {
      guard !name.isEmpty, !gap.isEmpty || current == .newline else { throw .metricName }
      return name
    }
    var isQuoted = false
    while true {
      skip { $0 != .quote && $0 != .backslash && $0 != .newline && $0 != UInt8(ascii: "}") }
      let byte = current
      guard byte != .newline else { throw .labelsEnd }
      offset += 1
      if byte == .quote { isQuoted.toggle() }
      if byte == .backslash, current != .newline { offset += 1 }
      if byte == UInt8(ascii: "}"), !isQuoted { return name.lowerBound..<offset }
    }
  }

  private func parseTimestamp(_ text: ArraySlice<UInt8>) throws(ExpositionSyntaxError) -> Int64 {
    guard let number = Double(exposed: text), abs(number) < 1e15 else { throw .timestamp }
    if isOpenMetrics { return Int64(number * 1000) }
    guard let milliseconds = Int64(exactly: number) else { throw .timestamp }
    return milliseconds
  }

  private mutating func scanWord() -> Range<Int> {
    skip(while: \.isBlank)
    return skip { !$0.isBlank && $0 != .newline && $0 != UInt8(ascii: "#") }
  }

  @discardableResult @inline(__always)
  private mutating func skip(while matches: (UInt8) -> Bool) -> Range<Int> {
    var end = offset
    while end < page.count, matches(page[end]) { end += 1 }
    defer { offset = end }
    return offset..<end
  }
}

/// A syntax error in a line of a scrape response. The raw values are error messages.
public enum ExpositionSyntaxError: String, Error, Sendable {
  case metricName = "expected a metric name of letters, digits, _ and :"
  case labelName = "expected a label name followed by ="
  case labelValue = "expected a UTF-8 label value in double quotes"
  case labelsEnd = "expected a comma or }"
  case repeatedLabel = "duplicate label name"
  case tooLong = "the series exceeds the limit of 128 labels or 16 KiB"
  case value = "expected a number as the value"
  case timestamp = "expected a timestamp or the end of the line"
  case lineEnd = "expected the end of the line"
  case missingEnd = "OpenMetrics data must end with # EOF"
}
