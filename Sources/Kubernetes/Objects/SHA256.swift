public import Base

/// SHA-256 (FIPS 180-4 §6.2), for the names that Kubernetes derives with it. Modules without I/O
/// cannot use OpenSSL, and nothing secret depends on this implementation.
public enum SHA256 {
  public static func hash(_ text: String) -> Bytes {
    Bytes(digestWords(of: Array(text.utf8)).flatMap { bigEndianBytes(of: UInt64($0), count: 4) })
  }

  private static let primes = (2...311).filter { number in
    !(2..<number).contains { number % $0 == 0 }
  }

  /// The constants are the first 32 bits of the fractions of the primes' roots (§4.2.2, §5.3.3).
  private static let initialHash = primes.prefix(8).map { fractionalBits(Double($0).squareRoot()) }
  private static let constants = primes.map { prime in
    // Newton's method converges on each cube root long before the last iteration.
    fractionalBits(
      (0..<40).reduce(2.0) { root, _ in (2 * root + Double(prime) / (root * root)) / 3 })
  }

  private static func fractionalBits(_ root: Double) -> UInt32 {
    UInt32(truncatingIfNeeded: UInt64(root * 4_294_967_296))
  }

  private static func bigEndianBytes(of number: UInt64, count: Int) -> [UInt8] {
    (0..<count).reversed().map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
  }

  private static func digestWords(of message: [UInt8]) -> [UInt32] {
    var padded = message + [0x80]
    while padded.count % 64 != 56 { padded.append(0) }
    padded += bigEndianBytes(of: UInt64(message.count) * 8, count: 8)
    return stride(from: 0, to: padded.count, by: 64).reduce(initialHash) { hash, offset in
      zip(hash, compressBlock(hash, padded[offset..<offset + 64])).map { $0 &+ $1 }
    }
  }

  private static func compressBlock(_ hash: [UInt32], _ block: ArraySlice<UInt8>) -> [UInt32] {
    func rotatedXOR(_ word: UInt32, _ counts: Int...) -> UInt32 {
      counts.reduce(0) { $0 ^ (word >> $1 | word << (32 - $1)) }
    }
    var words = stride(from: block.startIndex, to: block.endIndex, by: 4).map { offset in
      block[offset..<offset + 4].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
    }
    for round in 16..<64 {
      let (near, far) = (words[round - 2], words[round - 15])
      let mixed = (rotatedXOR(near, 17, 19) ^ (near >> 10)) &+ (rotatedXOR(far, 7, 18) ^ (far >> 3))
      words.append(mixed &+ words[round - 7] &+ words[round - 16])
    }
    var state = hash
    for (word, constant) in zip(words, constants) {
      let choice: UInt32 = (state[4] & state[5]) ^ (~state[4] & state[6])
      let majority: UInt32 = (state[0] & state[1]) ^ (state[2] & (state[0] ^ state[1]))
      let sum: UInt32 = state.removeLast() &+ rotatedXOR(state[4], 6, 11, 25) &+ choice &+ constant
      state[3] &+= sum &+ word
      state.insert(sum &+ word &+ rotatedXOR(state[0], 2, 13, 22) &+ majority, at: 0)
    }
    return state
  }
}
