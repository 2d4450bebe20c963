/// The constants and the alphabets of compressed blocks (RFC 1951 §3.2).
enum BlockFormat {
  enum BlockType: Int {
    case stored, fixedCodes, dynamicCodes
  }

  /// The values of a symbol: `base` plus the number in the following extra bits.
  struct SymbolRange {
    let base: Int
    let extraBits: Int
  }

  static let windowBytes = 32_768
  static let matchBytesMax = 258
  static let endOfBlock = 256
  static let firstLengthSymbol = 257
  static let literalSymbolCount = 286
  static let distanceSymbolCount = 30
  static let codeBitsMax = 15

  static let fixedLiteralLengths: [Int] = [(8, 144), (9, 112), (7, 24), (8, 8)].flatMap {
    repeatElement($0.0, count: $0.1)
  }
  static let fixedDistanceLengths = [Int](repeating: 5, count: 32)

  // The tables of §3.2.5 are regular: each number of extra bits is used by four length symbols or
  // two distance symbols.

  static func lengthRange(ofSymbol symbol: Int) -> SymbolRange {
    if symbol == literalSymbolCount - 1 { return SymbolRange(base: matchBytesMax, extraBits: 0) }
    return symbolRange(symbol - firstLengthSymbol, groupBits: 2, minimum: 3)
  }

  static func symbol(ofLength length: Int) -> Int {
    if length == matchBytesMax { return literalSymbolCount - 1 }
    return firstLengthSymbol + symbolIndex(length - 3, groupBits: 2)
  }

  static func distanceRange(ofSymbol symbol: Int) -> SymbolRange {
    symbolRange(symbol, groupBits: 1, minimum: 1)
  }

  static func symbol(ofDistance distance: Int) -> Int { symbolIndex(distance - 1, groupBits: 1) }

  private static func symbolRange(_ index: Int, groupBits: Int, minimum: Int) -> SymbolRange {
    let extraBits = max(0, index >> groupBits - 1)
    return SymbolRange(
      base: minimum + (index - extraBits << groupBits) << extraBits, extraBits: extraBits)
  }

  private static func symbolIndex(_ value: Int, groupBits: Int) -> Int {
    let extraBits = max(0, Int.bitWidth - value.leadingZeroBitCount - groupBits - 1)
    return extraBits << groupBits + value >> extraBits
  }
}
