import Base
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `The queue of a node's volume operations` {
  private let now = Instant(nanoseconds: 1000)

  @Test func `a new operation on a volume waits for the running one and discards its result`() {
    var volumes = DesiredVolumeOperations()
    volumes.set(.create(bytes: 1), for: "v", revision: 1, now: now)
    #expect(volumes.startDueOperations(now: now).map(\.operation) == [.create(bytes: 1)])
    volumes.set(.delete, for: "v", revision: 2, now: now)
    #expect(volumes.startDueOperations(now: now).count == 0)
    #expect(volumes.finishOperation("v", with: .ready(path: "/v"), now: now) == nil)
    #expect(volumes.startDueOperations(now: now).map(\.operation) == [.delete])
    #expect(volumes.finishOperation("v", with: .deleted, now: now) == 2)
    volumes.set(.delete, for: "v", revision: 2, now: now)
    #expect(volumes.nextDue == nil)
  }

  @Test func `a staged volume that is no longer needed is released without a status report`() {
    var volumes = DesiredVolumeOperations()
    volumes.staged = ["left"]
    volumes.set(
      .use(.init(accessMode: "", publishContext: [:])), for: "used", revision: 1, now: now)
    for name in volumes.names { volumes.remove(name, now: now) }
    #expect(volumes.usable.isEmpty)
    #expect(volumes.startDueOperations(now: now).map(\.operation) == [.release, .release])
    #expect(volumes.finishOperation("left", with: .deleted, now: now) == nil)
    #expect(volumes.finishOperation("used", with: .awaitsRestart, now: now) == nil)
    #expect(volumes.names == ["used"])
  }

  @Test func `a ready volume is rechecked, and a different error resets the retry backoff`() throws
  {
    var volumes = DesiredVolumeOperations()
    volumes.checkInterval = .seconds(5)
    volumes.set(.retain(bytes: 1), for: "v", revision: 1, now: now)
    func delay(after outcome: VolumeOperationResult) throws -> Duration {
      let start = try #require(volumes.nextDue)
      _ = volumes.startDueOperations(now: start)
      _ = volumes.finishOperation("v", with: outcome, now: start)
      return try #require(volumes.nextDue) - start
    }
    let outcomes: [VolumeOperationResult] =
      [.ready(path: "/v")] + Array(repeating: .failed("no space"), count: 9) + [.failed("other")]
    let delays = try outcomes.map(delay)
    #expect(delays[0] == .seconds(5))
    #expect(delays[9] > .seconds(5))
    #expect(delays[10] < .seconds(1))
  }

  @Test func `a mount change retries an operation that waits for it, but not one that failed`() {
    for (outcome, isImmediate) in [
      (VolumeOperationResult.failed("no"), false), (.awaitsRestart, true),
    ] {
      var volumes = DesiredVolumeOperations()
      volumes.set(.retain(bytes: 1), for: "v", revision: 1, now: now)
      _ = volumes.startDueOperations(now: now)
      _ = volumes.finishOperation("v", with: outcome, now: now)
      #expect(volumes.nextDue ?? now > now)
      volumes.retryWaitingOperations(now: now)
      #expect((volumes.nextDue == now) == isImmediate)
      volumes.remove("v", now: now)
      #expect(volumes.nextDue == nil)
    }
  }
}
