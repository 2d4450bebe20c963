import Base
import EtcdAPI
import Informers
import Testing

private func value(_ number: Int, mod: Int64) -> KeyValue {
  KeyValue(key: Bytes("/nodes/n\(number)"), createRevision: 1, modRevision: mod, value: "v")
}

private func page(
  _ values: [KeyValue] = [], at revision: Int64, more: Bool = false
) -> StoreResult {
  .range(RangeResponse(header: ResponseHeader(revision: revision), kvs: values, more: more))
}

@Suite struct `An informer` {
  private var informer = Informer("/nodes/")
  private var random = PRNG(seed: 3)
  private var now = Instant(nanoseconds: 5_000_000_000)

  private mutating func handle(_ result: StoreResult) -> Informer.Action {
    informer.handle(result, now: now, random: &random)
  }

  private mutating func handle(_ delivery: StoreWatchDelivery) -> Informer.Action {
    informer.handle(delivery, now: now, random: &random)
  }

  /// Completes an empty list at `revision` and starts the watch.
  private mutating func startWatching(from revision: Int64) {
    _ = informer.startListing()
    #expect(handle(page(at: revision)) == .listed([]))
    _ = informer.startWatch(StoreWatchID(1))
  }

  /// Advances time to the end of the backoff and returns its duration.
  private mutating func advancePastBackoff() throws -> Duration {
    let due = try #require(informer.nextDue)
    let wait = due - now
    #expect(informer.dueAction(now: now) == nil)
    now = due
    guard case .list(let request) = informer.dueAction(now: now) else {
      Issue.record("a pause ends with a list")
      return wait
    }
    #expect(request.revision == 0)
    return wait
  }

  @Test
  mutating func `the informer lists in pages at one revision and watches from the next revision`() {
    guard case .list(let first) = informer.startListing() else {
      return #expect(Bool(false), "a list")
    }
    #expect(first.key == "/nodes/" && first.rangeEnd == "/nodes0")
    #expect(first.limit == 500 && first.revision == 0 && !first.serializable)
    guard
      case .list(let second) = handle(
        page([value(1, mod: 3), value(2, mod: 9)], at: 40, more: true))
    else { return #expect(Bool(false), "there is more") }
    #expect(second.key == Bytes(value(2, mod: 9).key.array + [0]))
    #expect(second.rangeEnd == "/nodes0" && second.revision == 40)
    // The store's revision has advanced, but the list keeps its own.
    let found = [value(1, mod: 3), value(2, mod: 9), value(3, mod: 4)]
    #expect(handle(page([found[2]], at: 44)) == .listed(found))
    #expect(informer.revision == 40)
    let watch = informer.startWatch(StoreWatchID(7))
    #expect(watch.startRevision == 41 && watch.progressNotify)
    #expect(watch.key == "/nodes/" && watch.rangeEnd == "/nodes0")
    #expect(informer.watch == StoreWatchID(7))
  }

  @Test mutating func `the informer retains only the last page if accumulatesPages is false`() {
    informer.accumulatesPages = false
    _ = informer.startListing()
    _ = handle(page([value(1, mod: 3)], at: 40, more: true))
    #expect(handle(page([value(2, mod: 4)], at: 41)) == .listed([value(2, mod: 4)]))
    #expect(informer.revision == 40)
  }

  @Test mutating func `the informer can watch a narrower prefix than it lists`() {
    informer = Informer("/nodes/n1/", watching: "/nodes/n1/desired/")
    guard case .list(let request) = informer.startListing() else {
      return #expect(Bool(false), "a list")
    }
    #expect(request.key == "/nodes/n1/")
    _ = handle(page(at: 40))
    let watch = informer.startWatch(StoreWatchID(1))
    #expect(watch.key == "/nodes/n1/desired/" && watch.rangeEnd == "/nodes/n1/desired0")
  }

  @Test mutating func `events at or below the informer's revision are ignored`() {
    startWatching(from: 40)
    let deletion = Event(type: .delete, kv: KeyValue(key: value(2, mod: 0).key, modRevision: 42))
    let next = handle(
      .events(revision: 42, [Event(kv: value(1, mod: 40)), Event(kv: value(1, mod: 41)), deletion]))
    #expect(
      next
        == .changed([
          Informer.Change(key: value(1, mod: 41).key, value: value(1, mod: 41)),
          Informer.Change(key: value(2, mod: 0).key, value: nil, revision: 42),
        ]))
    #expect(informer.revision == 42)
  }

  @Test mutating func `a compaction causes an immediate relist`() {
    _ = informer.startListing()
    _ = handle(page([value(1, mod: 3)], at: 40, more: true))
    guard case .list(let first) = handle(.rejected(.compacted)) else {
      return #expect(Bool(false), "the list restarts")
    }
    #expect(first.revision == 0 && first.key == "/nodes/")
    #expect(handle(page([value(2, mod: 50)], at: 60)) == .listed([value(2, mod: 50)]))
    _ = informer.startWatch(StoreWatchID(1))
    guard case .list(let second) = handle(.compacted(oldest: 90)) else {
      return #expect(Bool(false), "the watch gives way to a list")
    }
    #expect(second.revision == 0 && informer.watch == nil)
    #expect(informer.listCount == 1)
  }

  @Test mutating func `a watch that is rejected after each list backs off increasingly`() throws {
    var waits: [Duration] = []
    _ = informer.startListing()
    for _ in 0..<10 {
      _ = handle(page(at: 40))
      _ = informer.startWatch(StoreWatchID(1))
      #expect(handle(.ended(.permissionDenied)) == .pause(.permissionDenied))
      waits.append(try advancePastBackoff())
    }
    #expect(waits[0] <= .milliseconds(150) && waits.last == .seconds(5))
    // A successful delivery resets the backoff.
    _ = handle(page(at: 40))
    _ = informer.startWatch(StoreWatchID(1))
    #expect(handle(.events(revision: 41, [])) == .changed([]))
    _ = handle(.ended(.permissionDenied))
    #expect(try advancePastBackoff() <= .milliseconds(150))
  }

  @Test mutating func `a list without a response backs off increasingly, up to five seconds`()
    throws
  {
    var waits: [Duration] = []
    _ = informer.startListing()
    for _ in 0..<10 {
      #expect(handle(.unknown) == .pause(nil))
      waits.append(try advancePastBackoff())
    }
    #expect(waits[0] >= .milliseconds(100) && waits[0] <= .milliseconds(150))
    #expect(waits.allSatisfy { $0 <= .seconds(5) } && waits.last == .seconds(5))
  }

  @Test
  mutating func `the informer requests watch progress only while a caller waits for a revision`() {
    startWatching(from: 40)
    #expect(informer.dueAction(now: now) == nil)
    informer.requireRevision(42)
    #expect(informer.dueAction(now: now) == .requestProgress(StoreWatchID(1)))
    #expect(informer.dueAction(now: now) == nil && informer.nextDue == nil)
    // The member lags, so the request is repeated later.
    _ = handle(.events(revision: 41, []))
    #expect(informer.dueAction(now: now) == nil)
    #expect(informer.nextDue == now + Informer.progressRequestInterval)
    #expect(
      informer.dueAction(now: now + Informer.progressRequestInterval)
        == .requestProgress(StoreWatchID(1)))
    _ = handle(.events(revision: 42, []))
    #expect(informer.nextDue == nil)
  }

  @Test mutating func `the maximum revision does not overflow the watch's start revision`() {
    startWatching(from: .max)
    #expect(informer.startWatch(StoreWatchID(2)).startRevision == .max)
  }
}
