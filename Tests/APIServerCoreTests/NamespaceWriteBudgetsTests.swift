import Base
import Testing

@testable import APIServerCore

@Suite struct `Write budgets of namespaces` {
  @Test(arguments: 1...5 as ClosedRange<UInt64>)
  func `a namespace writes its burst and its rate, and never delays another`(seed: UInt64) {
    var (random, budgets) = (PRNG(seed: seed), NamespaceWriteBudgets())
    var (now, written) = (Instant(nanoseconds: 0), 0)
    for _ in 0..<6000 {
      now = now + .milliseconds(10)
      let bytes = random.randomBelow(1 << 20)
      if budgets.charge(bytes: bytes, to: "greedy", at: now) { written += bytes }
      let isAccepted = budgets.charge(bytes: 20_000, to: "other", at: now)
      #expect(isAccepted)
    }
    #expect((246 << 20...248 << 20).contains(written))
  }

  @Test func `namespaces that no longer write are forgotten`() {
    var (budgets, now) = (NamespaceWriteBudgets(), Instant(nanoseconds: 0))
    for number in 0..<10_000 {
      now = now + .milliseconds(1)
      _ = budgets.charge(bytes: 1000, to: "namespace-\(number)", at: now)
    }
    #expect(budgets.count < 100)
  }
}
