import Base

/// Finds the ends of values in JSON text that the parser has already accepted. Nothing else is
/// validated.
extension [UInt8] {
  /// Returns the offset after the value that starts at `start`, or nil if the text ends first.
  public func jsonValueEnd(from start: Int) -> Int? {
    var (position, depth) = (start, 0)
    while position < count {
      switch self[position] {
      case UInt8(ascii: "\""):
        guard let end = jsonStringEnd(from: position) else { return nil }
        if depth == 0 { return end }
        position = end
        continue
      case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
      case UInt8(ascii: "}"), UInt8(ascii: "]"):
        if depth <= 1 { return position + depth }
        depth -= 1
      case UInt8(ascii: ","), 0...0x20: if depth == 0 { return position }
      default: break
      }
      position += 1
    }
    return nil
  }

  /// Returns the offset after the string whose opening quotation mark is at `start`.
  public func jsonStringEnd(from start: Int) -> Int? {
    var position = unescapedTextEnd(from: start + 1)
    while position < count {
      if self[position] == UInt8(ascii: "\"") { return position + 1 }
      position = unescapedTextEnd(from: position + (self[position] == UInt8(ascii: "\\") ? 2 : 1))
    }
    return nil
  }
}
