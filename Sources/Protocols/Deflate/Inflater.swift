public import Base

// header ─▶ blockHead ─▶ stored | coded ─last block─▶ trailer ─▶ ended
//   ▲           ▲──────────────┘                                   │
//   └────────────────────── another gzip member ───────────────────┘

/// Decompresses a stream incrementally (RFC 1951). The input may be split at any byte.
public struct Inflater: Sendable {
  private let framing: DeflateFraming
  private var state = State.header
  private var input = DeflateBitReader()
  /// Earlier output that matches may reference, followed by the output that is being decoded.
  private var window: [UInt8] = []
  private var checksum: StreamChecksum
  private var isLastBlock = false

  private enum State {
    case header
    case blockHead
    case stored(remaining: Int)
    case coded(literals: PrefixDecoder, distances: PrefixDecoder)
    case trailer
    case ended
    case failed(InflateError)
  }

  /// Limits the size of a gzip header, whose strings have no length prefix.
  private static let bufferedBytesMax = 128 << 10

  private static let fixedCodes = State.coded(
    literals: PrefixDecoder(PrefixCode(lengths: BlockFormat.fixedLiteralLengths)),
    distances: PrefixDecoder(PrefixCode(lengths: BlockFormat.fixedDistanceLengths)))

  public init(_ framing: DeflateFraming) {
    self.framing = framing
    checksum = StreamChecksum(framing)
  }

  public static func inflate(
    _ bytes: Bytes, _ framing: DeflateFraming, bytesMax: Int
  ) throws(InflateError) -> Bytes {
    var inflater = Inflater(framing)
    let output = try inflater.inflate(bytes, bytesMax: bytesMax)
    guard inflater.isAtEnd else { throw .truncated }
    return output
  }

  /// Whether the stream is complete and its checksum is valid.
  public var isAtEnd: Bool {
    if case .ended = state { true } else { false }
  }

  /// Decompresses the next part of the stream and returns all output that is available.
  ///
  /// Throws if the output would exceed `bytesMax`, before allocating the memory. After an error,
  /// every call throws that error again.
  public mutating func inflate(_ bytes: Bytes, bytesMax: Int) throws(InflateError) -> Bytes {
    if case .failed(let error) = state { throw error }
    input.append(bytes)
    var output: [UInt8] = []
    do throws(InflateError) {
      while !isAtEnd || input.remainingBytes > 0 {
        try decodeNext(into: &output, outputLimit: bytesMax - output.count)
        input.commitPosition()
      }
    } catch .truncated where input.uncommittedBytes <= Self.bufferedBytesMax {
      // The input is incomplete, so decoding resumes with the next call.
    } catch {
      let failure = error == .truncated ? .badHeader : error
      state = .failed(failure)
      throw failure
    }
    return Bytes(output)
  }

  private mutating func decodeNext(into output: inout [UInt8], outputLimit: Int)
    throws(InflateError)
  {
    let start = window.count
    switch state {
    case .header:
      window = try framing.readHeader(&input)
      checksum = StreamChecksum(framing)
      state = .blockHead
    case .blockHead: state = try readBlockHead()
    case .stored(let remaining):
      let count = min(remaining, max(1, input.remainingBytes))
      guard count <= outputLimit else {
        throw input.remainingBytes == 0 ? .truncated : .outputTooLarge
      }
      window += try input.readBytes(count)
      emitOutput(from: start, into: &output)
      state = count == remaining ? stateAfterBlock : .stored(remaining: remaining - count)
    case .coded(let literals, let distances):
      // Emit the symbols that were decoded even if the input runs out.
      defer { emitOutput(from: start, into: &output) }
      try readSymbols(literals: literals, distances: distances, outputLimit: outputLimit)
      state = stateAfterBlock
    case .trailer:
      let expected = checksum.trailer
      guard try input.readBytes(expected.count) == expected[...] else { throw .checksumMismatch }
      state = .ended
    case .ended:
      guard framing == .gzip else { throw .trailingBytes }
      state = .header
    case .failed(let error): throw error
    }
  }

  private var stateAfterBlock: State { isLastBlock ? .trailer : .blockHead }

  private mutating func emitOutput(from start: Int, into output: inout [UInt8]) {
    checksum.add(window[start...])
    output += window[start...]
    if window.count > 2 * BlockFormat.windowBytes {
      window = Array(window.suffix(BlockFormat.windowBytes))
    }
  }

  private mutating func readBlockHead() throws(InflateError) -> State {
    isLastBlock = try input.readBits(1) == 1
    switch BlockFormat.BlockType(rawValue: try input.readBits(2)) {
    case .stored:
      input.skipToByte()
      let count = try input.readBits(16)
      guard try input.readBits(16) == count ^ 0xFFFF else { throw .badBlock }
      return .stored(remaining: count)
    case .fixedCodes: return Self.fixedCodes
    case .dynamicCodes:
      let lengths = try CodeLengths.read(from: &input)
      return .coded(
        literals: try PrefixDecoder(checking: lengths.literals),
        distances: try PrefixDecoder(checking: lengths.distances))
    case nil: throw .badBlock
    }
  }

  private mutating func readSymbols(
    literals: PrefixDecoder, distances: PrefixDecoder, outputLimit: Int
  ) throws(InflateError) {
    let start = window.count
    while true {
      input.commitPosition()
      let symbol = try literals.readSymbol(from: &input)
      if symbol == BlockFormat.endOfBlock { return }
      if symbol < BlockFormat.endOfBlock {
        guard window.count - start < outputLimit else { throw .outputTooLarge }
        window.append(UInt8(symbol))
        continue
      }
      guard symbol < BlockFormat.literalSymbolCount else { throw .badCode }
      let length = try readValue(BlockFormat.lengthRange(ofSymbol: symbol))
      let distanceSymbol = try distances.readSymbol(from: &input)
      guard distanceSymbol < BlockFormat.distanceSymbolCount else { throw .badCode }
      let distance = try readValue(BlockFormat.distanceRange(ofSymbol: distanceSymbol))
      guard distance <= window.count else { throw .distanceTooFar }
      guard window.count - start + length <= outputLimit else { throw .outputTooLarge }
      // Copy byte by byte, because a match may overlap its own output.
      for _ in 0..<length { window.append(window[window.count - distance]) }
    }
  }

  private mutating func readValue(_ span: BlockFormat.SymbolRange) throws(InflateError) -> Int {
    try span.base + input.readBits(span.extraBits)
  }
}
