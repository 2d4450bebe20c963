import Base
import Testing

@testable import Objects

@Suite struct `Validating Base64 as Go does` {
  @Test(arguments: UInt8.min...UInt8.max)
  func `the alphabet and the line breaks are recognized`(byte: UInt8) {
    #expect(Base64.isDigit(byte) == (byte.isLetterOrDigit || "+/".utf8.contains(byte)))
    let text = String(decoding: [UInt8](repeating: 0x41, count: 70) + [byte], as: UTF8.self)
    #expect((text + text).containsLineBreak == [0x0A, 0x0D].contains(byte))
  }

  /// Go skips line breaks, and a text that contains one is checked byte by byte.
  @Test func `a leading line break only shifts the offset of the first invalid byte`() {
    var random = PRNG(seed: 1)
    let (digits, others) = (Array("AZaz09+/".utf8), Array("====*,.:@[`{".utf8))
    var validCount = 0
    for _ in 0..<5_000 {
      let count = 4 + random.randomBelow(40)
      let bytes = (0..<count).map { index in
        let choices = random.randomBelow(index < count - 3 ? 100 : 3) == 0 ? others : digits
        return choices[random.randomBelow(choices.count)]
      }
      let text = String(decoding: bytes, as: UTF8.self)
      let offset = GoBase64.invalidByteOffset(in: text)
      #expect(offset.map { $0 + 1 } == GoBase64.invalidByteOffset(in: "\n" + text), "\(text)")
      #expect((offset == nil) == (Base64.decode(text) != nil), "\(text)")
      if offset == nil { validCount += 1 }
    }
    #expect(validCount > 100)
  }

  @Test(arguments: 0..<8)
  func `a character has the same result at each position`(position: Int) {
    for code in UInt8.min...UInt8.max {
      let text =
        String(repeating: "z", count: position) + String(Unicode.Scalar(code))
        + String(repeating: "9", count: 15 - position)
      let offset = GoBase64.invalidByteOffset(in: text)
      #expect(offset.map { $0 + 1 } == GoBase64.invalidByteOffset(in: "\n" + text), "\(code)")
    }
  }
}
