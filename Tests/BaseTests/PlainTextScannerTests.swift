import Base
import Testing

@Suite struct `Scanning long strings` {
  @Test func `the scan stops at the first byte that is escaped or not ASCII`() {
    var random = PRNG(seed: 1)
    for round in 0..<2048 {
      var text = [UInt8](repeating: UInt8(ascii: "x"), count: 200 + random.randomBelow(600))
      let (start, byte) = (random.randomBelow(20), UInt8(round % 256))
      let offset = start + random.randomBelow(text.count - start)
      text[offset] = byte
      let stops = !(0x20..<0x80).contains(byte) || #""\"#.utf8.contains(byte)
      #expect(text.endOfUnescapedASCII(from: start) == (stops ? offset : text.count))
    }
  }
}
