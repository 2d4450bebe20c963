import Base
import StoreServerCore
import Testing

@testable import StoreServer

@Suite struct `The encryption key file` {
  private static let secret = Bytes(Array(1...32))
  private static let line = Base64.encode(secret)

  private func current(_ content: Bytes) throws -> (any EncryptionKey)? {
    try KeyFile.parseEncryptionKeys(in: content).current
  }

  @Test func `a key is read the same in every supported encoding`() throws {
    let utf16: [UInt8] =
      [0xFF, 0xFE] + Array((Self.line + "\r\n").utf8).flatMap { [$0, UInt8(0)] }
    let forms = [
      Self.line, "\u{FEFF}\(Self.line)\r\n", "# of May\n\n  \(Self.line)  # new\nnone\n",
      Hex.encode(Self.secret) + "\n",
    ]
    let names = try (forms.map { Bytes($0) } + [Bytes(utf16)]).map { try current($0)?.name }
    #expect(Set(names).count == 1 && names[0] != nil)
    #expect(try current(Bytes("none\n\(Self.line)")) == nil)
  }

  @Test func `an invalid file is rejected with the number of the bad line`() {
    #expect(throws: KeyFile.Failure.empty) { try current("# nothing\n") }
    #expect(throws: KeyFile.Failure.notAKey(line: 2)) {
      try current(Bytes("\(Self.line)\r\n\(Self.line.dropFirst(4))"))
    }
  }

  @Test func `a key decrypts only its own unmodified ciphertext with the same context`() throws {
    let key = try #require(try current(Bytes(Self.line)))
    let other = try #require(try current(Bytes(Hex.encode(Bytes(Array(2...33))))))
    for plain: Bytes in ["", "a value"] {
      let sealed = key.seal(plain, context: "here")
      #expect(key.open(sealed, context: "here") == plain)
      #expect(sealed != key.seal(plain, context: "here"))
      #expect(
        key.open(sealed, context: "there") == nil && other.open(sealed, context: "here") == nil)
      for position in 0..<sealed.count {
        var changed = sealed.array
        changed[position] ^= 1
        #expect(key.open(Bytes(changed), context: "here") == nil)
        #expect(key.open(sealed.prefix(position), context: "here") == nil)
      }
    }
  }

  /// Generated with Python's `cryptography`: `AESGCM(hmac(secret, salt)).encrypt(bytes(12), ...)`.
  @Test func `a key decrypts the ciphertext of another library`() throws {
    let sealed = try #require(
      Hex.decode("6465666768696a6b6c6d6e6f70717273575e37a46017565f3647c94be7d38d662e3811ffaf2ac6"))
    #expect(try current(Bytes(Self.line))?.open(sealed, context: "here") == "a value")
  }
}
