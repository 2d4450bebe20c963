/// A budget that limits potentially abusive actions of a peer. Useful work and elapsed time
/// replenish it.
struct AbuseBudget: Sendable {
  let max: Int
  private(set) var remaining: Int

  init(max: Int) {
    self.max = max
    remaining = max
  }

  mutating func trySpend(_ amount: Int = 1) -> Bool {
    remaining -= amount
    return remaining >= 0
  }

  mutating func replenish(_ amount: Int) {
    remaining = min(max, remaining + amount)
  }

  mutating func refillCompletely() {
    remaining = max
  }
}
