import Base
import Cryptography
import Testing

@Suite struct `A crypt hash` {
  @Test(arguments: ["-1", "-apr1", "-5", "-6"])
  func `a hash that openssl created matches only its own password`(format: String) throws {
    var random = PRNG(seed: 1)
    for length in [1, 15, 16, 17, 32, 33, 64, 65, 200] {
      let password = String(
        Hex.encode(Bytes((0..<length).map { _ in UInt8(truncatingIfNeeded: random.next()) }))
          .prefix(length))
      let hash = String(try OpenSSLTool().run(["passwd", format, password]).output.trimmed)
      #expect(UnixCrypt.matches(Bytes(password), hash: hash), "\(hash)")
      #expect(!UnixCrypt.matches(Bytes(password + "x"), hash: hash))
    }
  }
}
