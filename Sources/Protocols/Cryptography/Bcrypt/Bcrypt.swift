public import Base
internal import COpenSSL

/// The password hash bcrypt (Provos and Mazières, 1999), in the text form that etcd stores.
///
/// Each call takes about 60 ms at cost 10, and twice as long for each increment of the cost.
public enum Bcrypt {
  public static let costs = 4...31
  /// Bytes of a password beyond this have no effect on its hash.
  public static let passwordBytesMax = 72

  private static let saltBytes = 16
  /// The offsets of the salt and the checksum in `$2a$10$SALTCHECKSUM`, and its total length.
  private static let (saltStart, checksumStart, textBytes) = (7, 29, 60)

  public static func hash(_ password: Bytes, cost: Int) -> Bytes {
    precondition(costs.contains(cost), "the cost was checked")
    let salt = SecureRandom.bytes(saltBytes)
    let checksum = checksum(password, salt: salt, cost: cost)
    return Bytes("$2a$\(cost < 10 ? "0" : "")\(cost)$\(encode(salt))\(encode(checksum))")
  }

  /// Returns whether `hash` is well-formed and is the hash of this password.
  public static func matches(_ password: Bytes, hash: Bytes) -> Bool {
    guard hash.count == textBytes, ["$2a$", "$2b$", "$2y$"].contains(hash.prefix(4)),
      let cost = Int(hash[4..<6].text), costs.contains(cost),
      let salt = decode(hash[saltStart..<checksumStart])
    else { return false }
    let actual = Array(encode(checksum(password, salt: salt, cost: cost)).utf8)
    // Safety: both arrays have the 31 bytes that are compared.
    return unsafe CRYPTO_memcmp(actual, hash.dropFirst(checksumStart).array, actual.count) == 0
  }

  private static func checksum(_ password: Bytes, salt: Bytes, cost: Int) -> Bytes {
    let key = words(cycling: password.prefix(passwordBytesMax).array + [0], count: 18)
    let salt = words(cycling: salt.array, count: 18)
    var cipher = Blowfish()
    cipher.expandKey(key, salt: salt)
    for _ in 0..<(UInt64(1) << cost) {
      cipher.expandKey(key, salt: nil)
      cipher.expandKey(salt, salt: nil)
    }
    let text = words(cycling: Array("OrpheanBeholderScryDoubt".utf8), count: 6)
    var output = ByteBuffer()
    for start in stride(from: 0, to: text.count, by: 2) {
      var block = (text[start], text[start + 1])
      for _ in 0..<64 { block = cipher.encrypt(block) }
      output.write(bigEndian: block.0)
      output.write(bigEndian: block.1)
    }
    return output.take().prefix(23)
  }

  fileprivate static func words(cycling bytes: [UInt8], count: Int) -> [UInt32] {
    (0..<count).map { word in
      (0..<4).reduce(0) { $0 << 8 | UInt32(bytes[(4 * word + $1) % bytes.count]) }
    }
  }

  // MARK: - bcrypt's Base64, which has a different alphabet and no padding

  private static let letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
  private static let (bcryptAlphabet, standardAlphabet) = (
    Array("./\(letters)".utf8), Array("\(letters)+/".utf8)
  )

  private static func encode(_ bytes: Bytes) -> String {
    Bytes(
      Base64.encode(bytes).utf8.compactMap {
        standardAlphabet.firstIndex(of: $0).map { bcryptAlphabet[$0] }
      }
    ).text
  }

  /// Decodes the 22 characters of a salt.
  private static func decode(_ text: Bytes) -> Bytes? {
    let translated = text.array.compactMap {
      bcryptAlphabet.firstIndex(of: $0).map { standardAlphabet[$0] }
    }
    guard translated.count == text.count else { return nil }
    return Base64.decode(Bytes(translated).text + "AA")?.prefix(saltBytes)
  }
}

/// The cipher Blowfish, with bcrypt's salted key schedule.
private struct Blowfish {
  private static let subkeyCount = 18
  private static let initial: [UInt32] = {
    guard let bytes = Hex.decode(blowfishStateDigits) else { preconditionFailure("not digits") }
    return Bcrypt.words(cycling: bytes.array, count: bytes.count / 4)
  }()

  /// The subkeys, and then four S-boxes of 256 words.
  private var state = Blowfish.initial

  /// Mixes a key of 18 words, and optionally the first four words of a salt, into the state.
  mutating func expandKey(_ key: [UInt32], salt: [UInt32]?) {
    for index in 0..<Self.subkeyCount { state[index] ^= key[index] }
    var block: (UInt32, UInt32) = (0, 0)
    for index in stride(from: 0, to: state.count, by: 2) {
      if let salt { block = (block.0 ^ salt[index & 2], block.1 ^ salt[index & 2 + 1]) }
      block = encrypt(block)
      state[index] = block.0
      state[index + 1] = block.1
    }
  }

  func encrypt(_ block: (UInt32, UInt32)) -> (UInt32, UInt32) {
    var (left, right) = (block.0 ^ state[0], block.1)
    var round = 1
    while round < 17 {
      right ^= roundFunction(left) ^ state[round]
      left ^= roundFunction(right) ^ state[round + 1]
      round += 2
    }
    return (right ^ state[17], left)
  }

  private func roundFunction(_ word: UInt32) -> UInt32 {
    let boxes = Self.subkeyCount
    let sum = state[boxes + Int(word >> 24)] &+ state[boxes + 256 + Int(word >> 16 & 0xFF)]
    return (sum ^ state[boxes + 512 + Int(word >> 8 & 0xFF)])
      &+ state[boxes + 768 + Int(word & 0xFF)]
  }
}
