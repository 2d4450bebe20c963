import Base

/// A reader of JSON tokens (RFC 8259) that builds no tree. Each read skips leading white space.
struct JSONScanner {
  typealias Failure = GatewayRequestError

  struct Integer {
    let isNegative: Bool
    let magnitude: UInt64
  }

  private let text: [UInt8]
  private var offset = 0

  init(_ text: Bytes) {
    self.text = text.array
  }

  func makeError(_ reason: Failure.Reason) -> Failure { Failure(reason: reason, offset: offset) }

  @inline(never) func expectationError(_ description: String) -> Failure {
    makeError(offset < text.count ? .expected(description) : .unexpectedEnd)
  }

  // MARK: - Punctuation

  /// Returns the first byte of the next token, or nil at the end of the input.
  mutating func peek() -> UInt8? {
    while offset < text.count {
      let byte = text[offset]
      guard byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 else { return byte }
      offset += 1
    }
    return nil
  }

  mutating func isNext(_ character: Unicode.Scalar) -> Bool { peek() == UInt8(ascii: character) }

  mutating func consumeIfNext(_ character: Unicode.Scalar) -> Bool {
    isNext(character) && consumeWithoutSkippingSpace(character)
  }

  /// Consumes `true`, `false` or `null` if it is the next token.
  mutating func consumeIfNext(word: String) -> Bool {
    guard peek() == word.utf8.first, text[offset...].starts(with: word.utf8) else { return false }
    offset += word.utf8.count
    return true
  }

  /// Consumes the delimiter after an element of an object or array. Returns true for a comma.
  mutating func hasMoreElements(before end: Unicode.Scalar) throws(Failure) -> Bool {
    if consumeIfNext(",") { return true }
    guard consumeIfNext(end) else { throw expectationError("',' or '\(end)'") }
    return false
  }

  private mutating func consumeWithoutSkippingSpace(_ character: Unicode.Scalar) -> Bool {
    guard offset < text.count, text[offset] == UInt8(ascii: character) else { return false }
    offset += 1
    return true
  }

  // MARK: - Strings

  /// Reads the name of an object's member and the colon after it.
  mutating func readMemberName() throws(Failure) -> Bytes {
    let name = try readString()
    guard consumeIfNext(":") else { throw expectationError("':'") }
    return name
  }

  /// Reads a string and resolves its escapes. The result is not checked for valid UTF-8.
  mutating func readString() throws(Failure) -> Bytes {
    guard consumeIfNext("\"") else { throw expectationError("a string") }
    let first = readUnescapedBytes()
    if consumeWithoutSkippingSpace("\"") { return first }
    var string = ByteBuffer()
    string.write(first)
    while !consumeWithoutSkippingSpace("\"") {
      guard offset < text.count else { throw makeError(.unexpectedEnd) }
      guard consumeWithoutSkippingSpace("\\"), let scalar = readEscape() else {
        throw makeError(.invalidString)
      }
      string.write(String(scalar))
      string.write(readUnescapedBytes())
    }
    return string.take()
  }

  private mutating func readUnescapedBytes() -> Bytes {
    let (all, start) = (Bytes(text), offset)
    offset =
      all.firstOffset(from: start) {
        $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") || $0 < 0x20
      } ?? all.count
    return all[start..<offset]
  }

  private mutating func readEscape() -> Unicode.Scalar? {
    guard offset < text.count else { return nil }
    let letter = Unicode.Scalar(text[offset])
    offset += 1
    switch letter {
    case "\"", "\\", "/": return letter
    case "b": return "\u{8}"
    case "f": return "\u{C}"
    case "n": return "\n"
    case "r": return "\r"
    case "t": return "\t"
    case "u":
      guard let high = readCodeUnit() else { return nil }
      guard (0xD800..<0xDC00).contains(high) else { return Unicode.Scalar(high) }
      guard consumeWithoutSkippingSpace("\\"), consumeWithoutSkippingSpace("u"),
        let low = readCodeUnit(),
        (0xDC00..<0xE000).contains(low)
      else { return nil }
      return Unicode.Scalar(0x10000 + (high - 0xD800) << 10 + (low - 0xDC00))
    default: return nil
    }
  }

  private mutating func readCodeUnit() -> UInt32? {
    guard text.count - offset >= 4, let unit = Hex.decode(Bytes(text)[offset..<offset + 4].text),
      unit.count == 2
    else { return nil }
    offset += 4
    return UInt32(unit[0]) << 8 | UInt32(unit[1])
  }

  // MARK: - Numbers

  private struct NumberParts {
    let isNegative: Bool
    let integerPart: Range<Int>
    var fraction = 0..<0
    var exponent = 0
  }

  /// Reads an integer, with or without quotes. As in protobuf's JSON mapping, `1.0` and `1e3` are
  /// integers.
  mutating func readInteger() throws(Failure) -> Integer {
    let isQuoted = consumeIfNext("\"")
    guard let number = readNumber(), !isQuoted || consumeWithoutSkippingSpace("\"") else {
      throw expectationError("an integer")
    }
    var magnitude: UInt64 = 0
    func appendToMagnitude(in digit: UInt8) -> Bool {
      let (product, overflows) = magnitude.multipliedReportingOverflow(by: 10)
      let (sum, carries) = product.addingReportingOverflow(UInt64(digit))
      magnitude = sum
      return !overflows && !carries
    }
    var digitsBeforePoint = number.integerPart.count + number.exponent
    let end = max(number.integerPart.upperBound, number.fraction.upperBound)
    for index in number.integerPart.lowerBound..<end where index != number.integerPart.upperBound {
      let digit = text[index] - UInt8(ascii: "0")
      if digitsBeforePoint > 0 {
        guard appendToMagnitude(in: digit) else { throw makeError(.integerOutOfRange) }
        digitsBeforePoint -= 1
      } else if digit != 0 {
        throw makeError(.expected("an integer"))
      }
    }
    while digitsBeforePoint > 0, magnitude != 0 {
      guard appendToMagnitude(in: 0) else { throw makeError(.integerOutOfRange) }
      digitsBeforePoint -= 1
    }
    return Integer(isNegative: number.isNegative && magnitude != 0, magnitude: magnitude)
  }

  private mutating func readNumber() -> NumberParts? {
    let isNegative = consumeWithoutSkippingSpace("-")
    guard let integerPart = readDigits(),
      integerPart.count == 1 || text[integerPart.lowerBound] != UInt8(ascii: "0")
    else { return nil }
    var number = NumberParts(isNegative: isNegative, integerPart: integerPart)
    if consumeWithoutSkippingSpace(".") {
      guard let fraction = readDigits() else { return nil }
      number.fraction = fraction
    }
    guard consumeWithoutSkippingSpace("e") || consumeWithoutSkippingSpace("E") else {
      return number
    }
    let sign = consumeWithoutSkippingSpace("+") || !consumeWithoutSkippingSpace("-") ? 1 : -1
    guard let digits = readDigits() else { return nil }
    // The cap is far above the length of any request, so it changes no result.
    number.exponent = sign * text[digits].reduce(0) { min($0 * 10 + Int($1 & 15), 1 << 40) }
    return number
  }

  private mutating func readDigits() -> Range<Int>? {
    let start = offset
    while offset < text.count, text[offset] &- UInt8(ascii: "0") < 10 { offset += 1 }
    return offset > start ? start..<offset : nil
  }

  // MARK: - Unknown values

  /// Checks the syntax of any value and discards it. `depth` counts the levels around it.
  mutating func skipValue(depth: Int, depthMax: Int) throws(Failure) {
    guard depth <= depthMax else { throw makeError(.tooDeep(limit: depthMax)) }
    if isNext("\"") {
      _ = try readString()
    } else if isNext("{") || isNext("[") {
      let isObject = isNext("{")
      let end: Unicode.Scalar = isObject ? "}" : "]"
      offset += 1
      if consumeIfNext(end) { return }
      repeat {
        if isObject { _ = try readMemberName() }
        try skipValue(depth: depth + 1, depthMax: depthMax)
      } while try hasMoreElements(before: end)
    } else if !consumeIfNext(word: "true"), !consumeIfNext(word: "false"),
      !consumeIfNext(word: "null")
    {
      guard readNumber() != nil else { throw expectationError("a JSON value") }
    }
  }
}
