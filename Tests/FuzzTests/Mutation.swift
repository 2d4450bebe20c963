import Base
import Foundation
import Testing

/// The seeds for each fuzzed decoder: 50, or `KEELSON_FUZZ_SEEDS` (1,000 in `.ci/whole`).
let fuzzSeeds: Range<UInt64> = {
  let text = ProcessInfo.processInfo.environment["KEELSON_FUZZ_SEEDS"] ?? "50"
  return 0..<(UInt64(text) ?? 50)
}()

/// Mutates bytes to simulate network errors, disk errors and attacks.
struct Mutation {
  var random: PRNG

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  /// Applies up to eight mutations. Sometimes it applies none, so that valid input is tested too.
  mutating func damage(_ input: [UInt8]) -> [UInt8] {
    var bytes = input
    for _ in 0..<random.randomBelow(9) { damageOnce(&bytes) }
    return bytes
  }

  private mutating func damageOnce(_ bytes: inout [UInt8]) {
    guard !bytes.isEmpty else {
      bytes = noise(random.randomBelow(64))
      return
    }
    let position = random.randomBelow(bytes.count)
    let end = min(bytes.count, position + 1 + random.randomBelow(40))
    switch random.randomBelow(8) {
    case 0: bytes[position] ^= 1 << UInt8(random.randomBelow(8))
    case 1: bytes[position] = [0, 1, 0x7F, 0x80, 0xFE, 0xFF][random.randomBelow(6)]
    case 2: bytes.removeSubrange(position...)
    case 3: bytes.removeSubrange(position..<end)
    case 4: bytes.insert(contentsOf: noise(1 + random.randomBelow(20)), at: position)
    case 5:
      bytes.insert(contentsOf: Array(bytes[position..<end]), at: random.randomBelow(bytes.count))
    case 6: for offset in position..<end { bytes[offset] = 0xFF }
    default: for offset in position..<end { bytes[offset] = UInt8(random.randomBelow(256)) }
    }
  }

  mutating func noise(_ count: Int) -> [UInt8] {
    (0..<count).map { _ in UInt8(random.randomBelow(256)) }
  }

  /// Splits `bytes` into pieces of random length.
  mutating func split(_ bytes: [UInt8]) -> [Bytes] {
    var pieces: [Bytes] = []
    var rest = bytes[...]
    while !rest.isEmpty {
      let piece = rest.prefix(
        1 + random.randomBelow(random.randomBool(Probability(1, in: 2)) ? 8 : 4000))
      pieces.append(Bytes(Array(piece)))
      rest = rest.dropFirst(piece.count)
    }
    return pieces
  }
}

@Suite struct `The fuzzer itself` {
  /// A decoder with a deliberate bug: it trusts a length field.
  private func overruns(_ bytes: [UInt8]) -> Bool {
    guard bytes.count >= 9, bytes[3] == 0 else { return false }
    return Int(bytes[0]) << 16 | Int(bytes[1]) << 8 | Int(bytes[2]) > bytes.count - 9
  }

  @Test func `the fuzzer finds a deliberate buffer overrun`() {
    let valid: [UInt8] = [0, 0, 3, 0, 0, 0, 0, 0, 1, 7, 7, 7]
    #expect(!overruns(valid))
    let found = (0..<50).filter { seed in
      var mutation = Mutation(seed: UInt64(seed))
      return overruns(mutation.damage(valid))
    }
    #expect(found.count > 5)
  }

  @Test func `the fuzzer leaves some inputs unchanged`() {
    let unchanged = (0..<100).filter { seed in
      var mutation = Mutation(seed: UInt64(seed))
      return mutation.damage([1, 2, 3, 4, 5, 6, 7, 8]) == [1, 2, 3, 4, 5, 6, 7, 8]
    }
    #expect(unchanged.count > 3)
  }
}
