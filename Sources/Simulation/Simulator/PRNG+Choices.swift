import Base

extension PRNG {
  /// Returns true with a probability of 1 in `count`.
  mutating func oneIn(_ count: UInt64) -> Bool { randomBool(Probability(1, in: count)) }

  /// Returns a random element of a non-empty array.
  mutating func pick<Element>(_ choices: [Element]) -> Element {
    choices[randomBelow(choices.count)]
  }
}
