/// A DEFLATE block to encode, using the shortest of the three block types (RFC 1951 §3.2.3).
struct DeflateBlock {
  private let bytes: ArraySlice<UInt8>
  private let tokens: [BlockToken]
  private var literalCounts = [Int](repeating: 0, count: BlockFormat.literalSymbolCount)
  private var distanceCounts = [Int](repeating: 0, count: BlockFormat.distanceSymbolCount)
  private var extraBits = 0

  private typealias Codes = (literals: PrefixCode, distances: PrefixCode)

  static let bytesMax = 0xFFFF

  private static let fixedCodes: Codes = (
    PrefixCode(lengths: BlockFormat.fixedLiteralLengths),
    PrefixCode(lengths: BlockFormat.fixedDistanceLengths)
  )

  init(_ bytes: ArraySlice<UInt8>, tokens: [BlockToken]) {
    self.bytes = bytes
    self.tokens = tokens
    literalCounts[BlockFormat.endOfBlock] = 1
    for token in tokens {
      switch token {
      case .literal(let byte): literalCounts[Int(byte)] += 1
      case .match(let length, let distance):
        let lengthSymbol = BlockFormat.symbol(ofLength: Int(length))
        let distanceSymbol = BlockFormat.symbol(ofDistance: Int(distance))
        literalCounts[lengthSymbol] += 1
        distanceCounts[distanceSymbol] += 1
        extraBits += BlockFormat.lengthRange(ofSymbol: lengthSymbol).extraBits
        extraBits += BlockFormat.distanceRange(ofSymbol: distanceSymbol).extraBits
      }
    }
  }

  /// Writes the block as a non-final block.
  func write(to output: inout DeflateBitWriter) {
    let dynamicCodes: Codes = (
      PrefixCode(counts: literalCounts), PrefixCode(counts: distanceCounts)
    )
    let lengths = CodeLengths(
      literals: dynamicCodes.literals.lengths, distances: dynamicCodes.distances.lengths)
    var header = DeflateBitWriter()
    lengths.write(to: &header)
    let dynamicBits = 8 * header.bytes.count + encodedBitCount(with: dynamicCodes)
    let fixedBits = encodedBitCount(with: Self.fixedCodes)
    if 8 * (bytes.count + 4) < min(dynamicBits, fixedBits) {
      Self.writeStored(bytes, isLast: false, to: &output)
    } else if fixedBits <= dynamicBits {
      Self.writeHeader(.fixedCodes, isLast: false, to: &output)
      writeTokens(with: Self.fixedCodes, to: &output)
    } else {
      Self.writeHeader(.dynamicCodes, isLast: false, to: &output)
      lengths.write(to: &output)
      writeTokens(with: dynamicCodes, to: &output)
    }
  }

  static func writeStored(
    _ bytes: ArraySlice<UInt8>, isLast: Bool, to output: inout DeflateBitWriter
  ) {
    writeHeader(.stored, isLast: isLast, to: &output)
    output.padToByte()
    output.write(bytes.count, bits: 16)
    output.write(bytes.count ^ 0xFFFF, bits: 16)
    output.write(bytes: bytes)
  }

  private static func writeHeader(
    _ kind: BlockFormat.BlockType, isLast: Bool, to output: inout DeflateBitWriter
  ) {
    output.write(isLast ? 1 : 0, bits: 1)
    output.write(kind.rawValue, bits: 2)
  }

  private func encodedBitCount(with codes: Codes) -> Int {
    codes.literals.encodedBitCount(for: literalCounts)
      + codes.distances.encodedBitCount(for: distanceCounts) + extraBits
  }

  private func writeTokens(with codes: Codes, to output: inout DeflateBitWriter) {
    for token in tokens {
      switch token {
      case .literal(let byte): codes.literals.write(Int(byte), to: &output)
      case .match(let length, let distance):
        let lengthSymbol = BlockFormat.symbol(ofLength: Int(length))
        let lengths = BlockFormat.lengthRange(ofSymbol: lengthSymbol)
        codes.literals.write(lengthSymbol, to: &output)
        output.write(Int(length) - lengths.base, bits: lengths.extraBits)
        let distanceSymbol = BlockFormat.symbol(ofDistance: Int(distance))
        let distances = BlockFormat.distanceRange(ofSymbol: distanceSymbol)
        codes.distances.write(distanceSymbol, to: &output)
        output.write(Int(distance) - distances.base, bits: distances.extraBits)
      }
    }
    codes.literals.write(BlockFormat.endOfBlock, to: &output)
  }
}
