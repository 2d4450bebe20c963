/// A budget that limits potentially abusive actions of a peer. Useful work and elapsed time
/// replenish it.
struct AbuseBudget: Sendable {
  let max: Int
  private(set) var remaining: Int

  init(max: Int) {
    self.max = max
    remaining = max
  }

  mutating func spend(_ amount: Int = 1, orThrow abuse: HTTP2Abuse) throws(HTTP2ConnectionError) {
    remaining -= amount
    guard remaining >= 0 else { throw .abuse(abuse) }
  }

  mutating func replenish(_ amount: Int) {
    remaining = min(max, remaining + amount)
  }

  mutating func refillCompletely() {
    remaining = max
  }
}
