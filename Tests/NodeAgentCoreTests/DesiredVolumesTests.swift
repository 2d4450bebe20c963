import Base
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Orders for volumes` {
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

  @Test func `a staged volume without an order is released, and nothing is reported`() {
    var orders = DesiredVolumes()
    orders.staged = ["left"]
    orders.take(
      .use(.init(accessMode: "", publishContext: [:])), for: "used", revision: 1, now: now)
    for name in orders.names { orders.withdraw(name, now: now) }
    #expect(orders.usable.isEmpty)
    #expect(orders.begin(now: now).map(\.order) == [.release, .release])
    #expect(orders.finish("left", with: .deleted, now: now) == nil)
    #expect(orders.finish("used", with: .awaitsRestart, now: now) == nil)
    #expect(orders.names == ["used"])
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
      orders.withdraw("v", now: now)
      #expect(orders.nextDue == nil)
    }
  }
}
