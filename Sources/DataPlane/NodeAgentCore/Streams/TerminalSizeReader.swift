import Base
import JSON

/// Parses a stream of objects such as `{"Width":80,"Height":24}`, which may be divided anywhere.
struct TerminalSizeReader: Sendable {
  private var unfinished: [UInt8] = []

  private static let bufferBytesMax = 256
  private static let objectEnd = UInt8(ascii: "}")

  /// Returns the last size that these bytes complete, or nil if it is invalid.
  mutating func parseLatestSize(with bytes: Bytes) -> (columns: UInt16, rows: UInt16)? {
    var objects = (unfinished + bytes.array).suffix(Self.bufferBytesMax)
      .split(separator: Self.objectEnd, omittingEmptySubsequences: false)
    unfinished = Array(objects.removeLast())
    guard let text = objects.last else { return nil }
    // An invalid size must not end the session.
    guard let size = try? JSONValue(parsing: Bytes(Array(text) + [Self.objectEnd])) else {
      return nil
    }
    // Go matches JSON keys case-insensitively, and clients rely on it.
    guard let width = (size["Width"] ?? size["width"])?.int64,
      let height = (size["Height"] ?? size["height"])?.int64
    else { return nil }
    return (UInt16(clamping: width), UInt16(clamping: height))
  }
}
