import Base
import Linux

/// Forwards the standard error of the user's program, prefixing each line with the reconciled key.
final class StandardErrorForwarder {
  private let prefix: Bytes
  private var partial = Bytes()
  /// The last lines that are not empty. Many programs print details or a hint after the error.
  private var lastLines: [Bytes] = []

  /// The maximum length of a forwarded line. Longer lines are split.
  private static let lineBytesMax = 16 << 10
  private static let lastLinesMax = 4
  /// The total length of the lines in `summary`.
  private static let summaryBytesMax = 960

  init(key: Bytes) {
    let isPlain = key.text.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable)
    prefix = Bytes("[\(isPlain ? key.text : GoStringFormatting.quoted(key))] ")
  }

  /// The last lines as one line, or nil if there were none.
  var summary: String? {
    guard !lastLines.isEmpty else { return nil }
    return lastLines.map { $0.prefix(Self.summaryBytesMax / lastLines.count).text }
      .joined(separator: " | ")
  }

  /// Forwards the complete lines. Empty `bytes` mark the end of the output.
  func receive(_ bytes: Bytes) {
    var rest = Bytes(joining: [partial, bytes])
    var lines = ByteBuffer()
    while !rest.isEmpty {
      let end = rest.firstOffset { $0 == UInt8(ascii: "\n") }
      guard end != nil || bytes.isEmpty || rest.count >= Self.lineBytesMax else { break }
      let line = rest.prefix(end ?? rest.count)
      for part in [prefix, line, "\n"] { lines.write(part) }
      if !line.isEmpty { lastLines = lastLines.suffix(Self.lastLinesMax - 1) + [line] }
      rest = rest.dropFirst(min(line.count + 1, rest.count))
    }
    partial = rest
    try? StandardStream.error.write(lines.take())
  }
}
