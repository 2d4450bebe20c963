/// How much of something a peer may still do: spent by it, regained by useful work and by time.
struct AbuseBudget: Sendable {
  let max: Int
  private(set) var remaining: Int

  init(max: Int) {
    self.max = max
    remaining = max
  }

  /// Whether there was enough left.
  mutating func spend(_ amount: Int = 1) -> Bool {
    remaining -= amount
    return remaining >= 0
  }

  mutating func replenish(_ amount: Int) {
    remaining = min(max, remaining + amount)
  }

  mutating func refill() {
    remaining = max
  }
}
