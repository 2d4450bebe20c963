import Base
import Linux
import Testing

@Suite struct `The hardware checksum` {
  @Test func `the hardware checksum equals the table-based one at every length and alignment`() {
    var random = PRNG(seed: 1)
    let noise = Bytes((0..<5000).map { _ in UInt8(random.randomBelow(256)) })
    // Without the instruction, the lookup tables are used, which the test vectors of RFC 3720
    // verify.
    let step = Machine.hardwareChecksumStep
    #if arch(x86_64)
      #expect(step != nil)
    #endif
    for start in 0..<9 {
      // Inputs of 1,536 bytes or more are processed in three parallel lanes.
      for end in Array(start...100) + Array(1530...1550) + [3072, 3081, noise.count] {
        let part = noise[start..<end]
        let state = part.withUnsafeBytes { step?(~7, $0.baseAddress, $0.count) }
        var tables = CRC32C(continuing: 7)
        tables.update(part)
        #expect(state == nil || state == ~tables.value)
      }
    }
  }
}
