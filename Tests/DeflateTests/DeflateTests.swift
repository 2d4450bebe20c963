import Base
import Testing

@testable import Deflate

@Suite struct `Compressed streams` {
  private static let withDictionary = DeflateFraming.zlib(dictionary: "metadata name pod")

  private static let objects = Bytes(
    (0..<3_000).map { #"{"metadata":{"name":"pod-\#($0)","uid":"\#($0 * 7_919)"}}"# }.joined())

  /// Contains text, noise, rare bytes that get long codes, and matches of all lengths and
  /// distances.
  private static let mixture: Bytes = {
    var random = PRNG(seed: 1)
    var bytes = objects.array
    bytes += (0..<140_000).map { _ in UInt8(random.randomBelow(256) as Int) }
    for length in 3...300 {
      let distance = 1 + random.randomBelow(1 << (length % 16) as Int)
      for _ in 0..<length { bytes.append(bytes[bytes.count - distance]) }
    }
    return Bytes(bytes + (0..<70_000).map { _ in UInt8(random.next().trailingZeroBitCount) })
  }()

  private func parts(of bytes: Bytes, bitsMax: Int) -> [Bytes] {
    var random = PRNG(seed: 2)
    var (rest, parts) = (bytes, [Bytes]())
    while !rest.isEmpty {
      let part = rest.prefix(random.randomBelow(2 << random.randomBelow(bitsMax)))
      parts.append(part)
      rest = rest.dropFirst(part.count)
    }
    return parts
  }

  @Test func `streams from zlib are inflated however they are split`() throws {
    let cases: [(String, DeflateFraming)] = [
      ("pack(level=0)", .zlib()), ("pack(level=9, wbits=-15)", .raw),
      ("pack(strategy=zlib.Z_FIXED)", .zlib()), ("pack(strategy=zlib.Z_HUFFMAN_ONLY)", .zlib()),
      ("pack(zdict=b'metadata name pod')", Self.withDictionary), ("named()", .gzip),
      ("gzip.compress(data[:9]) + gzip.compress(b'') + gzip.compress(data[9:])", .gzip),
    ]
    for (expression, framing) in cases {
      let packed = try Zlib.evaluate(expression, data: Self.mixture)
      var inflater = Inflater(framing)
      let read = try parts(of: packed, bitsMax: 8).map { try inflater.inflate($0, bytesMax: .max) }
      let complete = try Inflater.inflate(packed, framing, bytesMax: Self.mixture.count)
      let isEqual = Bytes(joining: read) == Self.mixture && complete == Self.mixture
      #expect(isEqual && inflater.isAtEnd, "\(expression)")
      #expect(throws: InflateError.outputTooLarge) {
        try Inflater.inflate(packed, framing, bytesMax: Self.mixture.count - 1).count
      }
    }
  }

  @Test func `zlib inflates each part of the deflater's output as soon as it is written`() throws {
    let cases: [(String, DeflateFraming, [Bytes])] = [
      ("unpack(wbits=31)", .gzip, [Self.mixture]), ("unpack()", .zlib(), []),
      ("unpack(wbits=-15)", .raw, [Bytes([UInt8](repeating: 0, count: 200_000))]),
      (
        "unpack(zdict=b'metadata name pod')", Self.withDictionary,
        parts(of: Self.mixture, bitsMax: 16)
      ),
    ]
    for (expression, framing, parts) in cases {
      var (deflater, inflater) = (Deflater(framing), Inflater(framing))
      let packed = parts.map { deflater.deflate($0, isLast: false) }
      let isPrompt = try packed.map { try inflater.inflate($0, bytesMax: .max) } == parts
      let complete = Bytes(joining: packed + [deflater.deflate(Bytes(), isLast: true)])
      let isEqual = try Zlib.evaluate(expression, data: complete) == Bytes(joining: parts)
      #expect(isPrompt && isEqual, "\(expression)")
    }
  }

  @Test func `the deflater's output is at most 10% larger than that of zlib level 1`() throws {
    for sample in [Self.objects, Self.mixture] {
      var deflater = Deflater(.zlib())
      let size = deflater.deflate(sample, isLast: true).count
      let zlibSize = try Zlib.evaluate("pack(level=1)", data: sample).count
      #expect(size < zlibSize * 11 / 10)
    }
  }

  @Test func `prefix codes are complete and at most 15 bits long, even for skewed counts`() {
    let lengths = PrefixCode(counts: (0..<30).map { 1 << $0 }).lengths
    #expect(lengths.allSatisfy { (1...15).contains($0) })
    #expect(lengths.map { 32_768 >> $0 }.reduce(0, +) == 32_768)
  }

  @Test func `a corrupt stream fails with an error that identifies the problem`() throws {
    let cases: [(String, DeflateFraming, InflateError)] = [
      ("789d", .zlib(), .badHeader), ("1f8c08", .gzip, .badHeader), ("07", .raw, .badBlock),
      ("78bb00000002", Self.withDictionary, .dictionaryMismatch), ("0101000000", .raw, .badBlock),
      ("030200", .raw, .distanceTooFar), ("05009204", .raw, .badCode), ("03", .raw, .truncated),
      ("789c030000000002", .zlib(), .checksumMismatch), ("030000", .raw, .trailingBytes),
    ]
    for (hex, framing, error) in cases {
      let bytes = try #require(Hex.decode(hex))
      #expect(throws: error) { try Inflater.inflate(bytes, framing, bytesMax: 100) }
    }
  }

  @Test func `a randomly corrupted stream never crashes or yields wrong bytes`() throws {
    let text = Self.objects.prefix(1_000)
    let packed = try Zlib.evaluate("pack(wbits=31)", data: text).array
    var random = PRNG(seed: 3)
    for _ in 0..<10_000 {
      var damaged = packed
      for _ in 0...random.randomBelow(3 as Int) {
        damaged[random.randomBelow(damaged.count)] ^= 1 << random.randomBelow(8 as Int)
      }
      if let read = try? Inflater.inflate(Bytes(damaged), .gzip, bytesMax: 2_000) {
        #expect(read == text)
      }
    }
  }
}
