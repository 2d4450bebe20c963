/// Says where and why a text is no query, in Prometheus' words.
public struct ParseError: Error, Hashable, Sendable, CustomStringConvertible {
  /// Lines and columns begin at 1, and columns count bytes.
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
