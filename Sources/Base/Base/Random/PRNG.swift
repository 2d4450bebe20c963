/// A seeded generator (xoshiro256**, Blackman and Vigna; seeded by splitmix64): the same seed gives
/// the same numbers on every machine. Not for secrets.
public struct PRNG: RandomNumberGenerator, Sendable {
  private var state: (UInt64, UInt64, UInt64, UInt64)

  public init(seed: UInt64) {
    var mixer = seed
    func nextSplitMix64() -> UInt64 {
      mixer &+= 0x9E37_79B9_7F4A_7C15
      var mixed = mixer
      mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
      mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
      return mixed ^ (mixed >> 31)
    }
    state = (nextSplitMix64(), nextSplitMix64(), nextSplitMix64(), nextSplitMix64())
  }

  public mutating func next() -> UInt64 {
    func rotateLeft(_ value: UInt64, _ bits: UInt64) -> UInt64 {
      value << bits | value >> (64 - bits)
    }
    let result = rotateLeft(state.1 &* 5, 7) &* 9
    let shifted = state.1 << 17
    state.2 ^= state.0
    state.3 ^= state.1
    state.1 ^= state.2
    state.0 ^= state.3
    state.2 ^= shifted
    state.3 = rotateLeft(state.3, 45)
    return result
  }

  /// Uniform in 0..<bound, by rejection (no modulo bias).
  public mutating func randomBelow(_ bound: UInt64) -> UInt64 {
    precondition(bound > 0, "an empty range has no member")
    let limit = UInt64.max - UInt64.max % bound
    while true {
      let value = next()
      if value < limit { return value % bound }
    }
  }

  /// Uniform in 0..<bound.
  public mutating func randomBelow(_ bound: Int) -> Int {
    Int(randomBelow(UInt64(bound)))
  }

  public mutating func randomBool(_ ratio: Probability) -> Bool {
    randomBelow(ratio.denominator) < ratio.numerator
  }

  /// Returns an independent generator for one part of a simulation, so that a change in that part
  /// does not affect this sequence.
  public mutating func fork() -> PRNG {
    PRNG(seed: next())
  }
}

/// A probability as a ratio of integers, so that seeds replay identically on every machine.
public struct Probability: Hashable, Sendable {
  public let numerator: UInt64
  public let denominator: UInt64

  public init(_ numerator: UInt64, in denominator: UInt64) {
    precondition(denominator > 0 && numerator <= denominator, "a probability is at most 1")
    self.numerator = numerator
    self.denominator = denominator
  }

  public static let never = Probability(0, in: 1)
  public static let always = Probability(1, in: 1)
}
