import Base
import PromQL
import Testing

@testable import MonitoringCore

@Suite struct `Chunks` {
  private static let specialValues: [Double] = [
    0, -0.0, .nan, .infinity, -.infinity, Sample.staleMarker, .greatestFiniteMagnitude,
    .leastNonzeroMagnitude, 0x1p51, -0x1p63, 0x1p63 - 4096, 0.1 + 0.2,
  ]

  private func value(of kind: Int, after last: Double, _ random: inout PRNG) -> Double {
    switch kind {
    case 0: last
    case 1: last + Double(random.randomBelow(100))
    case 2: Double(random.randomBelow(20_000) - 10_000) / 100
    case 3: Double(random.randomBelow(1 << 30) * 4096)
    case 4: Double(bitPattern: random.next())
    default: Self.specialValues[random.randomBelow(Self.specialValues.count)]
    }
  }

  private func encoded(_ samples: [Sample]) -> Bytes {
    var (chunk, buffer) = (Chunk(), ByteBuffer())
    for sample in samples { _ = chunk.append(sample) }
    chunk.write(to: &buffer)
    return buffer.take()
  }

  private func bitsPerSample(_ value: (Int) -> Double) -> Int {
    let samples = (0..<256).map { Sample(time: 1 << 40 + Int64($0) * 15_000, value: value($0)) }
    return encoded(samples).count * 8 / samples.count
  }

  @Test func `every value and timestamp round-trips bit for bit`() throws {
    for seed in UInt64(0)..<300 {
      var random = PRNG(seed: seed)
      var (kind, sample) = (random.randomBelow(6), Sample(time: 0, value: 0))
      let samples = (0...random.randomBelow(256)).map { _ in
        if random.randomBool(Probability(1, in: 20)) { kind = random.randomBelow(6) }
        sample.time +=
          random.randomBool(Probability(1, in: 10)) ? Int64(1 + random.randomBelow(1 << 30)) : 1000
        sample.value = value(of: kind, after: sample.value, &random)
        return sample
      }
      var read: [Sample] = []
      try Chunk.read(encoded(samples), in: 0 ... .max, into: &read)
      #expect(read.map(BitExactSample.init) == samples.map(BitExactSample.init), "seed \(seed)")
    }
  }

  @Test func `typical series are compressed to little more than their entropy`() {
    var random = PRNG(seed: 1)
    #expect(bitsPerSample { _ in 0.1 + 0.2 } == 1)
    #expect(bitsPerSample { Double(1_000_000 + $0 * 15) } <= 3)
    // Each of these series has six bits of entropy per sample.
    #expect(bitsPerSample { Double($0 * 100_000 + random.randomBelow(64)) } <= 10)
    #expect(bitsPerSample { _ in Double(3600 + random.randomBelow(64)) / 100 } <= 10)
    #expect(bitsPerSample { _ in Double((90_000 + random.randomBelow(64)) * 4096) } <= 10)
    #expect(bitsPerSample { $0 == 9 ? Sample.staleMarker : Double(random.randomBelow(64)) } <= 10)
  }

  @Test func `decoders reject or decode corrupted bytes, and never trap`() {
    var random = PRNG(seed: 2)
    let samples = (1...40).map {
      Sample(time: $0 * $0, value: value(of: Int($0 / 7), after: 5, &random))
    }
    let index = SeriesLabelIndex((0..<9).map { ["a": "\($0)", "b": "\($0 % 2)"] }).encoded
    let chunk = encoded(samples)
    func corrupted(_ bytes: Bytes) -> Bytes {
      var array = bytes.array
      array[random.randomBelow(array.count)] = UInt8(random.randomBelow(256))
      return Bytes(array)
    }
    var rejections = 0
    for _ in 0..<2000 {
      var read: [Sample] = []
      if (try? Chunk.read(corrupted(chunk), in: 0 ... .max, into: &read)) == nil { rejections += 1 }
      if let index = try? SeriesLabelIndex(decoding: corrupted(index)) {
        #expect(index.labels(of: index.rows(matching: [])).count == index.count)
      }
    }
    #expect((1..<2000).contains(rejections))
  }
}
