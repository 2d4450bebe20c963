import Base
import Testing

@testable import ClusterCore

private let day: Int64 = 86_400_000

private func time(day number: Int64) -> WallTime { WallTime(milliseconds: number * day) }

private func lifetime(_ start: Int64, _ end: Int64) -> CertificateLifetime {
  CertificateLifetime(start: time(day: start), end: time(day: end))
}

@Suite struct `Leaf certificate renewal` {
  private let year = Duration.seconds(86_400 * 360)

  @Test func `a certificate is due for renewal from two thirds of its lifetime on`() {
    let due = [0, 239, 240, 360, 5000].map {
      lifetime(0, 360).isRenewalDue(at: time(day: $0), validity: year)
    }
    #expect(due == [false, false, true, true, true])
  }

  @Test func `a certificate is due for renewal if it would outlast the configured validity`() {
    #expect(lifetime(0, 360).isRenewalDue(at: time(day: 1), validity: year / 4))
    #expect(lifetime(10, 370).isRenewalDue(at: time(day: 9), validity: year))
    #expect(!lifetime(0, 360).isRenewalDue(at: WallTime(milliseconds: -30_000), validity: year))
  }
}

@Suite struct `CA rotation` {
  private let settings = CertificateValidity()

  /// Performs all steps that are due, as the host does, and returns them.
  private func runDueSteps(_ rotation: inout CARotationState, onDay today: Int64) throws
    -> [CARotationState.Step]
  {
    let plan = CARotationPlan(now: time(day: today), validity: settings)
    let steps = try plan.steps(from: rotation, isRequested: false)
    for step in steps { rotation.apply(step, at: plan.now, under: settings) }
    return steps
  }

  @Test func `a new CA is trusted for one leaf validity period before it signs`() throws {
    var rotation = CARotationState(signer: lifetime(0, 3650))
    var days: [Int64: [CARotationState.Step]] = [:]
    for today in 0..<Int64(4800) {
      let steps = try runDueSteps(&rotation, onDay: today)
      if !steps.isEmpty { days[today] = steps }
    }
    #expect(days == [2434: [.introduce], 2799: [.promote], 3650: [.retire(0)]])
  }

  @Test
  func `after any downtime, the signing CA is valid and no expired CA is trusted`() throws {
    var random = PRNG(seed: 1)
    for _ in 0..<200 {
      var (rotation, today) = (CARotationState(signer: lifetime(0, 3650)), Int64(0))
      for _ in 0..<40 {
        today += Int64(random.randomBelow(random.randomBelow(2) == 0 ? 400 : 6000))
        _ = try runDueSteps(&rotation, onDay: today)
        #expect(rotation.signer.end > time(day: today + 300))
        #expect(rotation.predecessors.allSatisfy { $0.end > time(day: today) })
      }
    }
  }

  @Test func `a new CA that was created while the clock was ahead is withdrawn`() throws {
    var rotation = CARotationState(signer: lifetime(0, 3650))
    #expect(try runDueSteps(&rotation, onDay: 2500) == [.introduce])
    #expect(try runDueSteps(&rotation, onDay: 10) == [.withdraw])
    #expect(rotation.nextManualStep == .introduce)
  }

  @Test func `a manual rotation finishes before another starts`() {
    let (old, new) = (lifetime(0, 3650), lifetime(1, 3651))
    #expect(CARotationState(signer: old).nextManualStep == .introduce)
    #expect(CARotationState(signer: old, successor: new).nextManualStep == .promote)
    #expect(CARotationState(signer: new, predecessors: [old]).nextManualStep == .retire(0))
  }

  @Test func `validity settings that leave no time for a rotation are rejected`() {
    var settings = settings
    #expect(settings.validationError == nil)
    settings.caValidity = settings.leafValidity * 4
    #expect(settings.validationError == nil)
    settings.caValidity -= .seconds(1)
    #expect(settings.validationError?.contains("four times") == true)
  }
}
