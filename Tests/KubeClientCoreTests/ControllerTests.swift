import Base
import JSON
import KubeClientCore
import Testing

@Suite struct ObjectCacheTests {
  private let pods = FollowedCollection("v1", "Pod", label: "ours")
  private var cache = ObjectCache()

  init() { cache.apply(.listed([]), to: pods) }

  private func pod(at version: JSONValue, labels: JSONValue = ["ours": "yes"]) -> JSONValue {
    pods.address(of: "a", in: "shop").object([
      "metadata": ["resourceVersion": version, "labels": labels]
    ])
  }

  @Test mutating func `a watch that lags does not undo a write`() {
    cache.take(written: pod(at: "10"))
    cache.apply(.changed(pod(at: "8")), to: pods)
    cache.apply(.removed(pod(at: "9")), to: pods)
    #expect(cache.object(of: pods, named: "a", in: "shop") == pod(at: "10"))
  }

  @Test mutating func `a late answer does not bring a deleted object back`() {
    cache.apply(.changed(pod(at: "10")), to: pods)
    #expect(cache.objects(of: pods).count == 1)
    cache.apply(.removed(pod(at: "11")), to: pods)
    cache.take(written: pod(at: "10"))
    #expect(cache.objects(of: pods).isEmpty)
  }

  @Test mutating func `an object that the watch would never tell of stays out`() {
    cache.take(written: pod(at: "10", labels: [:]))
    #expect(cache.objects(of: pods).isEmpty)
  }
}

@Suite struct PlanScheduleTests {
  private var schedule = PlanSchedule(seed: 1)
  private let now = Instant(nanoseconds: 0)

  @Test mutating func `a plan that was dropped is decided anew`() {
    #expect(schedule.start(["a"], now: now) == ["a"])
    #expect(schedule.start(["a", "b"], now: now) == ["b"])
    #expect(schedule.end("a", hasFailed: false, now: now) == true)
    #expect(schedule.start([], now: now) == [])
    #expect(schedule.end("b", hasFailed: false, now: now) == false)
  }

  @Test mutating func `a failure pauses its own subject alone`() throws {
    _ = schedule.start(["a"], now: now)
    _ = schedule.end("a", hasFailed: true, now: now)
    #expect(schedule.start(["a", "b"], now: now) == ["b"])
    let pause = try #require(schedule.nextRetry(after: now))
    #expect(schedule.start(["a"], now: now + pause) == ["a"])
  }
}
