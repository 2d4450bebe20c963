import Base
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Desired volume operations` {
  private let now = Instant(nanoseconds: 1000)

  @Test func `a new operation waits for the one in progress, whose result is dropped`() {
    var volumes = DesiredVolumes()
    volumes.set(.create(bytes: 1), for: "v", revision: 1, now: now)
    #expect(volumes.startDue(now: now).map(\.order) == [.create(bytes: 1)])
    volumes.set(.delete, for: "v", revision: 2, now: now)
    #expect(volumes.startDue(now: now).count == 0)
    #expect(volumes.finish("v", with: .ready(path: "/v"), now: now) == nil)
    #expect(volumes.startDue(now: now).map(\.order) == [.delete])
    #expect(volumes.finish("v", with: .deleted, now: now) == 2)
    volumes.set(.delete, for: "v", revision: 2, now: now)
    #expect(volumes.nextDue == nil)
  }

  @Test func `a staged volume that is no longer desired is released without a report`() {
    var volumes = DesiredVolumes()
    volumes.staged = ["left"]
    volumes.set(
      .use(.init(accessMode: "", publishContext: [:])), for: "used", revision: 1, now: now)
    for name in volumes.names { volumes.remove(name, now: now) }
    #expect(volumes.usable.isEmpty)
    #expect(volumes.startDue(now: now).map(\.order) == [.release, .release])
    #expect(volumes.finish("left", with: .deleted, now: now) == nil)
    #expect(volumes.finish("used", with: .awaitsRestart, now: now) == nil)
    #expect(volumes.names == ["used"])
  }

  @Test func `a ready volume is checked again, and a new failure is retried soon`() throws {
    var volumes = DesiredVolumes()
    volumes.checkInterval = .seconds(5)
    volumes.set(.retain(bytes: 1), for: "v", revision: 1, now: now)
    func delay(after outcome: VolumeOutcome) throws -> Duration {
      let start = try #require(volumes.nextDue)
      _ = volumes.startDue(now: start)
      _ = volumes.finish("v", with: outcome, now: start)
      return try #require(volumes.nextDue) - start
    }
    let outcomes: [VolumeOutcome] =
      [.ready(path: "/v")] + Array(repeating: .failed("no space"), count: 9) + [.failed("other")]
    let delays = try outcomes.map(delay)
    #expect(delays[0] == .seconds(5))
    #expect(delays[9] > .seconds(5))
    #expect(delays[10] < .seconds(1))
  }

  @Test func `a failure is retried later, an expansion when pods change, a removed volume never`() {
    for (outcome, isImmediate) in [(VolumeOutcome.failed("no"), false), (.awaitsRestart, true)] {
      var volumes = DesiredVolumes()
      volumes.set(.retain(bytes: 1), for: "v", revision: 1, now: now)
      _ = volumes.startDue(now: now)
      _ = volumes.finish("v", with: outcome, now: now)
      #expect(volumes.nextDue ?? now > now)
      volumes.podsChanged(now: now)
      #expect((volumes.nextDue == now) == isImmediate)
      volumes.remove("v", now: now)
      #expect(volumes.nextDue == nil)
    }
  }
}
