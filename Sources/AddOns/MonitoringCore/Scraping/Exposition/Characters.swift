import Base

extension UInt8 {
  static var newline: UInt8 { UInt8(ascii: "\n") }
  static var quote: UInt8 { UInt8(ascii: "\"") }
  static var backslash: UInt8 { UInt8(ascii: "\\") }

  /// Whether the byte is a space, a tab or a carriage return, so that Windows line endings are
  /// accepted.
  var isBlank: Bool {
    self == UInt8(ascii: " ") || self == UInt8(ascii: "\t") || self == UInt8(ascii: "\r")
  }

  var isOfLabelName: Bool { isLetter || isDigit || self == UInt8(ascii: "_") }
  var isOfMetricName: Bool { isOfLabelName || self == UInt8(ascii: ":") }
}

extension String {
  /// Whether the string has only letters, digits and `_`, and does not start with a digit.
  public var isLabelName: Bool { utf8.first?.isDigit == false && utf8.allSatisfy(\.isOfLabelName) }

  public var asLabelName: String {
    String(decoding: utf8.map { $0.isOfLabelName ? $0 : UInt8(ascii: "_") }, as: UTF8.self)
  }

  /// The string escaped as a label value in the exposition format.
  public var escapedAsLabelValue: String {
    var bytes: [UInt8] = []
    for byte in utf8 {
      if byte == .quote || byte == .backslash || byte == .newline { bytes.append(.backslash) }
      bytes.append(byte == .newline ? UInt8(ascii: "n") : byte)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Reads a label's value or a help text, where `\\`, `\"` and `\n` stand for one byte each.
  /// Returns nil if the bytes are not UTF-8.
  init?(escaped text: ArraySlice<UInt8>) {
    var bytes: [UInt8] = []
    var rest = text
    while let byte = rest.popFirst() {
      switch (byte, rest.first) {
      case (.backslash, .backslash), (.backslash, .quote): bytes.append(rest.removeFirst())
      case (.backslash, UInt8(ascii: "n")):
        rest.removeFirst()
        bytes.append(.newline)
      default: bytes.append(byte)
      }
    }
    self.init(utf8: bytes[...])
  }
}
