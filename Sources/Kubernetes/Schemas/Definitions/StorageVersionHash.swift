import Base
import Objects

/// Discovery tells by this hash when a kind's storage version has changed, and tools that migrate
/// storage compare it across clusters (apiserver discovery.StorageVersionHash).
///
/// It is the start of a SHA-256 (FIPS 180-4 §6.2). That is written out here, because OpenSSL is out
/// of a pure target's reach; nothing secret depends on it.
enum StorageVersionHash {
  static func text(of kind: Kind) -> String {
    let words = sha256(Array("\(kind.apiVersion)/\(kind.name)".utf8))
    return Base64.encode(Bytes(words.prefix(2).flatMap { bytes(of: UInt64($0), count: 4) }))
  }

  private static let primes = (2...311).filter { number in
    !(2..<number).contains { number % $0 == 0 }
  }

  /// The constants are the first 32 bits of the fractions of the primes' roots (§4.2.2, §5.3.3).
  private static let start = primes.prefix(8).map { fraction(Double($0).squareRoot()) }
  private static let constants = primes.map { prime in
    // Newton's method has found each cube root long before the last round.
    fraction((0..<40).reduce(2.0) { root, _ in (2 * root + Double(prime) / (root * root)) / 3 })
  }

  private static func fraction(_ root: Double) -> UInt32 {
    UInt32(truncatingIfNeeded: UInt64(root * 4_294_967_296))
  }

  private static func bytes(of number: UInt64, count: Int) -> [UInt8] {
    (0..<count).reversed().map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
  }

  private static func sha256(_ message: [UInt8]) -> [UInt32] {
    var padded = message + [0x80]
    while padded.count % 64 != 56 { padded.append(0) }
    padded += bytes(of: UInt64(message.count) * 8, count: 8)
    return stride(from: 0, to: padded.count, by: 64).reduce(start) { hash, offset in
      zip(hash, compressed(hash, padded[offset..<offset + 64])).map { $0 &+ $1 }
    }
  }

  private static func compressed(_ hash: [UInt32], _ block: ArraySlice<UInt8>) -> [UInt32] {
    func turned(_ word: UInt32, _ counts: Int...) -> UInt32 {
      counts.reduce(0) { $0 ^ (word >> $1 | word << (32 - $1)) }
    }
    var words = stride(from: block.startIndex, to: block.endIndex, by: 4).map { offset in
      block[offset..<offset + 4].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
    }
    for round in 16..<64 {
      let (near, far) = (words[round - 2], words[round - 15])
      let mixed = (turned(near, 17, 19) ^ (near >> 10)) &+ (turned(far, 7, 18) ^ (far >> 3))
      words.append(mixed &+ words[round - 7] &+ words[round - 16])
    }
    var state = hash
    for (word, constant) in zip(words, constants) {
      let choice: UInt32 = (state[4] & state[5]) ^ (~state[4] & state[6])
      let majority: UInt32 = (state[0] & state[1]) ^ (state[2] & (state[0] ^ state[1]))
      let sum: UInt32 = state.removeLast() &+ turned(state[4], 6, 11, 25) &+ choice &+ constant
      state[3] &+= sum &+ word
      state.insert(sum &+ word &+ turned(state[0], 2, 13, 22) &+ majority, at: 0)
    }
    return state
  }
}
