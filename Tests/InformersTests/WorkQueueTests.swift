import Base
import Informers
import Testing

private typealias Queue = WorkQueue<String>

private func at(_ milliseconds: Int64) -> Instant {
  Instant(nanoseconds: milliseconds * 1_000_000)
}

@Suite struct `A work queue` {
  var random = PRNG(seed: 1)

  @Test func `keys are dequeued in FIFO order, without duplicates`() {
    var queue = Queue(informers: 1)
    for name in ["b", "a", "b", "c", "a"] { queue.add(name) }
    #expect(queue.depth == 3)
    #expect([queue.dequeue(), queue.dequeue(), queue.dequeue()] == ["b", "a", "c"])
    #expect(queue.dequeue() == nil)
  }

  @Test func `key groups are dequeued in turn, so a large group does not starve another`() {
    var queue = Queue(informers: 1) { String($0.prefix(1)) }
    for name in ["a1", "a2", "a3", "a4", "b1", "b2"] { queue.add(name) }
    #expect((0..<6).compactMap { _ in queue.dequeue() } == ["a1", "b1", "a2", "b2", "a3", "a4"])
  }

  @Test mutating func `a key added repeatedly while it is processed is dequeued once more`() {
    var queue = Queue(informers: 1)
    queue.add("a")
    #expect(queue.dequeue() == "a")
    for _ in 0..<3 { queue.add("a") }
    #expect(queue.dequeue() == nil)
    queue.finishProcessing(
      "a", .done(requeueAfter: nil), requirements: [], now: at(0), random: &random)
    #expect(queue.dequeue() == "a")
    queue.finishProcessing(
      "a", .done(requeueAfter: nil), requirements: [], now: at(0), random: &random)
    #expect(queue.dequeue() == nil)
    #expect(queue.count == 0)
  }

  @Test mutating func `a pause after processing a key delays that key but not other keys`() {
    var queue = Queue(informers: 1)
    queue.add("a")
    _ = queue.dequeue()
    queue.finishProcessing(
      "a", .done(requeueAfter: nil), requirements: [], pause: .milliseconds(50), now: at(0),
      random: &random)
    for name in ["a", "b"] { queue.add(name) }
    queue.fireDueTimers(at(49))
    #expect([queue.dequeue(), queue.dequeue()] == ["b", nil])
    #expect(queue.nextDue == at(50))
    queue.fireDueTimers(at(50))
    #expect(queue.dequeue() == "a")
  }

  @Test
  mutating func `a key is not dequeued again until every informer has seen the writes made for it`()
  {
    var queue = Queue(informers: 2)
    queue.add("a")
    _ = queue.dequeue()
    queue.add("a")
    let needs = [
      Queue.RequiredRevision(informer: 0, revision: 7),
      Queue.RequiredRevision(informer: 1, revision: 9),
    ]
    queue.finishProcessing(
      "a", .done(requeueAfter: nil), requirements: needs, now: at(0), random: &random)
    queue.recordProgress(informer: 1, to: 8)
    queue.recordProgress(informer: 0, to: 7)
    #expect(queue.dequeue() == nil)
    queue.recordProgress(informer: 1, to: 9)
    #expect(queue.dequeue() == "a")
  }

  @Test mutating func `a failed key is retried with a growing backoff of up to 30 s`() {
    var queue = Queue(informers: 1)
    var now = at(0)
    var delays: [Duration] = []
    queue.add("a")
    for _ in 0..<20 {
      #expect(queue.dequeue() == "a")
      queue.finishProcessing("a", .failed, requirements: [], now: now, random: &random)
      guard let due = queue.nextDue else { return #expect(Bool(false), "no timer") }
      delays.append(due - now)
      queue.fireDueTimers(Instant(nanoseconds: due.nanoseconds - 1))
      #expect(queue.depth == 0)
      queue.fireDueTimers(due)
      now = due
    }
    // 5 ms, doubled for each failure, plus up to 50% jitter.
    for (failures, delay) in delays.prefix(12).enumerated() {
      let base = Duration.milliseconds(5 << failures)
      #expect(delay >= base && delay <= base + base / 2)
    }
    #expect(delays.suffix(5) == Array(repeating: .seconds(30), count: 5)[...])
    #expect(queue.retryCount == 20)
  }

  @Test mutating func `a success resets the failure count`() {
    var queue = Queue(informers: 1)
    queue.add("a")
    for outcome in [Queue.Outcome.failed, .failed, .done(requeueAfter: nil), .failed] {
      queue.add("a")
      _ = queue.dequeue()
      queue.finishProcessing("a", outcome, requirements: [], now: at(0), random: &random)
    }
    queue.fireDueTimers(at(8))
    #expect(queue.dequeue() == "a")
  }

  @Test mutating func `a failed key that is added again is dequeued without its backoff`() {
    var queue = Queue(informers: 1)
    queue.add("a")
    _ = queue.dequeue()
    queue.finishProcessing("a", .failed, requirements: [], now: at(0), random: &random)
    queue.add("a")
    #expect(queue.dequeue() == "a")
    // The backoff timer is obsolete, because the key was planned.
    queue.finishProcessing(
      "a", .done(requeueAfter: nil), requirements: [], now: at(1), random: &random)
    queue.fireDueTimers(at(60_000))
    #expect(queue.dequeue() == nil)
  }

  @Test mutating func `a delayed requeue fires on time unless the key is processed first`() {
    var queue = Queue(informers: 1)
    queue.add("a")
    _ = queue.dequeue()
    queue.finishProcessing(
      "a", .done(requeueAfter: .seconds(5)), requirements: [], now: at(0), random: &random)
    #expect(queue.nextDue == at(5000))
    queue.add("a")
    _ = queue.dequeue()
    queue.finishProcessing(
      "a", .done(requeueAfter: .seconds(9)), requirements: [], now: at(1000), random: &random)
    queue.fireDueTimers(at(5000))
    #expect(queue.dequeue() == nil)
    queue.fireDueTimers(at(10_000))
    #expect(queue.dequeue() == "a")
  }
}
