import Base
public import EtcdAPI

/// Checks etcd's watch guarantees. Watchers receive every event of their keys (reliable), once
/// (unique), in revision order (ordered), with the events of one revision together (atomic),
/// without gaps across connections (resumable), and before any progress notification that covers it
/// (bookmarkable).
public enum WatchChecker {
  /// `events` has the events of each revision. `last` is the revision that every watcher had time
  /// to reach.
  public static func check(
    _ watches: [WatchRecord], events: [Int64: [Event]], last: Int64
  ) -> [String] {
    watches.enumerated().flatMap { number, watch in
      watch.runs.enumerated().compactMap { position, run in
        let end = position + 1 < watch.runs.count ? nil : last
        return violation(in: run, of: watch.request, events: events, last: end)
          .map { "watcher \(number), run from \(run.start): \($0)" }
      }
    }
  }

  /// Returns the first violation in a run of deliveries, or nil. A run that ended with a compaction
  /// may lack its last events, but must have no gaps.
  private static func violation(
    in run: WatchRecord.ContiguousDeliveries, of request: WatchCreateRequest,
    events: [Int64: [Event]], last: Int64?
  ) -> String? {
    var reached = run.start - 1
    var seen: [Event] = []
    for delivery in run.deliveries {
      if let progress = delivery.progress {
        guard progress >= reached else {
          return "progress goes back from \(reached) to \(progress)"
        }
        reached = progress
        continue
      }
      for event in delivery.events { seen.append(event) }
      let revisions = delivery.events.map { $0.kv?.modRevision ?? 0 }
      guard revisions == revisions.sorted(), let first = revisions.first, let end = revisions.last
      else { return "events out of order: \(revisions)" }
      guard first > reached else {
        return "revision \(first) comes again, or in parts, behind \(reached)"
      }
      reached = end
    }
    let expectedEvents = modelEvents(from: run.start, through: last ?? reached, request, events)
    let found = seen.map { normalized($0, request) }
    guard found != expectedEvents else { return nil }
    let mismatchIndex = zip(found, expectedEvents).prefix { $0 == $1 }.count
    let actualText = mismatchIndex < found.count ? "\(found[mismatchIndex])" : "nothing"
    let expectedText =
      mismatchIndex < expectedEvents.count ? "\(expectedEvents[mismatchIndex])" : "nothing"
    return "event \(mismatchIndex) is \(actualText), should be \(expectedText)"
  }

  private static func modelEvents(
    from start: Int64, through last: Int64, _ request: WatchCreateRequest,
    _ events: [Int64: [Event]]
  ) -> [Event] {
    guard start <= last else { return [] }
    var expectedEvents: [Event] = []
    for revision in start...last {
      for event in events[revision] ?? [] {
        guard let key = event.kv?.key,
          ModelStore.isKey(key, within: request.key, request.rangeEnd)
        else { continue }
        expectedEvents.append(normalized(event, request))
      }
    }
    return expectedEvents
  }

  /// Removes the previous value, which is present only on request and may have been compacted.
  private static func normalized(_ event: Event, _ request: WatchCreateRequest) -> Event {
    var event = event
    event.prevKv = nil
    return event
  }
}
