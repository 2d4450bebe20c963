import Base
import Testing

@Suite struct `A batched writer` {
  @Test(arguments: 0..<20) func `it writes the same bytes as a buffer`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let pieces = ["a", "é", "\"", "\\", "\n", "0123456789"]
    var (batched, expected) = (ByteBuffer(), ByteBuffer())
    for _ in 0..<3 {
      batched.writeBatched { writer in
        for _ in 0..<200 {
          // Some texts are longer than a batch.
          let count = random.randomBelow(random.randomBelow(40) == 0 ? 900 : 5)
          let text = (0..<count).map { _ in pieces[random.randomBelow(pieces.count)] }.joined()
          switch random.randomBelow(4) {
          case 0: for byte in text.utf8 { writer.write(byte) }
          case 1: writer.write(text)
          case 2: writer.write(Bytes(text))
          default:
            writer.write(text) { $0.write($1 + 1) }
            expected.write(text.utf8.map { "\"\\\n".utf8.contains($0) ? $0 + 1 : $0 })
            continue
          }
          expected.write(text)
        }
      }
    }
    #expect(batched.bytes == expected.bytes)
  }
}
