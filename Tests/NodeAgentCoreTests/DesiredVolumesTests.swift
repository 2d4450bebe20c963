import Base
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Orders for local volumes` {
  private let now = Instant(nanoseconds: 1000)

  @Test func `a new order waits for the one under way, whose answer is dropped`() {
    var orders = DesiredVolumes()
    orders.take(.make(bytes: 1), for: "v", revision: 1, now: now)
    #expect(orders.begin(now: now).map(\.order) == [.make(bytes: 1)])
    orders.take(.delete, for: "v", revision: 2, now: now)
    #expect(orders.begin(now: now).count == 0)
    #expect(orders.finish("v", with: .ready(path: "/v"), now: now) == nil)
    #expect(orders.begin(now: now).map(\.order) == [.delete])
    #expect(orders.finish("v", with: .deleted, now: now) == 2)
    orders.take(.delete, for: "v", revision: 2, now: now)
    #expect(orders.nextDue == nil)
  }

  @Test func `a ready volume is checked again, and a new failure is retried soon`() throws {
    var orders = DesiredVolumes()
    orders.checkInterval = .seconds(5)
    orders.take(.keep(bytes: 1), for: "v", revision: 1, now: now)
    func delay(after outcome: VolumeOutcome) throws -> Duration {
      let start = try #require(orders.nextDue)
      _ = orders.begin(now: start)
      _ = orders.finish("v", with: outcome, now: start)
      return try #require(orders.nextDue) - start
    }
    let outcomes: [VolumeOutcome] =
      [.ready(path: "/v")] + Array(repeating: .failed("no space"), count: 9) + [.failed("other")]
    let delays = try outcomes.map(delay)
    #expect(delays[0] == .seconds(5))
    #expect(delays[9] > .seconds(5))
    #expect(delays[10] < .seconds(1))
  }

  @Test func `a failure is tried again later, growth when pods change, nothing withdrawn`() {
    for (outcome, isAtOnce) in [(VolumeOutcome.failed("no"), false), (.awaitsRestart, true)] {
      var orders = DesiredVolumes()
      orders.take(.keep(bytes: 1), for: "v", revision: 1, now: now)
      _ = orders.begin(now: now)
      _ = orders.finish("v", with: outcome, now: now)
      #expect(orders.nextDue ?? now > now)
      orders.podsChanged(now: now)
      #expect((orders.nextDue == now) == isAtOnce)
      orders.withdraw("v")
      #expect(orders.nextDue == nil)
    }
  }
}
