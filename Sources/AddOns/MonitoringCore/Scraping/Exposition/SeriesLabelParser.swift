import Base
import PromQL

/// Reads the labels of a series from a text such as `requests_total{code="200"}`.
struct SeriesLabelParser {
  private var rest: ArraySlice<UInt8>

  static let bytesMax = 16 << 10
  private static let labelsMax = 128

  static func labels(in text: ArraySlice<UInt8>) throws(ExpositionSyntaxError) -> Labels {
    guard text.count <= bytesMax else { throw .tooLong }
    var reader = SeriesLabelParser(rest: text)
    guard let metric = reader.readName(of: \.isOfMetricName) else { throw .metricName }
    var pairs = [(Labels.metricName, metric)]
    guard reader.consume("{") else { return Labels(pairs) }
    while !reader.consume("}") {
      guard let name = reader.readName(of: \.isOfLabelName), reader.consume("=") else {
        throw .labelName
      }
      guard !pairs.contains(where: { $0.0 == name }) else { throw .repeatedLabel }
      guard pairs.count <= labelsMax else { throw .tooLong }
      pairs.append((name, try reader.readLabelValue()))
      guard reader.consume(",") || reader.rest.first == UInt8(ascii: "}") else { throw .labelsEnd }
    }
    return Labels(pairs)
  }

  private mutating func readName(of isAllowed: (UInt8) -> Bool) -> String? {
    let name = rest.prefix(while: isAllowed)
    rest = rest.dropFirst(name.count)
    return name.first?.isDigit == false ? String(decoding: name, as: UTF8.self) : nil
  }

  private mutating func readLabelValue() throws(ExpositionSyntaxError) -> String {
    guard consume("\"") else { throw .labelValue }
    var end = rest.startIndex
    while end < rest.endIndex, rest[end] != .quote { end += rest[end] == .backslash ? 2 : 1 }
    guard end < rest.endIndex, let value = String(escaped: rest[..<end]) else { throw .labelValue }
    rest = rest[(end + 1)...]
    return value
  }

  /// Skips blanks, and then the character if it is next. Returns whether it was.
  private mutating func consume(_ character: Unicode.Scalar) -> Bool {
    rest = rest.drop(while: \.isBlank)
    guard rest.first == UInt8(ascii: character) else { return false }
    rest.removeFirst()
    return true
  }
}
