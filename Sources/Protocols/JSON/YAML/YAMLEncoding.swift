public import Base

/// Converts YAML input to UTF-8 (YAML 1.2.2 section 5.2).
///
/// The input is often a concatenation of files in different encodings; for example, Windows tools
/// append UTF-16 to UTF-8. The encoding is therefore detected at the start of each line, from a
/// byte-order mark or from the zero bytes in UTF-16 and UTF-32 ASCII characters. Marks inside the
/// text are kept, and the scanner treats each as the start of a file.
public enum YAMLEncoding: Sendable {
  case utf8
  case utf16(isBigEndian: Bool)
  case utf32(isBigEndian: Bool)

  /// Returns the text in UTF-8. Throws if a line is invalid in its encoding.
  public static func convertToUTF8(_ bytes: Bytes) throws(YAMLError) -> Bytes {
    let text = bytes.array
    let isPlain = !text.contains { $0 == 0 || $0 >= 0xFE }
    if isPlain, String(validating: text, as: UTF8.self) != nil { return bytes }
    var decoder = Decoder(text: text)
    try decoder.decodeAll()
    return Bytes(decoder.output)
  }

  /// Detects the encoding from the first bytes of a text or line. Returns nil if they are
  /// inconclusive.
  private init?(startOf bytes: ArraySlice<UInt8>) {
    let start = Array(bytes.prefix(4))
    if start.starts(with: [0xEF, 0xBB, 0xBF]) {
      self = .utf8
    } else if start == [0, 0, 0xFE, 0xFF] {
      self = .utf32(isBigEndian: true)
    } else if start == [0xFF, 0xFE, 0, 0] {
      self = .utf32(isBigEndian: false)
    } else if start.starts(with: [0xFE, 0xFF]) {
      self = .utf16(isBigEndian: true)
    } else if start.starts(with: [0xFF, 0xFE]) {
      self = .utf16(isBigEndian: false)
    } else {
      // Without a byte-order mark, the first character must be ASCII, so the positions of its zero
      // bytes identify the encoding.
      switch start.map({ $0 == 0 }) {
      case [true, true, true, false]: self = .utf32(isBigEndian: true)
      case [false, true, true, true]: self = .utf32(isBigEndian: false)
      case [true, false, true, false], [true, false]: self = .utf16(isBigEndian: true)
      case [false, true, false, true], [false, true]: self = .utf16(isBigEndian: false)
      default: return nil
      }
    }
  }

  private var unitBytes: Int {
    switch self {
    case .utf8: 1
    case .utf16: 2
    case .utf32: 4
    }
  }

  private struct Decoder {
    let text: [UInt8]
    var output: [UInt8] = []
    private var offset = 0
    private var line = 1
    private var encoding = YAMLEncoding.utf8

    init(text: [UInt8]) { self.text = text }

    mutating func decodeAll() throws(YAMLError) {
      while offset < text.count {
        if let found = YAMLEncoding(startOf: text[offset...]) { encoding = found }
        try decodeLine()
        if output.last == 0x0A { line += 1 }
      }
    }

    /// Decodes through the next line feed, or up to the byte-order mark of another encoding.
    private mutating func decodeLine() throws(YAMLError) {
      let start = output.count
      let unit = encoding.unitBytes
      while offset < text.count {
        if unit == 1, text[offset] >= 0xFE, YAMLEncoding(startOf: text[offset...]) != nil { break }
        guard offset + unit <= text.count else { throw encodingError(start, "is truncated") }
        let scalar = try decodeScalar(start)
        if scalar == 0x0A { break }
      }
      guard encoding.unitBytes == 1 else { return }
      let added = output[start...]
      guard String(validating: added, as: UTF8.self) == nil else { return }
      let validBytes = Self.validUTF8PrefixLength(added)
      let byte = added[added.startIndex + validBytes]
      throw YAMLError(reason: .notUTF8(byte), position: position(start, start + validBytes))
    }

    /// Decodes the next character and appends it to the output.
    private mutating func decodeScalar(_ start: Int) throws(YAMLError) -> UInt32 {
      var value: UInt32
      switch encoding {
      case .utf8:
        output.append(text[offset])
        offset += 1
        return UInt32(output[output.count - 1])
      case .utf16(let isBigEndian):
        value = readCodeUnit(2, isBigEndian)
        if (0xD800..<0xDC00).contains(value), offset + 2 <= text.count {
          let low = readCodeUnit(2, isBigEndian)
          guard (0xDC00..<0xE000).contains(low) else {
            throw encodingError(start, "is not valid UTF-16")
          }
          value = 0x10000 + (value - 0xD800) << 10 + (low - 0xDC00)
        }
      case .utf32(let isBigEndian): value = readCodeUnit(4, isBigEndian)
      }
      guard let scalar = Unicode.Scalar(value) else {
        throw encodingError(start, "is not valid UTF-16 or UTF-32")
      }
      output += Array(UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter)
      return value
    }

    private mutating func readCodeUnit(_ count: Int, _ isBigEndian: Bool) -> UInt32 {
      let bytes = text[offset..<offset + count]
      offset += count
      return (isBigEndian ? Array(bytes) : bytes.reversed())
        .reduce(0) { $0 << 8 | UInt32($1) }
    }

    private func encodingError(_ start: Int, _ problem: String) -> YAMLError {
      YAMLError(reason: .badEncoding(problem), position: position(start, output.count))
    }

    private func position(_ start: Int, _ end: Int) -> TextPosition {
      let characters = output[start..<end].count { $0 & 0xC0 != 0x80 }
      return TextPosition(line: line, column: characters + 1)
    }

    private static func validUTF8PrefixLength(_ bytes: ArraySlice<UInt8>) -> Int {
      var codec = UTF8()
      var rest = bytes.makeIterator()
      var count = 0
      while case .scalarValue(let scalar) = codec.decode(&rest) { count += UTF8.width(scalar) }
      return count
    }
  }
}
