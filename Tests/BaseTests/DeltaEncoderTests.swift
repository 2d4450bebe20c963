import Base
import Testing

@Suite struct `Delta encoding` {
  private func randomBytes(_ count: Int, below limit: Int, _ random: inout PRNG) -> [UInt8] {
    (0..<count).map { _ in UInt8(random.randomBelow(limit)) }
  }

  private func edited(_ original: [UInt8], times: Int, _ random: inout PRNG) -> [UInt8] {
    var bytes = original
    for _ in 0..<times {
      let start = random.randomBelow(bytes.count + 1)
      let end = min(bytes.count, start + random.randomBelow(10))
      bytes.replaceSubrange(
        start..<end, with: randomBytes(random.randomBelow(10), below: 256, &random))
    }
    return bytes
  }

  @Test func `every value is decoded as it was, also after its reference was replaced`() {
    var random = PRNG(seed: 1)
    var encoder = DeltaEncoder()
    // The small alphabet repeats sequences, so that the index finds the wrong occurrence.
    let originals = (0..<24).map { randomBytes($0 * $0, below: $0 % 2 == 0 ? 2 : 256, &random) }
    let values = (0..<1000).map { _ in
      let (original, times) = (random.randomBelow(originals.count), random.randomBelow(6))
      return Bytes([0] + edited(originals[original], times: times, &random)).dropFirst(1)
    }
    let encoded = values.map { encoder.encode($0) }
    #expect(encoded.map(\.decoded) == values)
  }

  @Test func `a similar value takes little more memory than its differences`() {
    var random = PRNG(seed: 2)
    var encoder = DeltaEncoder()
    let originals = (0..<3).map { _ in randomBytes(2000, below: 256, &random) }
    for original in originals { _ = encoder.encode(Bytes(original)) }
    for round in 0..<30 {
      let encoded = encoder.encode(Bytes(edited(originals[round % 3], times: 4, &random)))
      // A value that became a reference would have a single instruction of four bytes.
      #expect((5..<120).contains(encoded.encodedCount))
    }
  }
}
