import Base
import Testing

@Suite struct `Slices of bytes` {
  @Test func `bytes compare as unsigned, and a prefix sorts before a longer sequence`() {
    #expect(Bytes("a") < Bytes("a\0"))
    #expect(Bytes([0x7F]) < Bytes([0x80]))
    #expect(!(Bytes("b") < Bytes("ab")))
  }

  @Test func `a slice compares and hashes by content, not by position`() {
    let bytes = Bytes("xxabcxx")
    #expect(bytes[2..<5] == Bytes("abc"))
    #expect(Set([bytes[2..<5], Bytes("abc")]).count == 1)
  }

  @Test func `taking a slice beyond the end of the bytes traps`() async {
    await #expect(processExitsWith: .failure) { _ = Bytes("abc")[1..<5] }
  }
}

@Suite struct `String comparison by bytes` {
  /// Swift's `==` treats U+212B and U+00C5 as equal, and also U+212A and K.
  @Test func `strings are equal only if their bytes are`() {
    let texts = [
      "", "K", "\u{212A}", "name", "Name", "\u{E5}", "a\u{30A}", "\u{C5}", "\u{212B}",
      "A\u{323}\u{307}", "A\u{307}\u{323}", "terminationGracePeriodSeconds",
      "terminationGracePeriodSecondz",
    ]
    for (offset, text) in texts.enumerated() {
      let same = texts.indices.filter { texts[$0].hasSameBytes(of: text) }
      #expect(same == [offset], "\(text)")
      #expect(text.hasSameBytes(of: String(decoding: Array(text.utf8), as: UTF8.self)))
    }
  }
}

@Suite struct `Scanning for ASCII that needs no JSON escaping` {
  /// Tests every byte at every offset, for lengths around the word size.
  @Test func `the plain ASCII prefix ends at a non-ASCII byte or one that JSON escapes`() {
    for length in 0..<20 {
      let plain = [UInt8](repeating: UInt8(ascii: "a"), count: length)
      #expect(plain.endOfUnescapedASCII(from: 0) == length)
      for offset in 0..<length {
        for byte in UInt8.min...UInt8.max {
          let ends = byte < 0x20 || byte >= 0x80 || byte == 0x22 || byte == 0x5C
          var text = plain
          text[offset] = byte
          let expected = ends ? offset : length
          if text.endOfUnescapedASCII(from: 0) != expected { Issue.record("\(byte) at \(offset)") }
          if text.endOfUnescapedASCII(from: offset + 1) != length {
            Issue.record("behind \(offset)")
          }
        }
      }
    }
  }
}

@Suite struct `Varint` {
  @Test(arguments: [0, 1, 127, 128, 16_383, 16_384, UInt64(UInt32.max), 1 << 63, .max])
  func `a varint round-trips and has the predicted length`(value: UInt64) throws {
    var buffer = ByteBuffer()
    buffer.write(varint: value)
    #expect(buffer.count == varintLength(value))
    var reader = ByteReader(buffer.bytes)
    #expect(try reader.readVarint() == value)
    #expect(reader.isAtEnd)
  }

  @Test func `a varint's length changes exactly at powers of 128`() {
    for bits in 0..<64 {
      let value = UInt64(1) << UInt64(bits)
      #expect(varintLength(value) == bits / 7 + 1)
      if value > 1 { #expect(varintLength(value - 1) == (bits - 1) / 7 + 1) }
    }
  }

  @Test func `a varint of eleven bytes or 65 bits is rejected`() {
    var tooLong = ByteReader(Bytes([UInt8](repeating: 0x80, count: 10) + [1]))
    #expect(throws: ByteReaderError.varintTooLong(offset: 0)) { try tooLong.readVarint() }
    var tooWide = ByteReader(Bytes([UInt8](repeating: 0xFF, count: 9) + [2]))
    #expect(throws: ByteReaderError.varintTooLong(offset: 0)) { try tooWide.readVarint() }
    var cut = ByteReader(Bytes([0x80]))
    #expect(throws: ByteReaderError.truncated(offset: 1, needed: 1)) { try cut.readVarint() }
  }
}

@Suite struct `Castagnoli checksums` {
  // RFC 3720 Appendix B.4.
  @Test(arguments: [
    ([UInt8](repeating: 0, count: 32), UInt32(0x8A91_36AA)),
    ([UInt8](repeating: 0xFF, count: 32), UInt32(0x62A8_AB43)),
    ([UInt8](0..<32), UInt32(0x46DD_794E)),
    (Array("123456789".utf8), UInt32(0xE306_9283)),
  ])
  func `CRC32C matches the published test vectors`(bytes: [UInt8], expected: UInt32) {
    #expect(CRC32C.checksum(Bytes(bytes)) == expected)
  }

  @Test func `an incremental checksum equals the checksum of all bytes`() {
    let bytes = Bytes("the quick brown fox jumps over the lazy dog")
    for cut in 0...bytes.count {
      let first = CRC32C.checksum(bytes.prefix(cut))
      var rest = CRC32C(continuing: first)
      rest.update(bytes.dropFirst(cut))
      #expect(rest.value == CRC32C.checksum(bytes))
    }
  }
}

@Suite struct `Text encodings` {
  // RFC 4648 §10.
  @Test(arguments: [
    ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg=="),
    ("fooba", "Zm9vYmE="), ("foobar", "Zm9vYmFy"),
  ])
  func `Base64 matches the RFC's test vectors`(plain: String, coded: String) {
    #expect(Base64.encode(Bytes(plain)) == coded)
    #expect(Base64.decode(coded) == Bytes(plain))
  }

  @Test(arguments: ["Z", "Zg=", "Z===", "Zm9v!mFy", "=Zm9", "Zm 9v"])
  func `invalid Base64 is rejected`(text: String) {
    #expect(Base64.decode(text) == nil)
  }

  @Test func `Base64 decodes what it encoded, and rejects a wrong character anywhere`() {
    var random = PRNG(seed: 1)
    for count in 1..<200 {
      let plain = Bytes((0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) })
      var coded = Array(Base64.encode(plain).utf8)
      #expect(Base64.decode(String(decoding: coded, as: UTF8.self)) == plain)
      coded[random.randomBelow(coded.count)] = Array("*,.:@[`{-_ \n".utf8)[count % 12]
      #expect(Base64.decode(String(decoding: coded, as: UTF8.self)) == nil)
    }
  }

  // RFC 4648 §5; RFC 7515 appendix C has the second row.
  @Test(
    arguments: [
      ([], ""), ([3, 236, 255, 224, 193], "A-z_4ME"), ([0], "AA"), ([0xFB, 0xFF], "-_8"),
    ] as [([UInt8], String)])
  func `URL-safe Base64 has no padding`(plain: [UInt8], coded: String) {
    #expect(Base64.encodeURL(Bytes(plain)) == coded)
    #expect(Base64.decodeURL(coded) == Bytes(plain))
  }

  @Test(arguments: ["A", "AA==", "A+z_4ME", "A-z/4ME", "AB", "-_9", "A A", "AAAAA"])
  func `URL-safe Base64 accepts only the canonical encoding`(text: String) {
    #expect(Base64.decodeURL(text) == nil)
  }

  @Test func `hex decoding accepts both cases and rejects odd lengths and invalid digits`() {
    #expect(Hex.encode(Bytes([0, 0xAB, 0xFF])) == "00abff")
    #expect(Hex.decode("00ABff") == Bytes([0, 0xAB, 0xFF]))
    #expect(Hex.decode("abc") == nil)
    #expect(Hex.decode("zz") == nil)
  }
}
