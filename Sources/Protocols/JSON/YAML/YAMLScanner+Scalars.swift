import Base

extension YAMLScanner {
  // MARK: - Plain

  /// Scans a plain (unquoted) scalar (YAML 1.2.2 section 7.3.3).
  mutating func scanPlainScalar() throws(YAMLError) {
    try savePossibleKey()
    let location = position
    var content: [UInt8] = []
    var gap: [UInt8] = []
    while !isDocumentEnd, peekByte() != UInt8(ascii: "#") || content.isEmpty {
      let start = offset
      while !isWhitespaceOrEnd(), !isAtPlainScalarEnd(), !isFileStart {
        try rejectControlCharacter()
        advance()
      }
      guard offset > start else { break }
      isKeyAllowed = false
      content += gap
      content += text[start..<offset]
      gap = try scanWhitespace()
      guard !isAtEnd, flowDepth > 0 || column > indent, !gap.isEmpty else { break }
    }
    append(.scalar(String(decoding: content, as: UTF8.self), isPlain: true), at: location)
  }

  /// Whether the current byte ends a plain scalar: a key's `:`, or a flow indicator inside a flow
  /// collection.
  private func isAtPlainScalarEnd() -> Bool {
    if peekByte() == UInt8(ascii: ":") {
      return isWhitespaceOrEnd(1) || flowDepth > 0 && isFlowIndicator(peekByte(1))
    }
    return flowDepth > 0 && isFlowIndicator(peekByte())
  }

  /// Consumes white space within a scalar and returns it folded: the first line break becomes a
  /// space if it is alone, and further line breaks are kept.
  private mutating func scanWhitespace() throws(YAMLError) -> [UInt8] {
    var blanks: [UInt8] = []
    var breaks = 0
    while !isAtEnd, isBlank() || isLineBreak() {
      if isLineBreak() {
        breaks += 1
        blanks = []
        advanceLine()
        if flowDepth == 0 { isKeyAllowed = true }
      } else {
        if breaks > 0, peekByte() == 0x09, column <= indent, flowDepth == 0, !isBlankLine() {
          throw makeError(.tabIndentation)
        }
        blanks.append(peekByte())
        advance()
      }
    }
    return foldLineBreaks(breaks, or: blanks)
  }

  private func isBlankLine() -> Bool {
    var ahead = 0
    while isBlank(ahead) { ahead += 1 }
    return isEnd(ahead) || isLineBreak(ahead)
  }

  private func foldLineBreaks(_ breaks: Int, or blanks: [UInt8]) -> [UInt8] {
    switch breaks {
    case 0: blanks
    case 1: [0x20]
    default: Array(repeating: 0x0A, count: breaks - 1)
    }
  }

  private func rejectControlCharacter() throws(YAMLError) {
    if peekByte() < 0x20 || peekByte() == 0x7F { throw makeError(.controlCharacter(peekByte())) }
  }

  // MARK: - Quoted

  /// Scans a single- or double-quoted scalar (sections 7.3.1 and 7.3.2).
  mutating func scanQuotedScalar() throws(YAMLError) {
    try savePossibleKey()
    isKeyAllowed = false
    let location = position
    let quote = peekByte()
    var content: [UInt8] = []
    advance()
    while true {
      if isAtEnd || isDocumentMark {
        throw makeError(.unterminated("a quoted string", from: location))
      }
      if isBlank() || isLineBreak() {
        scanQuotedWhitespace(into: &content)
      } else if peekByte() == quote {
        guard quote == UInt8(ascii: "'"), peekByte(1) == quote else { break }
        content.append(quote)
        advance(2)
      } else if peekByte() == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") {
        try scanEscape(into: &content)
      } else {
        try rejectControlCharacter()
        content.append(peekByte())
        advance()
      }
    }
    advance()
    append(.scalar(String(decoding: content, as: UTF8.self), isPlain: false), at: location)
  }

  private mutating func scanQuotedWhitespace(into content: inout [UInt8]) {
    var blanks: [UInt8] = []
    var breaks = 0
    while !isAtEnd, isBlank() || isLineBreak(), !isDocumentMark {
      if isLineBreak() {
        breaks += 1
        blanks = []
        advanceLine()
      } else {
        if breaks == 0 { blanks.append(peekByte()) }
        advance()
      }
    }
    content += foldLineBreaks(breaks, or: blanks)
  }

  private mutating func scanEscape(into content: inout [UInt8]) throws(YAMLError) {
    if isLineBreak(1) {
      // An escaped line break: skip it and the following indentation.
      advance()
      advanceLine()
      while isBlank() { advance() }
      return
    }
    let letter = peekByte(1)
    if let digits = Self.hexEscapeDigitCount(letter) {
      let scalar = try scanHexEscape(digits)
      content += Array(String(Character(scalar)).utf8)
      return
    }
    guard !isEnd(1), let replacement = Self.escapes[letter] else {
      guard letter > 0x20, letter < 0x7F else { throw makeError(.badEscape) }
      throw makeError(.unknownEscape(letter))
    }
    content += replacement
    advance(2)
  }

  private static func hexEscapeDigitCount(_ letter: UInt8) -> Int? {
    switch letter {
    case UInt8(ascii: "x"): 2
    case UInt8(ascii: "u"): 4
    case UInt8(ascii: "U"): 8
    default: nil
    }
  }

  private static let escapes: [UInt8: [UInt8]] = [
    UInt8(ascii: "0"): [0x00], UInt8(ascii: "a"): [0x07], UInt8(ascii: "b"): [0x08],
    UInt8(ascii: "t"): [0x09], 0x09: [0x09], UInt8(ascii: "n"): [0x0A],
    UInt8(ascii: "v"): [0x0B], UInt8(ascii: "f"): [0x0C], UInt8(ascii: "r"): [0x0D],
    UInt8(ascii: "e"): [0x1B], 0x20: [0x20], UInt8(ascii: "\""): [UInt8(ascii: "\"")],
    UInt8(ascii: "/"): [UInt8(ascii: "/")], UInt8(ascii: "\\"): [UInt8(ascii: "\\")],
    UInt8(ascii: "N"): [0xC2, 0x85], UInt8(ascii: "_"): [0xC2, 0xA0],
    UInt8(ascii: "L"): [0xE2, 0x80, 0xA8], UInt8(ascii: "P"): [0xE2, 0x80, 0xA9],
  ]

  /// Scans a `\x`, `\u` or `\U` escape. Two `\u` escapes may form a surrogate pair, as in JSON.
  private mutating func scanHexEscape(_ digits: Int) throws(YAMLError) -> Unicode.Scalar {
    let location = position
    let first = try parseHexDigits(digits, at: location)
    advance(2 + digits)
    if let scalar = Unicode.Scalar(first) { return scalar }
    guard digits == 4, (0xD800..<0xDC00).contains(first), peekByte() == UInt8(ascii: "\\"),
      peekByte(1) == UInt8(ascii: "u")
    else { throw makeError(.badEscape, at: location) }
    let second = try parseHexDigits(4, at: location)
    guard (0xDC00...0xDFFF).contains(second),
      let scalar = Unicode.Scalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00))
    else { throw makeError(.badEscape, at: location) }
    advance(6)
    return scalar
  }

  /// Reads the digits after the backslash and the letter of an escape, without advancing.
  private func parseHexDigits(_ digits: Int, at location: TextPosition) throws(YAMLError) -> UInt32
  {
    var value: UInt32 = 0
    for index in 0..<digits {
      guard let nibble = peekByte(2 + index).hexDigitValue else {
        throw makeError(.badEscape, at: location)
      }
      value = value << 4 | UInt32(nibble)
    }
    return value
  }

  // MARK: - Block scalars

  private enum Chomping { case clip, strip, keep }

  /// Scans a block scalar that starts with `|` or `>` (section 8.1).
  mutating func scanBlockScalar(isFolded: Bool) throws(YAMLError) {
    try removePossibleKey()
    isKeyAllowed = true
    let location = position
    advance()
    let (chomping, explicitIndentation) = try scanBlockHeader()
    var breaks: [UInt8] = []
    let indentation: Int
    if let explicitIndentation {
      indentation = max(indent, 0) + explicitIndentation
      try scanEmptyLines(indentation, &breaks)
    } else {
      indentation = try findIndentation(&breaks)
    }
    var content: [UInt8] = []
    var lineBreak: [UInt8] = []
    var wasBlank = false
    while column == indentation, !isAtEnd, !isDocumentMark {
      let isMoreIndented = isBlank()
      if isFolded, !lineBreak.isEmpty, !wasBlank, !isMoreIndented {
        if breaks.isEmpty { content.append(0x20) }
      } else {
        content += lineBreak
      }
      content += breaks
      breaks = []
      wasBlank = isMoreIndented
      let start = offset
      // A concatenated file starts in column 0, or after text without a final line break. A
      // byte-order mark at the start of an indented line is content.
      while !isAtEnd, !isLineBreak(), offset == start || !isFileStart {
        if peekByte() != 0x09 { try rejectControlCharacter() }
        advance()
      }
      content += text[start..<offset]
      lineBreak = []
      if !isAtEnd {
        lineBreak = [0x0A]
        if isFileStart { break }
        advanceLine()
      }
      try scanEmptyLines(indentation, &breaks)
    }
    switch chomping {
    case .strip: break
    case .clip: content += lineBreak
    case .keep: content += lineBreak + breaks
    }
    append(.scalar(String(decoding: content, as: UTF8.self), isPlain: false), at: location)
  }

  /// Scans the header of a block scalar. Returns the chomping mode and the explicit indentation, if
  /// any.
  private mutating func scanBlockHeader() throws(YAMLError) -> (Chomping, Int?) {
    var chomping: Chomping?
    var indentation: Int?
    while !isWhitespaceOrEnd(), peekByte() != UInt8(ascii: "#") {
      switch peekByte() {
      case UInt8(ascii: "+") where chomping == nil: chomping = .keep
      case UInt8(ascii: "-") where chomping == nil: chomping = .strip
      case UInt8(ascii: "1")...UInt8(ascii: "9") where indentation == nil:
        indentation = Int(peekByte() - UInt8(ascii: "0"))
      default: throw makeError(.expected("+, - or 1 to 9 after | or >", found: "another character"))
      }
      advance()
    }
    while isBlank() { advance() }
    if peekByte() == UInt8(ascii: "#") { skipComment() }
    guard isAtEnd || isLineBreak() else {
      throw makeError(.expected("a line break after | or >", found: "more text"))
    }
    if !isAtEnd { advanceLine() }
    return (chomping ?? .clip, indentation)
  }

  /// Consumes leading empty lines and returns the indentation of the first non-empty line.
  private mutating func findIndentation(_ breaks: inout [UInt8]) throws(YAMLError) -> Int {
    var deepest = 0
    while true {
      while peekByte() == 0x20 { advance() }
      deepest = max(deepest, column)
      if peekByte() == 0x09, column <= indent, !isBlankLine() { throw makeError(.tabIndentation) }
      guard !isAtEnd, isLineBreak() else { return max(deepest, indent + 1, 1) }
      advanceLine()
      breaks.append(0x0A)
    }
  }

  private mutating func scanEmptyLines(
    _ indentation: Int, _ breaks: inout [UInt8]
  ) throws(YAMLError) {
    while true {
      while column < indentation, peekByte() == 0x20 { advance() }
      if column < indentation, peekByte() == 0x09, !isBlankLine(), column > indent {
        throw makeError(.tabIndentation)
      }
      guard !isAtEnd, isLineBreak() else { return }
      advanceLine()
      breaks.append(0x0A)
    }
  }
}
