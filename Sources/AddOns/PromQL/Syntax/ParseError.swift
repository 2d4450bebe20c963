/// A syntax or type error in a query, with its position. The messages match those of Prometheus.
public struct ParseError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The line and column, both starting at 1. Columns count bytes.
  public let line: Int
  public let column: Int
  public let message: String

  init(_ message: String, at offset: Int, in text: [UInt8]) {
    let lines = text[..<offset].split(
      separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    line = lines.count
    column = lines[lines.count - 1].count + 1
    self.message = message
  }

  public var description: String { "\(line):\(column): parse error: \(message)" }
}
