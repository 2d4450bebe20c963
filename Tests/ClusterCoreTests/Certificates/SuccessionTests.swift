import Base
import ClusterCore
import Testing

private let day: Int64 = 86_400_000

private func time(day number: Int64) -> WallTime { WallTime(milliseconds: number * day) }

private func life(_ start: Int64, _ end: Int64) -> Lifetime {
  Lifetime(start: time(day: start), end: time(day: end))
}

@Suite struct `A leaf's lifetime` {
  private let year = Duration.seconds(86_400 * 360)

  @Test func `it is due at two thirds, and ever after`() {
    let due = [0, 239, 240, 360, 5000].map { life(0, 360).isDue(at: time(day: $0), validity: year) }
    #expect(due == [false, false, true, true, true])
  }

  @Test func `it is due where it would outlast the validity that holds now`() {
    #expect(life(0, 360).isDue(at: time(day: 1), validity: year / 4))
    #expect(life(10, 370).isDue(at: time(day: 9), validity: year))
    #expect(!life(0, 360).isDue(at: WallTime(milliseconds: -30_000), validity: year))
  }
}

@Suite struct `The succession of authorities` {
  private let terms = CertificateTerms()

  /// Takes all steps that are due, as the shell does, and returns them.
  private func settle(_ succession: inout Succession, onDay today: Int64) -> [Succession.Step] {
    var taken: [Succession.Step] = []
    while let step = succession.step(at: time(day: today), under: terms) {
      taken.append(step)
      switch step {
      case .introduce: succession.successor = life(today, today + 3650)
      case .promote:
        guard let successor = succession.successor else { return taken }
        succession = Succession(
          signer: successor, predecessors: [succession.signer] + succession.predecessors)
      case .retire(let index): succession.predecessors.remove(at: index)
      case .withdraw: succession.successor = nil
      }
    }
    return taken
  }

  @Test func `a running cluster knows a successor for a leaf's validity before it signs`() {
    var succession = Succession(signer: life(0, 3650))
    var days: [Int64: [Succession.Step]] = [:]
    for today in 0..<Int64(4800) {
      let steps = settle(&succession, onDay: today)
      if !steps.isEmpty { days[today] = steps }
    }
    #expect(days == [2434: [.introduce], 2799: [.promote], 3650: [.retire(0)]])
  }

  @Test
  func `a cluster that was off for any time has a signer that lives, and trusts none that ended`() {
    var random = PRNG(seed: 1)
    for _ in 0..<200 {
      var (succession, today) = (Succession(signer: life(0, 3650)), Int64(0))
      for _ in 0..<40 {
        today += Int64(random.below(random.below(2) == 0 ? 400 : 6000))
        _ = settle(&succession, onDay: today)
        #expect(succession.signer.end > time(day: today + 300))
        #expect(succession.predecessors.allSatisfy { $0.end > time(day: today) })
      }
    }
  }

  @Test func `a successor from a clock that was ahead is withdrawn`() {
    var succession = Succession(signer: life(0, 3650))
    #expect(settle(&succession, onDay: 2500) == [.introduce])
    #expect(settle(&succession, onDay: 10) == [.withdraw])
    #expect(succession.nextByHand == .introduce)
  }

  @Test func `by hand a rollover is finished before another begins`() {
    let (old, new) = (life(0, 3650), life(1, 3651))
    #expect(Succession(signer: old).nextByHand == .introduce)
    #expect(Succession(signer: old, successor: new).nextByHand == .promote)
    #expect(Succession(signer: new, predecessors: [old]).nextByHand == .retire(0))
  }

  @Test func `terms that leave no time for a rollover are refused`() {
    var terms = terms
    #expect(terms.objection == nil)
    terms.authorityValidity = terms.leafValidity * 4
    #expect(terms.objection == nil)
    terms.authorityValidity -= .seconds(1)
    #expect(terms.objection?.contains("four times") == true)
  }
}
